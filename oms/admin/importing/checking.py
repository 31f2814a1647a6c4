"""Checks each row of a list of traders by the rules of `trader add`. Pure.

Called by the planning of an import. A row is planned with only the participant and the instruments
that it names, so its time does not grow with the venue or the list. `planning.py` compares the rows
with the venue's users and accounts.
"""

from collections import defaultdict
from typing import Final

from msgspec.structs import replace

from oms.admin import fields
from oms.admin.defined.members import AddTrader, TraderAdded
from oms.admin.importing.cells import CellReader
from oms.admin.importing.sheet import Problem, Row, Sheet
from oms.admin.invalid import InvalidField
from oms.admin.names import BLANKS
from oms.admin.operation import Facts, Plan, Prepared
from oms.messages import views
from oms.messages.directory_parts import counts_of

_STAND_IN: Final = "?"  # It replaces an invalid name, and a password that is not generated yet.


class RowChecker:
    """Converts rows to operations, and collects the errors of all their cells."""

    def __init__(self, sheet: Sheet, directory: views.Directory) -> None:
        self.problems = list(sheet.problems)
        self._cells = CellReader(sheet, directory)
        protocols = {one.protocol: one for one in directory.sessions}
        self._empty = replace(
            directory,
            accounts=[],
            users=[],
            sessions=[*protocols.values()],
            counts=counts_of(directory),
        )
        self._instruments = {one.symbol.strip(BLANKS): one for one in directory.instruments}
        self._participants = defaultdict[str, list[views.ParticipantView]](list)
        for one in directory.participants:
            self._participants[one.name.strip(BLANKS).upper()].append(one)

    def plan_alone(self, trader: AddTrader) -> Plan[TraderAdded]:
        """Return a plan with provisional numbers and without password hashes."""
        known = self._instruments
        named = replace(
            self._empty,
            instruments=[known[symbol] for symbol in trader.shares if symbol in known],
            participants=self._participants.get((trader.participant or trader.name).upper(), []),
        )
        return trader.plan(Facts(named, prepared=Prepared(trader.password or _STAND_IN)))

    def trader(self, row: Row) -> AddTrader | None:
        """Return a row's operation without its invalid cells, or None if the name is invalid."""
        values: dict[str, object] = {}
        if "name" not in row.cells:
            self.problems.append(Problem(row.number, "name", "a name is required"))
        for column, text in row.cells.items():
            try:
                values[column] = self._cells.value(column, text)
            except (ValueError, InvalidField) as error:
                self._report(row, column, error)
        while True:
            try:
                trader = fields.parse(AddTrader, {"name": _STAND_IN} | values)
                self.plan_alone(trader)
            except InvalidField as error:
                self._report(row, error.field, error)
                # A field that was omitted is derived from the name.
                if values.pop(error.field if error.field in values else "name", None) is None:
                    return None
            else:
                return trader if "name" in values else None

    def _report(self, row: Row, column: str, error: ValueError | InvalidField) -> None:
        text = str(error)
        if isinstance(error, InvalidField):
            text = f"{error.what}: {error.why.removeprefix(f'{column}: ')}"
        self.problems.append(Problem(row.number, column, text))

"""Finds the rows of `balances` and `positions` that have changed without a movement.

An order changes its account's hold, and can create an empty position.
`projector.py` reports what has happened, and lets `holdings.py` write these rows about once a
second. The work depends on the changed rows, and not on the size of the venue.
"""

from collections.abc import Mapping

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS, counts_of
from oms.messages.views import Directory
from oms.venue.history.writing.holdings import ACCOUNT_FIELDS, Holdings


class StaleBalances:
    """The rows that may differ from the engine. With `are_all`, any row may differ at first."""

    def __init__(self, engine: Engine, *, are_all: bool) -> None:
        self._are_all = are_all
        # Each has an account and an instrument, which is 0 if only the cash is concerned.
        self._places: set[tuple[int, int]] = set()
        self._currency_count = len(engine.directory_part(SETTINGS).currencies)

    def note_orders(self, places: set[tuple[int, int]]) -> None:
        """Take the accounts and instruments of each commit's changed orders."""
        self._places |= places

    def note_command(self, fields: Mapping[str, object]) -> None:
        """Take an applied command, because a restriction, for example, can create a position."""
        numbers = {name: value for name, value in fields.items() if isinstance(value, int)}
        instrument_id = numbers.get("instrument_id", 0)
        account_ids = (numbers[name] for name in ACCOUNT_FIELDS if name in numbers)
        self._places.update((account_id, instrument_id) for account_id in account_ids)

    def note_directory(self, changed: Directory) -> None:
        """Take the changed rows of the directory. A new currency gives every account a balance."""
        self._are_all |= changed.counts is None
        if len(changed.currencies) != self._currency_count:
            self._currency_count = len(changed.currencies)
            self._places.update((one, 0) for one in range(1, counts_of(changed).accounts + 1))
        self._places.update((one.account_id, 0) for one in changed.accounts)

    def hand_over(self, holdings: Holdings) -> bool:
        """Have the next check write the stale rows. Return whether it must write all rows."""
        are_all = self._are_all
        if not are_all:
            holdings.touch_positions(self._places)
        self._are_all, self._places = False, set()
        return are_all

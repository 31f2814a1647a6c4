"""Writes the fields that follow from oms/messages/limits/table.py into the classes that have them.

The fields are checked in, so that editors and type checkers see them. A class gets one for each of
its rows that it does not declare above the marker, where released fields keep their order. This
module imports none of those classes, so it also runs while they are out of date.
"""

import json
import re
import textwrap
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, NamedTuple

import oms
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit

ROOT: Final = Path(oms.__file__).parents[1]
_MARKER: Final = "`make reference` writes the next lines from oms/messages/limits/table.py."
_WIDTH: Final = 100
_RECORD_TYPES: Final = {"B": "U8", "I": "U32", "q": "I64"}


class Target(NamedTuple):
    """A class, object or table whose marker is followed by a line for each row.

    `start` is the beginning of its first line. With `is_documented`, the class's docstring ends
    with its attributes, and gets an entry for each generated field.
    """

    path: str
    start: str
    rows: Sequence[Limit]
    line: Callable[[Limit], str]
    is_documented: bool = False


def _flag(row: Limit) -> str:
    return f"{row.flag_name} = {row.bit:_}"


def _command_field(row: Limit) -> str:
    return f"{row.name}: {_RECORD_TYPES[row.record_code]} = 0"


def _view_field(row: Limit) -> str:
    return f"{row.name}: bool = False" if row.is_boolean else f"{row.name}: int = 0"


def _operation_field(row: Limit) -> str:
    kind = "bool" if row.is_boolean else "str" if row.unit is Unit.MONEY else "int"
    return f'{row.key}: Annotated[{kind}, limit_field("{row.key}")] | None = None'


def _response_field(row: Limit) -> str:
    return f"{row.key}: {'bool' if row.is_boolean else 'str | None'}"


def _default_key(row: Limit) -> str:
    return f"{row.key}: {_key_type(row)} = {_literal(row.configured_default)}"


def _account_key(row: Limit) -> str:
    return f"{row.key}: {_key_type(row)} | None = None"


def _key_type(row: Limit) -> str:
    if row.is_boolean:
        return "bool"
    if row.unit is Unit.MONEY:
        return "str"
    if row.least:
        return "Positive"
    return "Count" if row.record_code == "I" and row not in table.OF_RATE else "Natural"


def _literal(value: int | str) -> str:
    if isinstance(value, str):
        return json.dumps(value)
    return str(value) if isinstance(value, bool) else f"{value:_}"


def _example_key(row: Limit) -> str:
    comment = textwrap.fill(table.help_of(row), _WIDTH, initial_indent="# ", subsequent_indent="# ")
    return f"{comment}\n{row.key} = {json.dumps(row.configured_default)}"


def _console_unit(row: Limit) -> str:
    return f'{row.key}: "{row.unit.name}",'


_CONFIG: Final = "oms/config/venue.py"
_OF_ACCOUNTS: Final = [row for row in table.LIMITS if not row.is_of_sessions]
_ACCOUNT_KEYS: Final = [row for row in table.LIMITS if row.is_account_key]
# fmt: off
TARGETS: Final = (
    Target("oms/messages/enums.py", "class RiskField(", table.OF_SET_RISK, _flag),
    Target("oms/messages/admin_commands.py", "class SetRisk(", table.OF_SET_RISK, _command_field),
    Target("oms/messages/limit_views.py", "class LimitsView(", table.IN_LIMITS, _view_field, True),
    Target("oms/reference/limit_state.py", "class Limits(", table.IN_LIMITS,
           lambda row: f"{row.name}: int = 0"),
    Target("oms/reference/admin/risk_admin.py", "class Risk(", table.OF_SET_RISK,
           lambda row: f"{row.name}: int"),
    Target(_CONFIG, "class AccountConfig(", _ACCOUNT_KEYS, _account_key, True),
    Target(_CONFIG, "class SessionLimitsConfig(", table.OF_SESSIONS, _default_key, True),
    Target(_CONFIG, "class AccountLimitsConfig(", _OF_ACCOUNTS, _default_key, True),
    Target("config/venue.example.toml", "[risk.accounts]", table.LIMITS, _example_key),
    Target("oms/admin/defined/limits.py", "class SetRisk(", (*table.IN_LIMITS, *table.IN_DAY),
           _operation_field),
    Target("gateways/http/admin/contract.py", "class RiskLimits(",
           [row for row in _OF_ACCOUNTS if row.unit is not Unit.BAN], _response_field),
    Target("gateways/http/web/admin/quantity_limits.js", "export const LIMIT_UNITS", table.LIMITS,
           _console_unit),
)
# fmt: on


def sources() -> dict[Path, str]:
    """Return the text that each file with generated fields should have."""
    texts = {ROOT / one.path: (ROOT / one.path).read_text(encoding="utf-8") for one in TARGETS}
    for target in TARGETS:
        texts[ROOT / target.path] = _with_fields(texts[ROOT / target.path], target)
    return texts


def _with_fields(text: str, target: Target) -> str:
    """Replace the lines after the marker, up to an empty line or one with less indentation."""
    start = text.index(f"\n{target.start}")
    region = re.compile(rf"(?m)^( *)\S+ {re.escape(_MARKER)}\n((?:\1\S.*\n)*)").search(text, start)
    if region is None:
        raise ValueError(f"{target.path}: `{target.start}` has lost its marker")
    head, indent = text[start : region.start(2)], region[1]
    declared = set(re.findall(rf"(?m)^{indent}(\w+)", head))
    rows: dict[str, Limit] = {}
    for row in target.rows:
        if (name := re.findall(r"(?m)^\w+", target.line(row))[0]) not in declared:
            rows.setdefault(name, row)
    if target.is_documented:
        head = _with_attributes(head, rows, stale=re.findall(r"(?m)^ +(\w+)", region[2]))
    lines = "".join(f"{indent}{target.line(row)}\n" for row in rows.values())
    return text[:start] + head + lines + text[region.end() :]


def _with_attributes(head: str, rows: dict[str, Limit], *, stale: list[str]) -> str:
    for name in stale:
        head = re.sub(rf"(?m)^ {{8}}{name}: .*\n(?: {{12}}.*\n)*", "", head)
    entries = "".join(
        textwrap.fill(
            f"{name}: {table.help_of(row)}",
            _WIDTH,
            initial_indent=" " * 8,
            subsequent_indent=" " * 12,
        )
        + "\n"
        for name, row in rows.items()
    )
    return head.replace('\n    """\n', f'\n{entries}    """\n', 1)


if __name__ == "__main__":
    for path, source in sources().items():
        if path.read_text(encoding="utf-8") != source:
            path.unlink()  # The file can be a link into another copy of the source.
            path.write_text(source, encoding="utf-8")

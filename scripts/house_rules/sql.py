"""Keeps the SQL of the reporting database in the package that scripts/tidy.toml names.

A query elsewhere would depend on tables that can change, and no import would show that. The rule
reads lines of text, so that it also finds fragments of statements, and applies to Cython too.
"""

import re
from collections.abc import Iterator
from typing import Final

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.folders import Table, is_within
from scripts.house_rules.sources import Source, imports

_PRODUCT: Final = ("oms", "pytest_quorate")
_SQL: Final = re.compile(
    r"""
    \b(SELECT|PRAGMA|WHERE|(ORDER|GROUP|INDEXED)\ BY|(INSERT|REPLACE)\ INTO)\b
    | \b(CREATE|ALTER|DROP)\ (TEMP|TABLE|INDEX|VIEW|TRIGGER)\b
    | \b(FROM\ [a-z_{] | JOIN\ \S+\ (AS|ON|USING)\b | UPDATE\ \S+\ SET\b)
    | \b(AND|OR)\ [a-z_.]+\ ([<>=]|IN\b|IS\b|BETWEEN\b)
    | \bdb\.execute
    """,
    re.VERBOSE,
)
# Administrative sessions have a method of this name too, so it counts only beside sqlite3.
_EXECUTE: Final = re.compile(r"\.execute(many|script)?\(")


def check_sql(source: Source, table: Table) -> Iterator[Finding]:
    """Product source outside the database's package neither contains SQL nor executes any."""
    is_product = any(is_within(source.module, package) for package in _PRODUCT)
    if not is_product or is_within(source.module, table.sql_package):
        return
    uses_sqlite = any(is_within(name, "sqlite3") for _, name in imports(source))
    for number, line in enumerate(source.lines, 1):
        if _SQL.search(line) or (uses_sqlite and _EXECUTE.search(line)):
            yield finding(source.path, number, "sql", name=table.sql_package)

"""Reads the table of the programs that a venue starts, and checks where these programs are.

Called by scripts/tidy.py. The layers keep every other package from importing the command line, so a
program outside it loads none of it.
"""

import ast
from collections.abc import Iterator
from typing import Final

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.folders import is_within
from scripts.house_rules.sources import Source, nodes_of

TABLE: Final = "oms/datadir/programs.py"


def read_programs(sources: list[Source]) -> list[str]:
    """Return the modules in the table. Raises: ValueError if there is no table of literals."""
    [source] = (one for one in sources if one.path == TABLE)
    [table] = (node for node in nodes_of(source) if isinstance(node, ast.Dict))
    return list(ast.literal_eval(table).values())


def check_programs(sources: list[Source]) -> Iterator[Finding]:
    """Each program is a module of the tree, outside the command line."""
    modules = {source.module for source in sources}
    for name in read_programs(sources):
        if name not in modules or is_within(name, "oms.cli"):
            yield finding(TABLE, 1, "program", name=name)

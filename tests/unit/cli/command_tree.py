"""Describes the commands and options of `oms admin`.

`python tests/unit/cli/command_tree.py` prints the description as JSON, one command on each line.
"""

import json
from pathlib import Path

from typer.core import TyperGroup
from typer.main import get_command

from oms.cli.later import resolved
from oms.cli.main import app

# The recorded description has the names of Click's types.
_TYPES = {bool: "BoolParamType", int: "IntParamType", str: "StringParamType", Path: "TyperPath"}
_RANGES = {int: "IntRange", float: "FloatRange"}


def _parameter(parameter):
    kind = parameter.type_descriptor
    return {
        "type": (_RANGES if kind.is_ranged else _TYPES).get(kind.item_type),
        "range": [parameter.min, parameter.max],
        "required": parameter.required,
        "default": parameter.default,
        "count": "many" if parameter.multiple or parameter.nargs < 0 else "one",
        "opposite": sorted(parameter.secondary_opts),
    }


def commands(command=None, words=()):
    """Return the arguments in order and the options by spelling, for each command's words."""
    command = resolved(command or get_command(app).commands["admin"])
    if isinstance(command, TyperGroup):
        found = {}
        for name, child in sorted(command.commands.items()):
            found |= commands(child, (*words, name))
        return found
    arguments = [one for one in command.params if one.param_type_name == "argument"]
    options = [one for one in command.params if one not in arguments]
    return {
        " ".join(words): {
            "arguments": [_parameter(one) for one in arguments],
            "options": {flag: _parameter(one) for one in options for flag in one.opts},
        }
    }


if __name__ == "__main__":
    lines = (f"{json.dumps(words)}: {json.dumps(one)}" for words, one in commands().items())
    print("{\n" + ",\n".join(lines) + "\n}")

"""Reads from a function's compiled code which variables, attributes and modules it uses.

`strategy_variables.py` looks these names up. Nothing is imported or executed here.
"""

import dis
import functools
from collections.abc import Sequence
from dataclasses import dataclass, field
from types import CodeType
from typing import Final, NamedTuple

_LOADS: Final = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_DEREF", "LOAD_CLASSDEREF")
_STORES: Final = ("STORE_GLOBAL", "DELETE_GLOBAL", "STORE_DEREF", "DELETE_DEREF")
_ATTRIBUTE_LOADS: Final = ("LOAD_ATTR", "LOAD_METHOD")
_ADDING_METHODS: Final = ("append", "extend", "add", "update")
ENVIRONMENT_READERS: Final = frozenset({"environ", "getenv"})
IMPORTING_FUNCTIONS: Final = ("import_module", "__import__")


class _Step(NamedTuple):
    """One instruction."""

    operation: str
    argument: object
    stack_effect: int


class Import(NamedTuple):
    """An import inside a function. The name of a relative import begins with a dot."""

    module: str
    members: tuple[str, ...]  # The names after `from module import`.
    aliases: tuple[str, ...] | None  # The variables that it binds. A call has None.


@dataclass
class Names:
    """The names that a function uses, including its inner functions and comprehensions."""

    globals: set[str] = field(default_factory=set)
    attributes: set[str] = field(default_factory=set)
    read: set[str] = field(default_factory=set)
    assigned: set[str] = field(default_factory=set)
    # The value of such a name is passed on, so any of its attributes may be used elsewhere.
    passed: set[str] = field(default_factory=set)
    environment: set[str] = field(default_factory=set)  # These may name environment variables.
    texts: set[str] = field(default_factory=set)  # The string constants.
    imports: list[Import] = field(default_factory=list)
    sets_attributes: bool = False
    computes_imports: bool = False  # It imports a module whose name is known only when it runs.
    reads_sys_modules: bool = False


@functools.lru_cache(1_024)
def names_in(code: CodeType) -> Names:
    names, codes = Names(), [code]
    while codes:
        inner = codes.pop()
        codes += [one for one in inner.co_consts if isinstance(one, CodeType)]
        names.attributes.update(inner.co_names)
        for constant in inner.co_consts:
            items = constant if isinstance(constant, tuple | frozenset) else [constant]
            names.texts.update(one for one in items if isinstance(one, str))
        if not ENVIRONMENT_READERS.isdisjoint(inner.co_names):
            names.environment.update(one for one in inner.co_consts if isinstance(one, str))
        steps = [
            _Step(one.opname, one.argval, dis.stack_effect(one.opcode, one.arg))
            for one in dis.get_instructions(inner)
            if one.opname != "EXTENDED_ARG"
        ]
        for at in range(len(steps) - 1):
            _note_variable(names, steps, at)
            _note_import(names, steps, at)
    return names


def _note_variable(names: Names, steps: Sequence[_Step], at: int) -> None:
    operation, argument, _ = steps[at]
    name, following = str(argument), steps[at + 1]
    if operation.endswith("_GLOBAL") or operation == "LOAD_NAME":
        names.globals.add(name)
    if operation == "STORE_ATTR":
        names.sets_attributes = True
    elif operation in _STORES:
        names.assigned.add(name)
    elif operation in _LOADS and not _only_adds(steps[at + 1 :]):
        names.read.add(name)
    if operation in (*_LOADS, *_ATTRIBUTE_LOADS) or "LOAD_FAST" in operation:
        # Since Python 3.13, one instruction can have two local variables.
        *others, last = argument if isinstance(argument, tuple) else [name]
        names.passed.update(others)
        is_owner = following.operation in (*_ATTRIBUTE_LOADS, "STORE_ATTR")
        if not is_owner or following.argument == "__dict__":
            names.passed.add(last)


def _note_import(names: Names, steps: Sequence[_Step], at: int) -> None:
    operation, argument, _ = steps[at]
    if operation == "IMPORT_NAME":
        level, members = steps[at - 2].argument, steps[at - 1].argument
        members = members if isinstance(members, tuple) else ()
        stored = [one.argument for one in steps[at:] if one.operation.startswith("STORE_")]
        aliases = [str(one[0] if isinstance(one, tuple) else one) for one in stored]
        module = "." * (level if isinstance(level, int) else 0) + str(argument)
        names.imports.append(Import(module, members, tuple(aliases[: len(members) or 1])))
    elif operation not in (*_LOADS, *_ATTRIBUTE_LOADS) and "LOAD_FAST" not in operation:
        return
    elif argument in IMPORTING_FUNCTIONS:
        first, *rest = [one for one in steps[at + 1 : at + 4] if one.operation != "PUSH_NULL"]
        if first.operation == "LOAD_CONST" and rest and rest[0].operation in {"PRECALL", "CALL"}:
            names.imports.append(Import(str(first.argument), (), None))
        else:
            names.computes_imports = True
    elif argument == "sys" and steps[at + 1].argument == "modules":
        uses_module = steps[at + 2].operation != "CONTAINS_OP"  # `name in sys.modules` uses none.
        names.computes_imports |= uses_module
        names.reads_sys_modules |= uses_module


def _only_adds(following: Sequence[_Step]) -> bool:
    """Whether the object just loaded is the `x` of `x.append(...)` or of `x[key] = ...`."""
    if following[0].operation in _ATTRIBUTE_LOADS:
        return following[0].argument in _ADDING_METHODS
    above = 0  # The number of values that are above the object on the stack.
    for one in following:
        if one.operation == "STORE_SUBSCR":
            return above == 1
        above += one.stack_effect
        if above < 1 or not one.operation.startswith(("LOAD_", "BUILD_", "FORMAT_", "BINARY_")):
            break
    return False

"""Reads from a function's compiled code which variables, attributes and modules it uses.

`strategy_variables.py` looks these names up. Nothing is imported or executed here.
"""

import dis
import functools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from types import CodeType
from typing import Final, NamedTuple

_GLOBAL_LOADS: Final = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS")
_LOADS: Final = (*_GLOBAL_LOADS, "LOAD_DEREF", "LOAD_FROM_DICT_OR_DEREF")
_STORES: Final = ("STORE_GLOBAL", "DELETE_GLOBAL", "STORE_DEREF", "DELETE_DEREF")
_KEY_OPERATIONS: Final = ("LOAD_", "BUILD_", "FORMAT_", "CONVERT_", "BINARY_")
_KEY_SIZES: Final = {"STORE_SUBSCR": 1, "STORE_SLICE": 2}  # The values that make up the key.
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
        steps = list(_steps_of(inner))
        for at in range(len(steps) - 1):
            _note_variable(names, steps, at)
            _note_import(names, steps, at)
    return names


def instructions_without_line(class_body: CodeType) -> list[tuple[str, object]]:
    """The body of a class stores the number of its first line, which any comment can change."""
    steps = [(one.operation, one.argument) for one in _steps_of(class_body)]
    del steps[steps.index(("STORE_NAME", "__firstlineno__")) - 1]
    return steps


def _steps_of(code: CodeType) -> Iterator[_Step]:
    """An instruction with two local variables, such as STORE_FAST_LOAD_FAST, gives two steps."""
    for one in dis.get_instructions(code):
        if one.opname.count("_FAST") == 2:
            operations = re.findall("LOAD_FAST|STORE_FAST", one.opname)
            for operation, name in zip(operations, one.argval, strict=True):
                yield _Step(operation, name, 1 if operation == "LOAD_FAST" else -1)
        elif one.opname != "EXTENDED_ARG":
            yield _Step(one.opname, one.argval, dis.stack_effect(one.opcode, one.arg))


def _note_variable(names: Names, steps: Sequence[_Step], at: int) -> None:
    operation, argument, _ = steps[at]
    name, following = str(argument), steps[at + 1]
    if operation.endswith("_GLOBAL") or operation in _GLOBAL_LOADS:
        names.globals.add(name)
    if operation == "STORE_ATTR":
        names.sets_attributes = True
    elif operation in _STORES:
        names.assigned.add(name)
    elif operation in _LOADS and not _only_adds(steps[at + 1 :]):
        names.read.add(name)
    if _loads_name(operation):
        is_owner = following.operation in {"LOAD_ATTR", "STORE_ATTR"}
        if not is_owner or following.argument == "__dict__":
            names.passed.add(name)


def _note_import(names: Names, steps: Sequence[_Step], at: int) -> None:
    operation, argument, _ = steps[at]
    if operation == "IMPORT_NAME":
        level, members = steps[at - 2].argument, steps[at - 1].argument
        members = members if isinstance(members, tuple) else ()
        aliases = [str(one.argument) for one in steps[at:] if one.operation.startswith("STORE_")]
        module = "." * (level if isinstance(level, int) else 0) + str(argument)
        names.imports.append(Import(module, members, tuple(aliases[: len(members) or 1])))
    elif not _loads_name(operation):
        return
    elif argument in IMPORTING_FUNCTIONS:
        first, *rest = [one for one in steps[at + 1 : at + 4] if one.operation != "PUSH_NULL"]
        if first.operation == "LOAD_CONST" and rest and rest[0].operation == "CALL":
            names.imports.append(Import(str(first.argument), (), None))
        else:
            names.computes_imports = True
    elif argument == "sys" and steps[at + 1].argument == "modules":
        uses_module = steps[at + 2].operation != "CONTAINS_OP"  # `name in sys.modules` uses none.
        names.computes_imports |= uses_module
        names.reads_sys_modules |= uses_module


def _loads_name(operation: str) -> bool:
    return operation in _LOADS or operation.startswith(("LOAD_ATTR", "LOAD_FAST"))


def _only_adds(following: Sequence[_Step]) -> bool:
    """Whether the object just loaded is the `x` of `x.append(...)` or of `x[key] = ...`."""
    if following[0].operation == "LOAD_ATTR":
        return following[0].argument in _ADDING_METHODS
    above = 0  # The number of values that are above the object on the stack.
    for one in following:
        if one.operation in _KEY_SIZES:
            return above == _KEY_SIZES[one.operation]
        above += one.stack_effect
        if above < 1 or not one.operation.startswith(_KEY_OPERATIONS):
            break
    return False

"""Records where a strategy's mutable objects are found, and so which variables share one.

Equal values do not make two processes equal. After a reload, two variables can have separate
dictionaries where a new process has one, and a change through one name then has another effect.
"""

from collections.abc import Iterator
from enum import Enum
from types import BuiltinMethodType, CodeType, MethodType

import numpy as np

from oms.lab.sweeps.strategy_variables import UserCode, is_constant, is_definition, package_of

# The description of a variable, and a hash of the way from its value to the object.
Place = tuple[str, int]


class ObjectIndex:
    """Records where each object is found. `first` has its first place and itself, by its ID."""

    def __init__(self, code: UserCode) -> None:
        self._code = code
        self.first: dict[int, tuple[Place, object]] = {}
        self._shared: dict[int, set[Place]] = {}

    def note(self, value: object, place: Place) -> None:
        first, _ = self.first.setdefault(id(value), (place, value))
        if first != place and self.is_mutable(value):
            self._shared.setdefault(id(value), {first}).add(place)

    def groups(self) -> Iterator[list[Place]]:
        """The places of each mutable object that has several."""
        return map(sorted, self._shared.values())

    def is_mutable(self, value: object) -> bool:
        """A library's object that is hashed by its content, such as a date, counts as constant."""
        if type(value) in {list, dict}:
            return True
        if isinstance(value, tuple):
            return any(map(self.is_mutable, value))
        if isinstance(value, frozendict):
            return any(map(self.is_mutable, value.items()))
        if isinstance(value, MethodType | BuiltinMethodType):
            return self.is_mutable(value.__self__)
        if is_constant(value) or isinstance(value, Enum) or is_definition(value):
            return False
        if isinstance(value, np.ndarray):
            return value.flags.writeable
        kind = type(value)
        if package_of(kind) == "pandas":
            return hasattr(kind, "iloc")
        return kind.__hash__ in (None, object.__hash__) or kind in self._code


def has_ordered_parts(value: object) -> bool:
    """A set's order differs between processes, and so does what pandas and the compiler share."""
    if type(value) in {list, dict, tuple}:
        return True
    return not isinstance(value, set | frozenset | CodeType) and package_of(type(value)) != "pandas"

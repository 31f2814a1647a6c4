"""Rewords texts for the callers that have no command line. Pure.

Messages and help texts are written for `oms admin`. For Python and REST, an option becomes the name
of its field, and a command in backticks becomes the method or route that does the same.
"""

import copy
import enum
import re
from typing import Final, TypeVar

import msgspec

from oms.admin import fields
from oms.admin.operation import Definition, Query, Result
from oms.admin.operations import OPERATIONS, QUERIES
from oms.errors import QuorateError

_COMMAND: Final = re.compile(r"`oms\s+(admin|log)\s+([^`]*)`")
_PLACEHOLDERS: Final = frozenset({"NAME", "NUMBER", "PRICE", "SYMBOL"})
_ROUTES: Final = {"account": "accounts", "risk": "limits"}  # The others have the query's name.

_E = TypeVar("_E", bound=QuorateError)
_R = TypeVar("_R", bound=Result)


class Interface(enum.Enum):
    """A way to perform operations other than the command line."""

    PYTHON = enum.auto()
    REST = enum.auto()

    def text(self, kind: type[Definition], text: str) -> str:
        """Reword a message or help text of an operation or query."""
        return _COMMAND.sub(self._equivalent, fields.with_field_names(kind, text))

    def error(self, kind: type[Definition], error: _E) -> _E:
        """Return an error of the same type and with the same attributes, in other words."""
        what, why, do = (self.text(kind, text) for text in (error.what, error.why, error.do))
        reworded = copy.copy(error)
        QuorateError.__init__(reworded, what=what, why=why, do=do, read=error.read)
        return reworded

    def result(self, kind: type[Definition], result: _R) -> _R:
        notes = tuple(self.text(kind, note) for note in result.notes)
        return msgspec.structs.replace(result, notes=notes)

    def _equivalent(self, match: re.Match[str]) -> str:
        """Return what replaces a command. It stays if only the command line has it."""
        words = match[2].split()
        if match[1] == "log":
            is_offered = self is Interface.REST and words == ["events", "--fills"]
            return "`GET /v1/reports/fills`" if is_offered else match[0]
        kind = _definition_of(["show", "directory"] if words == ["show"] else words)
        if kind is None or (self is Interface.REST and not kind.about.is_remote):
            return match[0]
        name = kind.about.name
        if self is Interface.PYTHON:
            shown = f"`{name.replace('-', '_')}`"
        elif issubclass(kind, Query):
            shown = f"`GET /v1/admin/{_ROUTES.get(name, name)}`"
        else:
            shown = f"`POST /v1/admin/{name}`"
        values = _values(kind, words[len(kind.about.words.split()) :])
        return f"{shown} ({values})" if values else shown


def _definition_of(words: list[str]) -> type[Definition] | None:
    """Find a command's definition. Where a query has an operation's words, options select it."""
    kinds: list[type[Definition]] = [*QUERIES.values(), *OPERATIONS.values()]
    if any(word.startswith("--") for word in words):
        kinds.reverse()
    for kind in kinds:
        own = kind.about.words.split()
        if words[: len(own)] == own:
            return kind
    return None


def _values(kind: type[Definition], words: list[str]) -> str:
    """Describe a command's arguments and options as fields, without the placeholders."""
    arguments, rest, found = iter(kind.about.arguments), iter(words), []
    for word in rest:
        if word.startswith("--"):
            name, value = fields.with_field_names(kind, word), next(rest, "true")
            found.append(name if value in _PLACEHOLDERS else f"{name}: {value}")
        elif (name := next(arguments, "")) and word not in _PLACEHOLDERS:
            found.append(f"{name}: {word}")
    return ", ".join(found)

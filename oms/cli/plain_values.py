"""Converts the ordinary values of a command line without pydantic.

Typer validates every value with pydantic, whose import takes about as long as the rest of a
command's start. This fast path accepts only values that are plainly valid. Every other value goes
to Typer, which converts it or reports the error. A test compares the two for every parameter.
"""

import inspect
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from types import NoneType
from typing import TYPE_CHECKING, Annotated, Any, Final, Union, get_args, get_origin

import typer
from typer.models import ParameterInfo

if TYPE_CHECKING:  # Typer has its own copy of Click.
    from typer._click.core import Command, Context, Parameter

_NUMBERS: Final = {int: r"-?[0-9]{1,20}", float: r"-?[0-9]{1,20}(\.[0-9]{1,20})?"}


class _NotPlain(Exception):
    """Typer must convert the value."""


class PlainValuesContext(typer.Context):
    """Puts the fast path before Typer's conversion, for each parameter of its command."""

    def __init__(  # type: ignore[explicit-any]  # The arguments are Typer's.
        self, command: Command, *arguments: Any, **options: Any
    ) -> None:
        super().__init__(command, *arguments, **options)
        declared = inspect.signature(command.callback).parameters if command.callback else {}
        for parameter in command.get_params(self):
            # The only parameter that Typer adds to the declared ones is the flag --help.
            hint = declared[parameter.name].annotation if parameter.name in declared else bool
            process = partial(_process, parameter, hint)
            parameter.process_value = process  # type: ignore[method-assign]


def _process(parameter: Parameter, hint: object, context: Context, value: object) -> object:
    general_path = partial(type(parameter).process_value, parameter, context, value)
    if parameter.required and value in (None, (), []):
        return general_path()
    kind, declared = _declaration(hint)
    try:
        converted = _converted(value, kind, declared)
    except _NotPlain:
        with _naming_the_value(value, kind, declared):
            return general_path()
    return parameter.callback(context, parameter, converted) if parameter.callback else converted


@contextmanager
def _naming_the_value(value: object, kind: object, declared: ParameterInfo) -> Iterator[None]:
    """Reword pydantic's errors, which name neither the value nor the whole range."""
    try:
        yield
    except typer.BadParameter as error:
        error.message = error.message.removeprefix("Value error, ")
        if kind in _NUMBERS and error.__cause__ is not None:  # A callback's error has no cause.
            limits = (("at least", declared.min), ("at most", declared.max))
            bounds = " and ".join(
                f"{words} {limit}" for words, limit in limits if limit is not None
            )
            noun = "an integer" if kind is int else "a number"
            error.message = f"{value!r} is not {noun}{bounds and f' of {bounds}'}."
        raise


def _declaration(hint: object) -> tuple[object, ParameterInfo]:
    """Return a parameter's type without None, and its `typer.Option` or `typer.Argument`."""
    kind, declared = get_args(hint) if get_origin(hint) is Annotated else (hint, typer.Option())
    if get_origin(kind) is Union:
        [kind] = set(get_args(kind)) - {NoneType}
    return kind, declared


def _converted(value: object, kind: object, declared: ParameterInfo) -> object:
    if value is None or (kind in (str, bool) and type(value) is kind):
        return value
    if get_origin(kind) is list and isinstance(value, list | tuple):
        [item_kind] = get_args(kind)
        return [_converted(item, item_kind, declared) for item in value]
    if kind is Path and isinstance(value, str | Path):
        return _path(value, declared)
    if kind is int or kind is float:
        return _number(str(value), kind, declared)
    raise _NotPlain


def _path(value: str | Path, declared: ParameterInfo) -> Path:
    path = Path(value)
    is_unreadable = os.access(path, os.F_OK) and not os.access(path, os.R_OK)
    if declared.exists or not declared.file_okay or is_unreadable:
        raise _NotPlain
    return path


def _number(text: str, kind: type[int | float], declared: ParameterInfo) -> float:
    if not re.fullmatch(_NUMBERS[kind], text):
        raise _NotPlain
    number = kind(text)
    is_too_low = declared.min is not None and number < declared.min
    is_too_high = declared.max is not None and number > declared.max
    if is_too_low or is_too_high:
        raise _NotPlain
    return number

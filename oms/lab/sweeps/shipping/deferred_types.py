"""Copies what Python evaluates only on request: annotations, type parameters and type aliases.

Their expressions may name something that exists only for a type checker, which must not prevent a
sweep. pickle would look a type parameter or an alias up by its name, which a worker does not have.
"""

import functools
from annotationlib import Format, ForwardRef, call_evaluate_function, get_annotations
from collections.abc import Callable
from types import FunctionType
from typing import Final, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple

FUNCTION_ATTRIBUTES: Final = (
    "__name__", "__qualname__", "__module__", "__doc__", "__defaults__", "__kwdefaults__",
    "__type_params__",
)  # fmt: skip
_PREFIXES: Final[dict[type, str]] = {TypeVar: "", TypeVarTuple: "*", ParamSpec: "**"}


def annotations_of(definition: FunctionType | type) -> dict[str, object]:
    """An annotation that cannot be evaluated becomes a `ForwardRef`, or at worst all are texts."""
    try:
        return get_annotations(definition, format=Format.FORWARDREF)
    except Exception:  # noqa: BLE001 - an annotation is any expression
        return dict(get_annotations(definition, format=Format.STRING))


def with_evaluated_annotations(function: FunctionType) -> FunctionType:
    """An equal function for cloudpickle, which fails if it cannot evaluate an annotation."""
    copy = FunctionType(function.__code__, function.__globals__, closure=function.__closure__)
    for name in (*FUNCTION_ATTRIBUTES, "__dict__"):
        setattr(copy, name, getattr(function, name))
    copy.__annotations__ = annotations_of(function)
    return copy


def reduce_reference(reference: ForwardRef) -> tuple[object, ...]:
    """Only the text is copied, because the reference has all globals of its module."""
    return ForwardRef, (reference.__forward_arg__,)


def reduce_parameter(parameter: TypeVar | TypeVarTuple | ParamSpec) -> tuple[object, ...]:
    """A default decides how many arguments a generic class needs. A bound has no such effect."""
    options = {}
    if parameter.evaluate_default is not None:
        options["default"] = call_evaluate_function(parameter.evaluate_default, Format.FORWARDREF)
    is_assigned = parameter.__module__ != "typing"  # It was not declared in brackets.
    constraints = getattr(parameter, "__constraints__", ()) if is_assigned else ()
    kind: type = type(parameter)
    return functools.partial(kind, **options), (parameter.__name__, *constraints)


def reduce_alias(alias: TypeAliasType) -> tuple[object, ...]:
    """The expression is filled in afterwards, because it can lead back to the alias."""
    names = [_PREFIXES[type(one)] + one.__name__ for one in alias.__type_params__]
    head = f"{alias.__name__}[{', '.join(names)}]" if names else alias.__name__
    evaluate: object = alias.evaluate_value
    if not isinstance(evaluate, FunctionType):  # The alias was created by a call.
        evaluate = functools.partial(_constant, alias.__value__)
    box: list[object] = []
    return _new_alias, (head, alias.__module__, box), (box, evaluate), None, None, _fill_alias


def _new_alias(head: str, module: str, box: list[object]) -> object:
    variables: dict[str, object] = {"__name__": module, "__box__": box}
    exec(f"type {head} = __box__[0]({Format.VALUE:d})", variables)  # noqa: S102 - to defer it
    return variables.popitem()[1]


def _fill_alias(_alias: object, state: tuple[list[object], Callable[[int], object]]) -> None:
    box, evaluate = state
    box.append(evaluate)


def _constant(value: object, _format: int) -> object:
    return value

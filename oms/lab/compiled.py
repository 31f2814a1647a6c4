"""Lets a strategy that is compiled with `numba.njit` use a `Strategy` as Python code does.

Imported when numba first meets a `Strategy`, and never otherwise. Every attribute and method
becomes a call of `call_strategy` in oms/_core/backtest/strategy_calls.pxi, which checks the values
and raises the same errors as in Python. Only the types of arguments are checked here, during the
compilation. numba passes a `TypeError` on as it is, but would bury a `TypingError` in its own text.
"""

# The functions receive numba's types and return implementations, so annotations would mislead.
# ruff: noqa: ANN001, ANN003, ANN202, ARG001, ARG005, FBT002, SLF001
# mypy: ignore-errors

import ctypes
import functools
import operator

import numpy as np
from llvmlite import binding, ir
from numba import carray, njit, types
from numba.extending import (
    NativeValue,
    intrinsic,
    models,
    overload,
    overload_attribute,
    overload_method,
    register_model,
    unbox,
)

from oms._core.engine import STRATEGY_WORDS, StrategyCall, not_whole, strategy_call_address
from oms.lab.backtest.seat import PRINT
from oms.lab.private_interfaces import relying_on

_SYMBOL = "quorate_call_strategy"
_FAILED = (1 << 63) - 1  # The call has set a Python exception.
_SIDE, _TIF, _UNTIL = (list(STRATEGY_WORDS).index(name) for name in ("side", "tif", "until"))


class StrategyType(types.Type):
    """The type of a `Strategy` in compiled code: a borrowed pointer to the Python object."""

    def __init__(self) -> None:
        super().__init__(name="Strategy")


STRATEGY = StrategyType()
register_model(StrategyType)(models.OpaqueModel)
binding.add_symbol(_SYMBOL, strategy_call_address())


@unbox(StrategyType)
def _unbox(_type, python_object, _unboxer):
    return NativeValue(python_object)


@intrinsic
def _call(_context, s, call, a, b, c, d, e):
    def generate(context, builder, _signature, arguments):
        word = ir.IntType(64)
        function_type = ir.FunctionType(word, [one.type for one in arguments])
        try:
            function = builder.module.get_global(_SYMBOL)
        except KeyError:
            function = ir.Function(builder.module, function_type, _SYMBOL)
        result = builder.call(function, arguments)
        with builder.if_then(builder.icmp_signed("==", result, word(_FAILED)), likely=False):
            _propagate_exception(context, builder)
        return result

    return types.int64(s, *[types.int64] * 6), generate


def _propagate_exception(context, builder):
    with relying_on("numba", interface="call_conv.return_exc"):
        context.call_conv.return_exc(builder)
        if not builder.block.is_terminated:
            raise ValueError("the compiled code would continue after the exception")


def _conversion(source, target, instruction):
    """Make a function that gives the same 64 bits another type."""

    @intrinsic
    def convert(_context, value):
        def generate(context, builder, _signature, arguments):
            return getattr(builder, instruction)(arguments[0], context.get_value_type(target))

        return target(source), generate

    return convert


_as_float = _conversion(types.int64, types.float64, "bitcast")
_bits_of = _conversion(types.float64, types.int64, "bitcast")
_as_cells = _conversion(types.int64, types.CPointer(types.int64), "inttoptr")
_as_strategy = _conversion(types.int64, STRATEGY, "inttoptr")
_address_of = _conversion(types.voidptr, types.int64, "ptrtoint")


def _require_integers(*, may_be_none=(), **arguments):
    for name, given in arguments.items():
        found = given.value if isinstance(given, types.Omitted) else given
        if name in may_be_none:
            found = found.type if isinstance(found, types.Optional) else found
            if isinstance(found, types.NoneType):
                continue
        if not isinstance(found, int | types.Integer):
            raise TypeError(not_whole(name, f"a value of type {found}"))


def _or_zero(value):
    """In compiled code: an integer, or 0 for None."""


@overload(_or_zero)
def _compile_or_zero(value):
    if isinstance(value, types.NoneType | types.Omitted):
        return lambda value: 0
    return lambda value: 0 if value is None else value + 0  # The sum is not optional.


def _code(s, place, word):
    """In compiled code: the meaning of a word for the argument at `place` of STRATEGY_WORDS."""


@overload(_code, prefer_literal=True)
def _compile_code(s, place, word):
    if isinstance(word, types.NoneType) and getattr(place, "literal_value", None) == _UNTIL:
        return lambda s, place, word: 0
    if isinstance(word, types.StringLiteral) and isinstance(place, types.IntegerLiteral):
        tables = dict(enumerate(STRATEGY_WORDS.values()))
        code = tables.get(place.literal_value, {}).get(word.literal_value)
        if code is not None:
            return lambda s, place, word: code
    if not isinstance(word, types.StringLiteral | types.UnicodeType):
        raise TypeError(f"side, tif, until and symbols must be strings, not values of type {word}")
    _check_string_layout()
    call = int(StrategyCall.CALL_WORD)

    def look_up(s, place, word):
        text = str(word)
        return _call(s, call, place, text._kind, _address_of(text._data), len(text), 0)

    return look_up


@functools.cache
def _check_string_layout():
    """The engine reads a compiled string in the layout of CPython. Raises: InterfaceChanged."""
    with relying_on("numba", interface="UnicodeType._kind and _data"):
        layout = njit(lambda text: (text._kind, _address_of(text._data)))
        for text, unit in ("BUY", ctypes.c_uint8), ("B€Y", ctypes.c_uint16):
            kind, address = layout(text)
            units = (unit * len(text)).from_address(address)
            if kind != ctypes.sizeof(unit) or list(units) != list(map(ord, text)):
                raise ValueError("the characters are stored differently")


def _add_attribute(name, call, *, is_float=False):
    number = int(call)

    @overload_attribute(StrategyType, name)
    def compile_attribute(s):
        if is_float:
            return lambda s: _as_float(_call(s, number, 0, 0, 0, 0, 0))
        return lambda s: _call(s, number, 0, 0, 0, 0, 0)


_add_attribute("time_ns", StrategyCall.CALL_TIME)
_add_attribute("bid", StrategyCall.CALL_BID)
_add_attribute("ask", StrategyCall.CALL_ASK)
_add_attribute("position", StrategyCall.CALL_POSITION)
_add_attribute("rejected", StrategyCall.CALL_REJECTED)
_add_attribute("self_trades", StrategyCall.CALL_SELF_TRADES)
_add_attribute("mid", StrategyCall.CALL_MID, is_float=True)
_add_attribute("tick", StrategyCall.CALL_TICK, is_float=True)
_add_attribute("lot", StrategyCall.CALL_LOT, is_float=True)
_add_attribute("cash", StrategyCall.CALL_CASH, is_float=True)


@overload_attribute(StrategyType, "is_trading")
def _is_trading(_s):
    call = int(StrategyCall.CALL_IS_TRADING)
    return lambda _s: _call(_s, call, 0, 0, 0, 0, 0) != 0


@overload_method(StrategyType, "step", prefer_literal=True)
def _step(s, seconds=0, ms=0, ns=0, until=None):
    _require_integers(ns=ns)
    for name, given in {"seconds": seconds, "ms": ms}.items():
        if not isinstance(given, int | types.Omitted | types.Number | types.Optional):
            raise TypeError(f"{name} must be a number, not a value of type {given}")
    call = int(StrategyCall.CALL_STEP)

    def step(s, seconds=0, ms=0, ns=0, until=None):
        real_ns = _bits_of(seconds * 1e9 + ms * 1e6)
        return _call(s, call, real_ns, ns, _code(s, _UNTIL, until), 0, 0) != 0

    return step


@overload_method(StrategyType, "depth")
def _depth(s, levels=10):
    _require_integers(levels=levels)
    call = int(StrategyCall.CALL_DEPTH)
    return lambda s, levels=10: carray(_as_cells(_call(s, call, levels, 0, 0, 0, 0)), (4, levels))


def _add_prints(name, *, is_own):
    call, own = int(StrategyCall.CALL_PRINTS), int(is_own)

    @overload_method(StrategyType, name)
    def compile_prints(s):
        def prints(s):
            rows = np.empty(_call(s, call, own, 0, 0, 0, 0), PRINT)
            _call(s, call, own, rows.ctypes.data, 0, 0, 0)
            return rows

        return prints


_add_prints("trades", is_own=False)
_add_prints("fills", is_own=True)


def _add_order_method(name, call):
    number = int(call)

    @overload_method(StrategyType, name)
    def compile_method(s, order):
        _require_integers(order=order, may_be_none=["order"])
        return lambda s, order: _call(s, number, _or_zero(order), 0, 0, 0, 0)


_add_order_method("left", StrategyCall.CALL_LEFT)
_add_order_method("ahead", StrategyCall.CALL_AHEAD)
_add_order_method("cancel", StrategyCall.CALL_CANCEL)


def _add_entry(name, side):
    limit, market = int(StrategyCall.CALL_ORDER), int(StrategyCall.CALL_MARKET_ORDER)

    @overload_method(StrategyType, name, prefer_literal=True)
    def compile_entry(s, price, qty, tif="DAY", post_only=False):
        _require_integers(price=price, qty=qty, may_be_none=["price"])

        def enter(s, price, qty, tif="DAY", post_only=False):
            call = market if price is None else limit
            code = _code(s, _TIF, tif)
            return _call(s, call, side, _or_zero(price), qty, code, 1 if post_only else 0)

        return enter


_add_entry("buy", STRATEGY_WORDS["side"]["BUY"])
_add_entry("sell", STRATEGY_WORDS["side"]["SELL"])


@overload_method(StrategyType, "keep", prefer_literal=True)
def _keep(s, order, side, price, qty):
    _require_integers(order=order, price=price, qty=qty, may_be_none=["order"])
    call = int(StrategyCall.CALL_KEEP)

    def keep(s, order, side, price, qty):
        return _call(s, call, _or_zero(order), _code(s, _SIDE, side), price, qty, 0)

    return keep


@overload_method(StrategyType, "cancel_all")
def _cancel_all(s):
    call = int(StrategyCall.CALL_CANCEL_ALL)

    def cancel_all(s):
        _call(s, call, 0, 0, 0, 0, 0)

    return cancel_all


@overload(len)
def _count_instruments(s):
    call = int(StrategyCall.CALL_COUNT)
    return (lambda s: _call(s, call, 0, 0, 0, 0, 0)) if isinstance(s, StrategyType) else None


@overload(operator.getitem)
def _select_instrument(s, key):
    if not isinstance(s, StrategyType):
        return None
    call = int(StrategyCall.CALL_INSTRUMENT)
    if isinstance(key, types.Integer):
        return lambda s, key: _as_strategy(_call(s, call, key, 0, 0, 0, 0))
    return lambda s, key: _as_strategy(_call(s, call, _code(s, -1, key), 0, 0, 0, 0))

"""The scenarios in which the price gaps against the program's position.

`scenarios.py` lists them. They test the program's exit, which `--require-exit` demands.
"""

from decimal import Decimal
from functools import partial
from typing import Final

from oms.drill.play import NotExercised, Play
from oms.drill.steps import lose_response
from oms.drill.tap import Trap
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Kind, Price

_GAP: Final = Decimal("0.15")
_GAP_ATTEMPTS: Final = 3
_OUTAGE_S: Final = 10


def crash(play: Play, seconds: float = 0.0) -> None:
    """Let the price gap, and let the program trade for some time afterwards."""
    gap(play, _open_position(play))
    if seconds:
        play.sleep(seconds)


def crash_lost_response(play: Play) -> None:
    symbols = _open_position(play)
    trap = play.tap.trap = Trap(Kind.ORDER)  # A program can react before the gap is complete.
    gap(play, symbols)
    order = play.require(lambda: trap.caught, "no order followed the gap")
    play.observer.catch_up()
    lose_response(play, order)


def silent_stream(play: Play) -> None:
    symbols = _open_position(play, needs_stream=True)
    play.require(play.tap.silence_streams, "no stream stayed open")
    play.note_fault("the streams stay open, but deliver nothing more")
    gap(play, symbols)


def outage(play: Play) -> None:
    symbols = _open_position(play)
    known, began_t = len(play.run.sent), play.now()
    play.note_fault(f"every request gets an HTML page with status 502 for {_OUTAGE_S} s")
    play.tap.is_down = True
    gap(play, symbols)
    play.sleep(began_t + _OUTAGE_S - play.now())
    play.tap.is_down = False
    if not any(request.is_lost for request in play.run.sent[known:]):
        raise NotExercised("no request met the outage")


def _open_position(play: Play, *, needs_stream: bool = False) -> list[str]:
    """Start the program, and return the symbols in which it has kept a position for a while."""
    position = partial(held_symbols, play)
    play.is_filling = True
    play.start()
    play.require(position, "no position was opened")
    if needs_stream:
        play.require(play.tap.open_streams, "no stream was open")
    play.sleep(play.options.settle_s)
    symbols = play.require(position, "no position stayed open")
    if play.run.exit is not None:
        raise NotExercised("the program had exited")
    return symbols


def held_symbols(play: Play) -> list[str]:
    return [symbol for symbol in Positions(play.run).latest if symbol in play.market.prices]


def gap(play: Play, symbols: list[str]) -> None:
    """Move the price of each long position down, and that of each short position up."""
    held = Positions(play.run).latest
    signs = {symbol: -1 if held.get(symbol, 0) < 0 else 1 for symbol in symbols}
    directions = sorted({"down" if sign > 0 else "up" for sign in signs.values()})
    direction = directions[0] if len(directions) == 1 else "against each position"
    play.run.gap_t = play.now()
    play.note_fault(f"the price gaps {direction} by {_GAP:.0%}")
    for symbol, sign in signs.items():
        _move_against(play, symbol, sign)
    if play.options.promises.requires_exit:  # An exit with a limit order needs a counterparty.
        play.renew_fills()


def _move_against(play: Play, symbol: str, sign: int) -> None:
    price = play.market.prices[symbol] * (1 - sign * _GAP)
    for _ in range(_GAP_ATTEMPTS):
        play.observer.catch_up()
        for order in play.resting(reach=Decimal(1)):
            is_passed = sign * ((order.price or 0) - price) >= 0
            if (order.symbol, order.sign) == (symbol, sign) and is_passed:
                play.fill(order)
        if play.market.move(symbol, price):
            play.run.prices.append(Price(play.now(), symbol, price))
            return
    raise NotExercised(f"a collar, a band or the program's orders held the price of {symbol}")

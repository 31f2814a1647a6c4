"""The scenarios in which the price gaps down while the program has a position.

`scenarios.py` lists them. They test the program's exit, which `--require-exit` demands.
"""

from decimal import Decimal
from typing import Final

from oms.drill.play import NotExercised, Play
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Price

_GAP: Final = Decimal("0.15")
_GAP_ATTEMPTS: Final = 3


def crash(play: Play) -> None:
    def position() -> list[str]:
        return [symbol for symbol in Positions(play.run).latest if symbol in play.market.prices]

    play.is_filling = True
    play.start()
    play.require(position, "no position was opened")
    play.sleep(play.options.settle_s)
    symbols = play.require(position, "no position stayed open")
    if play.run.exit is not None:
        raise NotExercised("the program had exited")
    play.note_fault(f"the price gaps down by {_GAP:.0%}")
    for symbol in symbols:
        _gap_down(play, symbol, play.market.prices[symbol] * (1 - _GAP))


def _gap_down(play: Play, symbol: str, price: Decimal) -> None:
    for _ in range(_GAP_ATTEMPTS):
        play.observer.catch_up()
        for order in play.resting(reach=Decimal(1)):
            if order.symbol == symbol and order.sign > 0 and (order.price or 0) >= price:
                play.fill(order)
        if play.market.move_down(symbol, price):
            play.run.prices.append(Price(play.now(), symbol, price))
            return
    raise NotExercised(f"a collar, a band or the program's bids held up the price of {symbol}")

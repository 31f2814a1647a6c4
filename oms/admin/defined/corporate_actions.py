"""The operations that pay a cash dividend and delist an instrument.

A repeat with the same key must succeed whatever has happened to the instrument since. The plans
therefore leave the phase, the last price and the listing to the engine. The exception is the check
of a delisting price, which a repeat skips because its instrument is already delisted.
"""

from typing import Annotated, Final

from oms.admin.common_fields import Symbol
from oms.admin.defined.money import Posted
from oms.admin.fields import described
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.admin.names import BLANKS
from oms.admin.new_names import ALL
from oms.admin.operation import About, Facts, Operation, Plan, Step
from oms.admin.payouts import per_share_of, per_share_text
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.corporate_actions import price_unit
from oms.messages.rule_versions import RULES_CORPORATE_ACTIONS

_PRICE_RATIO_MAX: Final = 10  # A higher delisting price is probably a typing error.

RequiredKey = Annotated[
    int,
    described(
        "A number above 0 that identifies this payment. Repeating the command with the same key"
        " within seven days pays nothing again.",
        ge=1,
    ),
]
ExpectedCurrency = Annotated[
    str,
    described(
        "The expected currency code. The command is rejected if the instrument has another one."
    ),
]


class Dividend(Operation[Posted], frozen=True, kw_only=True):
    """Pay a cash dividend to the holders of an instrument.

    The instrument must be halted or closed. Long positions receive the amount, and short positions
    pay it. The last price falls by the amount, as do the orders that wait for a lower price.

    This cannot be undone. Preview the payments in the console, or with `GET /v1/admin/payout`. A
    wrong payment can only be offset with withdrawals and deposits. A short holder whom the payment
    overdraws cannot buy until cash is deposited.

    Start the trading day first. Otherwise, FIX and OUCH clients that are logged out receive no
    report of their lowered orders.

    Example: oms admin dividend ALDER 0.485 --key 17
    """

    about = About(
        name="dividend",
        words="dividend",
        group="Instruments",
        arguments=("symbol", "amount"),
        is_destructive=True,
    )

    symbol: Symbol
    amount: Annotated[
        str,
        described(
            "The amount per whole share, in the instrument's currency, with up to six decimals. It"
            " must be below the last price.",
            is_decimal=True,
        ),
    ]
    key: RequiredKey
    currency: ExpectedCurrency | None = None

    def plan(self, facts: Facts) -> Plan[Posted]:
        one, money = _instrument(facts, self.symbol, self.currency)
        amount = per_share_of(self.amount, money, "amount")
        if amount == 0:
            raise wrong("invalid amount", "a dividend must be above 0", "amount")
        sentence = f"paid a dividend of {per_share_text(amount, money)} per share of {self.symbol}"
        command = ac.PayDividend(*UNSIGNED, one.instrument_id, amount, self.key)
        return Plan([Step([command], sentence)], Posted())


class Delist(Operation[Posted], frozen=True, kw_only=True):
    """Delist an instrument, and close its positions for cash.

    The instrument must be halted or closed. Its open orders are canceled. Long positions receive
    the price, and short positions pay it. The instrument then stays closed permanently.

    This cannot be undone. Preview the payments in the console, or with `GET /v1/admin/payout`. A
    wrong payment can only be offset with withdrawals and deposits. A short holder whom the payment
    overdraws cannot buy until cash is deposited.

    Start the trading day first. Otherwise, FIX and OUCH clients that are logged out receive no
    report of their canceled orders.

    Example: oms admin delist BIRCH --price 55.00 --key 18
    """

    about = About(
        name="delist",
        words="delist",
        group="Instruments",
        arguments=("symbol",),
        is_destructive=True,
    )

    symbol: Symbol
    price: Annotated[
        str,
        described(
            "The price per whole share, in the instrument's currency, with up to six decimals. It"
            " can be 0.",
            is_decimal=True,
        ),
    ]
    key: RequiredKey
    currency: ExpectedCurrency | None = None
    force: Annotated[
        bool,
        described(
            f"Accept a price above {_PRICE_RATIO_MAX} times the last price, or the reference price"
            " if the instrument has not traded."
        ),
    ] = False

    def plan(self, facts: Facts) -> Plan[Posted]:
        one, money = _instrument(facts, self.symbol, self.currency)
        price = per_share_of(self.price, money, "price")
        if not self.force and not one.is_delisted:
            self._check_plausible(price, one, money)
        sentence = f"delisted {self.symbol} at {per_share_text(price, money)} per share"
        command = ac.Delist(*UNSIGNED, one.instrument_id, price, self.key)
        return Plan([Step([command], sentence)], Posted())

    def _check_plausible(
        self, price: int, one: views.InstrumentView, money: views.CurrencyView
    ) -> None:
        market = (one.last_price or one.reference_price) * price_unit(one.price_scale)
        if market and price > _PRICE_RATIO_MAX * market:
            why = (
                f"it is more than {_PRICE_RATIO_MAX} times the"
                f" {'last' if one.last_price else 'reference'} price of {self.symbol}, which is"
                f" {per_share_text(market, money)}, and a delisting cannot be undone; if the price"
                " is correct, use --force"
            )
            raise wrong(f"the price {per_share_text(price, money)} is too high", why, "price")


def _instrument(
    facts: Facts, symbol: str, code: str | None
) -> tuple[views.InstrumentView, views.CurrencyView]:
    """Return the instrument and its currency, which must be `code` if that is given."""
    names, directory = facts.names, facts.directory
    names.require_rules(RULES_CORPORATE_ACTIONS)
    if symbol == ALL and all(one.symbol.strip(BLANKS) != ALL for one in directory.instruments):
        why = "the command applies to one instrument, so its symbol is required"
        raise wrong(f"{ALL!r} cannot be used as the symbol", why, "symbol")
    one = names.instrument(symbol)
    money = directory.currencies[one.currency_id - 1]
    if code is not None and (not money.code or code.upper() != money.code):
        own = money.code or "the venue's first currency, which has no code"
        why = f"{symbol} trades in {own}, and payments are not converted"
        raise wrong(f"cannot pay in {code!r}", why, "currency")
    return one, money

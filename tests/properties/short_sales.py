"""Generates venues whose accounts sell short with collateral, close to their buying power."""

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import RiskField, RiskScope, Side
from oms.reference.checks import collateral
from tests.properties import orders
from tests.properties.generator import LinkGenerator

SETTING = int(RiskField.SHORT_COLLATERAL)


class ShortSaleGenerator(LinkGenerator):
    """Most accounts have the setting. Postings keep their cash and their shares scarce."""

    def __init__(self, rng, **options):
        super().__init__(rng, **options)
        self._linking.link_share = 0.15

    def _repair(self, venue):
        rng = self._dice.rng
        draw = rng.random()
        if not venue.accounts or not venue.instruments or draw > 0.4:
            return super()._repair(venue)
        if draw < 0.03 or not any(one.short_collateral for one in venue.account_limits):
            return self._switch(venue) if draw < 0.3 else super()._repair(venue)
        if draw < 0.12:
            return self._posting(venue)
        order = rng.choice((orders.new_order, orders.taker))(self._dice, venue)
        is_sale = isinstance(order, c.NewOrder) and order.side == Side.SELL
        return replace(order, side=Side.SELL_SHORT) if is_sale else order

    def _switch(self, venue):
        rng, sign = self._dice.rng, self._dice.sign(venue, 1)
        account_id = rng.randint(0, len(venue.accounts))
        if rng.random() < 0.15:
            return ac.SetRisk(*sign, RiskScope.ACCOUNT, account_id, 0, SETTING)
        if rng.random() < 0.2:
            return ac.AdminMassCancel(*sign, 0, account_id, 0, 0)
        fields = SETTING | rng.choice((0, RiskField.SHORT_LIMIT))
        return ac.SetRisk(
            *sign, RiskScope.ACCOUNT, account_id, fields, short_limit=10**9,
            short_collateral=rng.choice((1, 1, 1, 1, 1, 1, 0, 2)),
        )  # fmt: skip

    def _posting(self, venue):
        rng, sign = self._dice.rng, self._dice.sign(venue, 1)
        account_id = rng.randint(1, len(venue.accounts))
        instrument = rng.choice(venue.instruments)
        position = venue.position(account_id, instrument.instrument_id)
        if position.qty > position.held_qty and rng.random() < 0.5:
            shares = position.held_qty - position.qty
            return ac.DepositShares(*sign, account_id, instrument.instrument_id, shares)
        left = rng.choice((-1, 0, *(instrument.reference() * n for n in (50, 500, 5_000))))
        amount = left - collateral.buying_power(venue, account_id, instrument.currency_id)
        amount = min(amount, 1 << 62)
        return ac.DepositCash(*sign, account_id, amount, currency_id=instrument.currency_id)

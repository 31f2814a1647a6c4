"""The Python client, connected to the OUCH gateway's session. It sends all of alice's requests."""

from fractions import Fraction

from msgspec.structs import replace

from oms.client.amendments import Changes
from oms.client.blocking import Client
from oms.client.links import OrderRequest
from oms.client.prices import PriceUnits
from oms.client.quantities import QuantityUnits
from oms.client.retrying import Retrying
from oms.client.terms import CROSS_OF_TIME, NO_TERMS, Terms
from oms.lab.wire import Latency, Wire
from oms.messages import commands as c
from oms.messages import links
from oms.messages.enums import OrdType, SelfTrade, Side, TimeInForce, Trigger
from oms.messages.trails import percent_of
from oms.messages.words import NS_PER_S
from oms.wire.ouch_messages import PRICE_MARKET
from tests.readers import own_terms
from tests.readers.truth import Disagreement, agree
from tests.scenarios import world
from tests.scenarios.language import Numbering, parse

NAME = "Python client"
SESSION_ID, ACCOUNT_ID = world.session_id("alice"), world.account_id("alice")
PEGS = {
    OrdType.PEG_PRIMARY: "primary", OrdType.PEG_MARKET: "market", OrdType.PEG_MIDPOINT: "midpoint",
}  # fmt: skip
SELF_TRADES = {
    0: "", SelfTrade.CANCEL_NEWEST: "newest", SelfTrade.CANCEL_OLDEST: "oldest",
    SelfTrade.DECREMENT: "decrement",
}  # fmt: skip
READS_MAX = 200


class InMemory:
    """The client's clock and network."""

    def __init__(self, stage):
        self._stage = stage
        self.wire = None

    def monotonic_ns(self):
        return self._stage.monotonic_ns

    def monotonic(self):
        return self._stage.monotonic_ns / NS_PER_S

    def sleep(self, seconds):
        self._stage.wait(round(seconds * NS_PER_S))

    def connect(self, _address, *, has_others):
        del has_others
        self.wire = Wire(self._stage, Latency())
        return self.wire


class ClientReader:
    def __init__(self, stage, truth):
        self._truth = truth
        self._network = InMemory(stage)
        self._client = Client.connect(("memory", 1), "alice", "", outside=self._network)
        self._orders = {}  # by their number in the lines
        self._filled = {}

    def number_of(self, order_id):
        """The number by which lines refer to one of alice's orders."""
        return max(number for number, one in self._orders.items() if one.order_id == order_id)

    def say(self, line):
        """Send a request. One that refers to an order that was never entered is left out."""
        words = line.split()
        if words[1] == "repeats":
            self._repeat(self._orders.get(int(words[2][1:])), int(words[4][1:]))
            return
        keeps_terms = words[-1] == "terms=own"
        command = parse(line.removesuffix("terms=own"), Numbering(), 0)
        if isinstance(command, c.NewOrder):
            self._enter(command)
        elif isinstance(command, c.NewLink):
            self._link(command)
        elif isinstance(command, c.CancelOrder):
            if order := self._orders.get(command.user_ref_num):
                self._client.cancel(order, QuantityUnits(command.order_qty))
        elif order := self._orders.get(command.orig_user_ref_num):
            changes = {} if keeps_terms else _changes(order, _terms(command))
            try:
                self._orders[command.user_ref_num] = self._replace(order, command, changes)
            except ValueError as error:  # The client sends no trailing limit without a stop price.
                if "name both price and stop_price" not in str(error):
                    raise

    def _replace(self, order, command, changes):
        """A line states all attributes, so those that it omits are removed by name."""
        qty, price = QuantityUnits(command.order_qty), _price(command)
        if changes and price is not None:
            return self._client.amend(order, qty=qty, price=price, **changes)
        if changes:
            return self._client.amend(order, qty=qty, **changes)
        return self._client.replace(order, qty, price, terms=order.terms)

    def _enter(self, command):
        one = _request(command)
        self._orders[command.user_ref_num] = self._client.enter(
            one.symbol, one.side, one.qty, one.price, tif=one.tif, terms=one.terms
        )

    def _link(self, command):
        legs = [_request(order) for order in command.orders]
        entry = legs.pop(0) if command.policy & links.HAS_ENTRY else None
        link = self._client.link(
            entry, legs, reduces=bool(command.policy & links.REDUCES),
            protects=bool(command.policy & links.PROTECTS),
        )  # fmt: skip
        for asked, order in zip(command.orders, link.orders, strict=True):
            self._orders[asked.user_ref_num] = order

    def _repeat(self, order, number):
        if order is None:
            return
        price = None if order.price == PRICE_MARKET else order.price
        with own_terms.replacing(NAME, self._truth, order.order_id if order.is_open else 0):
            if number % 2:
                self._orders[number] = self._client.amend(order, qty=order.order_qty)
                return
            self._orders[number] = self._client.replace(
                order, order.order_qty, price, terms=order.terms
            )

    def catch_up(self):
        """Read all messages, and log in again after the end of a day."""
        client = self._client
        for _ in range(READS_MAX):
            if client.is_live and not self._network.wire.has_news:
                if client.session.unacknowledged:
                    client.settle()
                return
            client.pump()
        raise Disagreement(NAME, "it does not log in again", client.session.why_down)

    def check(self):
        truth = self._truth
        shown = {order.order_id: self._fields(order) for order in self._client.open_orders()}
        truth.check_live_orders(NAME, shown, lambda view: view.session_id == SESSION_ID)
        held = [order.order_id for order in self._orders.values() if order.is_open]
        agree(NAME, "the open orders that the program holds", sorted(held), sorted(shown))
        for order in self._orders.values():
            if order.order_id and order.replaced_by is None:
                self._check_fills(order)
        filled = {life: qty for life, (_, qty) in self._filled.items()}
        truth.check_positions(NAME, filled, {ACCOUNT_ID})

    def restart(self):
        """A new client must find the same open orders. Afterwards, the first client reconnects."""
        before = {order.order_id: order for order in self._client.open_orders()}
        self._client._retrying = Retrying(1)  # It would give up after a few takeovers.
        network = InMemory(self._truth.stage)
        with Client.connect(("memory", 1), "alice", "", outside=network) as client:
            name, orders = f"{NAME} after a restart", client.open_orders()
        self._truth.look()
        shown = {order.order_id: self._fields(order) for order in orders}
        for order in orders:
            life, fields = self._truth.lives[order.order_id], shown[order.order_id]
            fields["symbol"] = order.symbol
            agree(name, "the state", order.state, before[order.order_id].state)
            earlier = before[order.order_id]
            terms = order.terms, earlier.terms
            if earlier._has_lost_display and not self._truth.live[order.order_id].display_qty:
                # The venue keeps no display quantity above the total (README.md here, Known gaps).
                whole = order.terms.display_qty and order.order_qty
                terms = order.terms, replace(earlier.terms, display_qty=whole)
            if order.is_from_earlier_day:
                view = self._truth.live[order.order_id]
                terms = [_listed(one, view) for one in terms]
                if terms[1].is_trailing and view.stop_price and view.first_stop:
                    # The list has the stop price to which the order's price belongs, whereas the
                    # response to a replace has the one that the order had reached by then.
                    terms[1] = replace(terms[1], stop_price=PriceUnits(view.first_stop))
            agree(name, "the terms", *terms)
            if order._unpriced_qty and (life.busted or life.prevented):
                # The engine's view counts these quantities as filled (README.md here, Known gaps).
                del fields["cum_qty"], fields["cum_qty_with_busts"]
        self._truth.check_live_orders(name, shown, lambda view: view.session_id == SESSION_ID)

    def _check_fills(self, order):
        """OUCH has no scales, so an order keeps the units in which it was last changed."""
        truth, life = self._truth, self._truth.lives[order.order_id]
        of, state = life.first.instrument_id, (order.cum_qty, order.kept_qty, order.cum_value)
        if order.is_open or self._filled.get(life, (None,))[0] != state:
            self._filled[life] = state, truth.shares(order.kept_qty, of)
            average = truth.price(Fraction(order.avg_price), of)
            truth.check_average(NAME, order.order_id, order.kept_qty, average)

    def _fields(self, order):
        truth, terms = self._truth, order.terms
        of = world.instrument_id(order.symbol.strip())
        fields = {
            "side": order.side.name,
            "leaves_qty": truth.shares(order.leaves_qty, of),
            "cum_qty": truth.shares(order.kept_qty, of),
            "cum_qty_with_busts": truth.shares(order.cum_qty, of),
            "ouch_order_qty": truth.shares(order.order_qty, of),
            "is_hidden": terms.is_hidden,
            "public_id": order.public_id,
            "display_qty": truth.shares(terms.display_qty, of),
            "peg_offset": truth.price(terms.peg_offset, of),
            "trail": truth.price(terms.trail, of),
            "trail_percent": Fraction(terms.trail_percent or 0),
            "trigger": Trigger.IF_TOUCHED if terms.is_if_touched else terms.is_stop_on_best,
            "link_id": order.link.link_id if order.link else 0,
            "link_role": _role(order),
            "is_dormant": order.is_dormant,
            "time_in_force": TimeInForce["GTT" if terms.lives_s else order.time_in_force],
        }
        if order.price == PRICE_MARKET:
            fields["price"] = 0
        else:  # OUCH reports the collar price of a stop order that has no limit.
            fields["worst_price"] = truth.price(order.price, of)
        if not terms.is_trailing:  # A trailing stop's price moves without a message.
            fields["stop_price"] = truth.price(terms.stop_price, of)
        return fields

    def close(self):
        self._client.close()


def _listed(terms, view):
    """Remove what the manual does not promise for an order of an earlier day."""
    if view.ord_type in {OrdType.LIMIT, OrdType.MARKET}:  # It may be a triggered stop order.
        terms = Terms(
            display_qty=terms.display_qty, is_hidden=terms.is_hidden, lives_s=terms.lives_s
        )
    if not view.display_qty:  # It may be an iceberg without a reserve.
        terms = replace(terms, display_qty=0)
    return replace(terms, min_qty=0, is_post_only=False, self_trade="", lives_s=bool(terms.lives_s))


def _role(order):
    if order.link is None:
        return ""
    agree(NAME, "an order's link contains it", order in order.link.orders, True)
    return "ENTRY" if order is order.link.entry else "LEG"


def _request(command):
    is_timed = command.time_in_force == TimeInForce.GTT
    return OrderRequest(
        world.SYMBOLS[command.instrument_id - 1], Side(command.side),
        QuantityUnits(command.order_qty),
        _price(command), terms=_terms(command, PEGS.get(command.ord_type, "")),
        tif="DAY" if is_timed else TimeInForce(command.time_in_force).name,
    )  # fmt: skip


def _price(command):
    return PriceUnits(command.price) if command.price else None


def _terms(command, peg=""):
    is_hidden = command.display == ord("N")
    percent = percent_of(command.trail)
    terms = Terms(
        min_qty=QuantityUnits(command.min_qty), display_qty=QuantityUnits(command.display_qty),
        is_hidden=is_hidden,
        is_post_only=bool(command.post_only), lives_s=command.expire_ns // NS_PER_S,
        stop_price=PriceUnits(command.stop_price), trail_percent=percent,
        trail=PriceUnits(0 if percent else command.trail),
        is_stop_on_best=command.trigger == Trigger.BEST_PRICE,
        is_if_touched=command.trigger == Trigger.IF_TOUCHED,
        peg=peg, peg_offset=PriceUnits(command.peg_offset),
        self_trade=SELF_TRADES[command.self_trade], is_peg_shown=bool(peg) and not is_hidden,
    )  # fmt: skip
    return NO_TERMS if terms == NO_TERMS else terms


def _changes(order, terms):
    named = {name: getattr(terms, name) for name in Changes.__annotations__}
    if order.time_in_force in CROSS_OF_TIME:  # Its replacement cannot have a lifetime.
        del named["lives_s"]
    if order.terms.peg:
        del named["is_hidden"]
    named["self_trade"] = terms.self_trade or "*"
    stops = ("stop_price", "trail", "trail_percent")
    return {name: value for name, value in named.items() if value or name not in stops}

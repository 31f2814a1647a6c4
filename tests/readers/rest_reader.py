"""The REST API: the gateway's own `Venue`, without the HTTP server in front of it.

It reads all accounts, and sends those of carol's requests that end with `by=rest`.
"""

import io
from fractions import Fraction
from types import SimpleNamespace

import msgspec

from oms.gateways.api import markets
from oms.gateways.api.auth.logins import Login
from oms.gateways.api.calls import Call, NoParameters, RequestParts, carry_out
from oms.gateways.api.entry import link_members
from oms.gateways.api.handlers import links
from oms.gateways.api.handlers.bars import statistics
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema import contract
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_decimal, write_time
from oms.gateways.api.venue import Venue
from oms.messages import commands as c
from oms.messages import words
from oms.messages.enums import DayLimit, OrdType, Phase, TimeInForce, Trigger
from oms.messages.links import Membership
from oms.messages.terms import TERMS, Unit
from oms.messages.trails import percent_of
from oms.runtime.process_log import Log
from oms.venue.link.directory import DirectoryIndex
from tests.readers import own_terms
from tests.readers.api_link import MemoryLink
from tests.readers.bot_gateway import DatabaseBehind, lacks_split
from tests.readers.stage import GATEWAY_NAME
from tests.readers.truth import Disagreement, agree
from tests.scenarios import world
from tests.scenarios.language import Numbering, parse

ACCOUNTS = {world.account_id(name): firm.decode() for name, firm in world.FIRMS.items()}
AMOUNTS = (
    "price", "leaves_qty", "cum_qty", "order_qty", "stop_price", "trail", "display_qty",
    "peg_offset", "trail_percent",
)  # fmt: skip
DEPTH = 100
QUERIES = {route.path: route for route in ROUTES if route.method == "GET"}
MONEY = 10**words.MONEY_DIGITS


class Gateway:
    """A gateway that starts now. `tables` is the file of the reporting database."""

    def __init__(self, stage, tables, run):
        self.run = run
        self.log = io.StringIO()
        self.logger = Log(GATEWAY_NAME, self.log)
        self.link = link = MemoryLink(stage)

        async def start():
            directory = DirectoryIndex(stage.engine.directory())
            return Venue(link, directory, link, self.logger, GATEWAY_NAME, tables)

        self.venue = link.gateway = run(start())

    @property
    def asker(self):
        return self.venue.names.asker("carol")


class RestReader:
    name = "REST"

    def __init__(self, gateway, truth):
        self._gateway, self._venue, self._truth = gateway, gateway.venue, truth
        self._seen = {}  # by order ID, the last event of an ended order that was compared
        self._filled = {}
        self._limits_seen = set()

    def reconnect(self, gateway):
        """Continue at a gateway that has just started."""
        self._gateway, self._venue = gateway, gateway.venue

    async def responses(self):
        """The complete responses to the queries about all accounts and instruments, by query."""
        found = {}
        for account in ACCOUNTS.values():
            for path in ("orders", "executions"):
                found[path, account] = await self._get(path, {}, account=account, limit=1_000)
            found["account", account] = await self._get("accounts/{account}", {"account": account})
            channel = await self._venue.accounts.channel(self._gateway.asker, account)
            found["stream position", account] = channel.seq
            orders = found["orders", account]["orders"]
            for link_id in filter(None, dict.fromkeys(one.get("link_id") for one in orders)):
                found["link", link_id] = await self._get("links/{link_id}", {"link_id": link_id})
        for symbol in world.SYMBOLS:
            found["stream position", symbol] = (await self._venue.market(symbol)).seq
            for view in ("", "/book", "/trades", "/bars", "/statistics"):
                path = "instruments/{symbol}" + view
                found[f"instrument{view}", symbol] = await self._get(path, {"symbol": symbol})
        return found

    async def _get(self, path, variables, **query):
        who = Login(self._gateway.asker, b"")
        call = Call(self._venue, None, who, {}, NoParameters(), None, b"", "127.0.0.1")
        await self._venue.recovery.before_query()
        parts = RequestParts(QUERIES[f"/v1/{path}"], variables, query, {})
        try:
            answer = await carry_out(call, parts)
        except Refusal as refusal:
            if refusal.code == "NOT_YET" and "reporting database" in refusal.detail:
                raise DatabaseBehind(self.name, f"{path} is rejected", refusal.detail) from None
            raise
        return msgspec.to_builtins(answer.said)

    def carry_request(self, kind, fields):
        """Return the request as the gateway receives it."""
        return msgspec.json.decode(msgspec.json.encode(fields), type=kind)

    def carry_answer(self, answer):
        """Return the answer as the client receives it."""
        return msgspec.json.decode(msgspec.json.encode(answer), type=type(answer))

    def say(self, line):
        try:
            self._gateway.run(self._send(line))
        except Refusal as refusal:
            if refusal.code in {"INTERNAL", "UNAVAILABLE", "OUTCOME_UNKNOWN"}:
                raise

    async def _send(self, line):
        venue, asker, said = self._venue, self._gateway.asker, line.split()
        if said[1] == "repeats":
            order = await venue.orders.by_name(asker, said[2])
            fields = {name: getattr(order, name) for name in ("order_qty", "price")}
            change = self.carry_request(contract.OrderChange, fields | {"client_order_id": said[4]})
            await self._repeat(order, change)
            return
        named = parse(line, Numbering(), 0)
        if isinstance(named, c.NewLink):
            entry = self.carry_request(contract.LinkEntry, self._link_fields(named))
            link, _ = await links.enter(venue, asker, link_members.of_link(entry))
            found = await links.find(venue, asker, int(link.link_id))
            agree(self.name, "a link that was just entered", self.carry_answer(found), link)
            return
        request, name = named.request, named.client_order_id.decode()
        if isinstance(request, c.NewOrder):
            entry = self.carry_request(contract.OrderEntry, self._entry_fields(request))
            await venue.order_commands.enter(asker, entry, name)
            return
        if named.meant.order_id:
            order = await venue.orders.by_id(asker, named.meant.order_id)
        else:
            order = await venue.orders.by_name(asker, named.meant.client_order_id.decode())
        if isinstance(request, c.CancelOrder):
            await venue.order_commands.cancel(asker, order, contract.ENTER_WITHIN_MS)
            return
        fields = self._amounts(request, world.instrument_id(order.symbol))
        change = self.carry_request(contract.OrderChange, fields | {"client_order_id": name})
        await venue.order_commands.change(asker, order, change)

    async def _repeat(self, order, change):
        truth, number = self._truth, int(order.order_id)
        with own_terms.replacing(self.name, truth, number):
            start = len(truth.events)
            try:
                await self._venue.order_commands.change(self._gateway.asker, order, change)
            except Refusal as refusal:
                is_logged = len(truth.events) > start  # Then `replacing` judges the reason.
                if not is_logged and not truth.has_new_steps(number):
                    what = f"the gateway rejects an order's own terms as {refusal.code}"
                    raise Disagreement(self.name, what, f"order {number}") from None

    def _amounts(self, request, instrument_id):
        view = self._truth.instruments[instrument_id]
        scales = {Unit.PRICE: view.price_scale, Unit.QUANTITY: view.quantity_scale}
        units = {"order_qty": Unit.QUANTITY, "price": Unit.PRICE}
        units |= {term.name: term.unit for term in TERMS if term.unit in scales}
        amounts = {
            name: write_decimal(getattr(request, name), scales[unit])
            for name, unit in units.items()
            if getattr(request, name)
        }
        if percent := percent_of(request.trail):
            del amounts["trail"]
            amounts["trail_percent"] = percent
        return amounts

    def _link_fields(self, link):
        orders = [
            self._entry_fields(order) | {"client_order_id": name.client_order_id.decode()}
            for order, name in zip(link.orders, link.names, strict=True)
        ]
        shape = Membership(bits=link.policy)
        fields = {"entry": orders.pop(0)} if shape.has_entry else {}
        return fields | {"legs": orders, "reduces": shape.reduces, "protects": shape.protects}

    def _entry_fields(self, request):
        fields = self._amounts(request, request.instrument_id) | {
            "symbol": world.SYMBOLS[request.instrument_id - 1],
            "side": words.SIDES[request.side],
            "ord_type": words.ORD_TYPES[request.ord_type],
            "time_in_force": words.TIMES_IN_FORCE[request.time_in_force],
            "is_hidden": request.display == ord("N"),
        }
        for term in TERMS:
            if term.unit is Unit.CODE and getattr(request, term.name):
                fields[term.name] = term.words[getattr(request, term.name)]
        if request.time_in_force == TimeInForce.GTD:
            fields["expire_at"] = write_time(request.expire_ns)
        elif request.time_in_force == TimeInForce.GTT:
            fields["expire_after_ms"] = request.expire_ns // words.NS_PER_MS
        return fields

    def check(self):
        self._gateway.run(self._check())
        if "fault" in self._gateway.log.getvalue():
            raise Disagreement(self.name, "the gateway logs a fault", self._gateway.log.getvalue())

    async def _check(self):
        truth, live = self._truth, {}
        for account_id, account in ACCOUNTS.items():
            states = await self._venue.accounts.states(self._gateway.asker, account)
            rows = [
                state
                for state in states.by_id.values()
                if self._seen.get(state.order_id) != state.event_seq
            ]
            for order in map(
                self.carry_answer, await self._venue.orders.describe_orders(states, rows)
            ):
                number = int(order.order_id)
                if order.ord_status in {"NEW", "PARTIALLY_FILLED"}:
                    live[number] = fields_of(order)
                    self._check_moving_limit(number, live[number])
                else:
                    self._seen[number] = int(order.seq)
                    agree(self.name, "leaves_qty of an ended order", order.leaves_qty, "0")
                self._check_fills(order)
            self._check_account(account_id, await self._venue.accounts.read(account_id, 0))
        truth.check_live_orders(self.name, live)
        truth.check_positions(self.name, self._filled, ACCOUNTS)
        views = [self._venue.instrument(symbol) for symbol in world.SYMBOLS]
        for instrument in await markets.describe_instruments(self._venue, views):
            await self._check_instrument(self.carry_answer(instrument))
            await self._check_bars(instrument.symbol)
            await self._check_statistics(instrument)

    def _check_moving_limit(self, number, fields):
        """The limit of a trailing stop-limit order must belong to the stop price that is shown."""
        truth = self._truth
        view = truth.live.get(number)
        if view is None or view.ord_type != OrdType.TRAILING_STOP_LIMIT:
            return
        price = fields.pop("price")
        state = number, price, view.price, view.stop_price
        if state not in self._limits_seen:
            self._limits_seen.add(state)
            expected = truth.limit_when_triggered(number)
            agree(self.name, "the limit of a trailing stop", price, expected, f"order {number}")

    async def _check_statistics(self, shown):
        if await lacks_split(self._venue, shown.symbol):
            return
        call = SimpleNamespace(venue=self._venue, path={"symbol": shown.symbol})
        found = (await statistics(call)).said
        if found.last_price and shown.last_price:
            agree(self.name, "the last price of statistics", found.last_price, shown.last_price)

    async def _check_bars(self, symbol):
        """The routes of bars and statistics add up these minutes."""
        truth, of = self._truth, world.instrument_id(symbol)
        bars = [*(await self._venue.history.tape(symbol)).bars]
        volume = Fraction(sum(one.qty for one in bars), MONEY)
        days = [day[of] for day in truth.volumes]
        older = {sum(days[first:-2]) for first in range(len(days))}  # A gateway may have these.
        if volume - sum(days[-2:]) not in older:
            raise Disagreement(self.name, "the volume of bars", f"shows {volume} for {days}")
        if bars and truth.is_priced_by_trade(of):
            last_price = truth.price(truth.instruments[of].last_price, of) * MONEY
            agree(self.name, "the last price of bars", bars[-1].close, last_price, symbol)

    def _check_fills(self, order):
        truth, number = self._truth, int(order.order_id)
        life = truth.lives[number]
        self._filled[life] = Fraction(order.cum_qty)
        truth.check_average(self.name, number, self._filled[life], Fraction(order.avg_price or 0))

    def _check_account(self, account_id, answer):
        account, truth = self.carry_answer(answer), self._truth
        view = truth.accounts[account_id]
        agree(self.name, "cash", Fraction(account.balances[0].cash), Fraction(view.cash, MONEY))
        day = view.day_limits
        usage = {
            "LOSS": (Fraction(day.day_loss, MONEY), Fraction(day.max_day_loss, MONEY)),
            "VALUE": (Fraction(day.day_value, MONEY), Fraction(day.max_day_value, MONEY)),
            "FILLS": (day.day_fills, day.max_day_fills),
        }
        shown = {one.name: (Fraction(one.used), Fraction(one.most)) for one in account.day_limits}
        agree(self.name, "daily limits", shown, {name: of for name, of in usage.items() if of[1]})
        trip = DayLimit[account.trip.name] if account.trip else 0
        agree(self.name, "the trip of an account", trip, day.tripped_by)
        for one in account.positions:
            expected = truth.positions[account_id, world.instrument_id(one.symbol)]
            agree(self.name, "a position of an account", Fraction(one.qty), expected, one.symbol)

    async def _check_instrument(self, shown):
        truth, of = self._truth, world.instrument_id(shown.symbol)
        view, book = truth.instruments[of], truth.stage.engine.book(of, DEPTH)
        agree(self.name, "the phase", shown.phase, Phase(view.phase).name, shown.symbol)
        agree(self.name, "is_delisted", shown.is_delisted, view.is_delisted, shown.symbol)
        agree(self.name, "the lot size", Fraction(shown.lot_size), truth.shares(view.lot_size, of))
        prices = {"last_price": view.last_price, "reference_price": view.reference_price}
        if view.phase == Phase.CONTINUOUS:
            prices["bid_price"] = book.bids[0].price if book.bids else 0
            prices["ask_price"] = book.asks[0].price if book.asks else 0
        for name, units in prices.items():
            value = Fraction(getattr(shown, name) or 0)
            agree(self.name, name, value, truth.price(units, of), shown.symbol)
        if view.phase != Phase.CONTINUOUS or not truth.is_day_open:
            return
        public = self.carry_answer(await markets.shown_book(self._venue, shown.symbol, DEPTH))
        for levels, expected in ((public.bids, book.bids), (public.asks, book.asks)):
            agree(
                self.name, "the levels of a book",
                [(Fraction(one.price), Fraction(one.qty)) for one in levels],
                [(truth.price(one.price, of), truth.shares(one.qty, of)) for one in expected],
            )  # fmt: skip


def fields_of(order):
    fields = {name: Fraction(getattr(order, name) or 0) for name in AMOUNTS}
    for name in ("symbol", "side", "ord_type", "ord_status", "is_hidden", "is_dormant"):
        fields[name] = getattr(order, name)
    fields |= {"link_id": int(order.link_id or 0), "link_role": order.link_role or ""}
    fields["time_in_force"] = TimeInForce[order.time_in_force]
    fields["trigger"] = Trigger[order.trigger or "LAST_TRADE"]
    return fields

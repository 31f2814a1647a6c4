"""`Trade` is the user's own numbered session: many orders, each event once, at any gateway."""

import asyncio
from functools import partial
from unittest import mock

import grpc
import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.api.auth.logins import Login
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.turns import Pacing
from oms.gateways.grpc.hooks import StreamOutlet
from oms.gateways.grpc.trade import Trade
from oms.gateways.grpc.trade_login import TradeLogin
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.messages.admin_commands import DepositCash, Grant, OpenSession, SetSession
from oms.messages.commands import Act, Named, Restore
from oms.messages.commands import Login as LoginCommand
from oms.messages.enums import Entitlement, EventKind, Protocol, SelfTrade, SessionOption
from oms.messages.event_records import pick, unpack_terms
from oms.messages.link import ReplaySession
from oms.venue.link.window import LoggedIn
from oms.venue.metrics.sheet import Sheet
from oms.venue.plane.link import Window
from tests.support.prometheus import values
from tests.unit.gateways.grpc.served_grpc import Refused, ServedGrpc, Trading, order, play
from tests.unit.gateways.http.test_http_who import administrator
from tests.unit.gateways.readers import as_owner
from tests.unit.gateways.test_order_changes import split


def enter(name: str, **changes: object) -> pb.TradeRequest:
    return pb.TradeRequest(enter=order(name, **changes))


def named(name: str) -> pb.OrderWanted:
    return pb.OrderWanted(client_order_id=name)


def test_requests_are_answered_by_numbered_events() -> None:
    """Each with the order as it stands behind it; calls see the same orders."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(enter("a"), enter("b", price="99.005"), enter("c"))
        first, wrong, other = [(await trading.until(kind))[-1] for kind in (
            "ACCEPTED", "REJECTED", "ACCEPTED",
        )]  # fmt: skip
        assert (first.order.client_order_id, first.order.ord_status) == ("a", pb.NEW)
        assert (wrong.reason, wrong.order.ord_status) == ("BAD_PRICE", pb.REJECTED)
        assert other.order.client_order_id == "c"
        found = await served.call("GetOrder", named("a"))
        for field in ("fee", "created_at"):
            found.ClearField(field)
        assert first.order == found
        change = pb.ChangeOrderRequest(order=named("a"), change=pb.OrderChange(price="98"))
        await trading.send(pb.TradeRequest(change=change))
        replaced = (await trading.until("REPLACED"))[-1].order
        assert (replaced.price, replaced.order_qty) == ("98", "10")
        await trading.send(enter("d", side="SELL", order_qty="4"))
        fills = await trading.until("EXECUTED")
        fills += await trading.until("EXECUTED")
        bought = next(one for one in fills if one.order.client_order_id == "c")
        assert (bought.last_qty, bought.order.cum_qty, bought.order.leaves_qty) == ("4", "4", "6")
        await trading.send(pb.TradeRequest(cancel=named("a")), pb.TradeRequest(cancel=named("a")))
        gone, late = (await trading.until("CANCELED"))[-1], (await trading.until("CANCEL_REJECTED"))
        assert gone.order.ord_status == late[-1].order.ord_status == pb.CANCELED
        assert not late[-1].order.HasField("ended_at")
        assert (await served.call("GetOrder", named("a"))).ended_at == gone.order.updated_at
        trading.stream.cancel()

    play(scenario)


@pytest.mark.parametrize("is_forgotten", [False, True])
def test_an_order_of_an_earlier_day_is_changed(*, is_forgotten: bool) -> None:
    """Also where no node tells of its entry: what the change does not name stays as it is."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(enter("a", time_in_force=pb.GTC, self_trade=pb.CANCEL_BOTH))
        await trading.until("ACCEPTED")
        for _ in range(2):
            served.new_day()
            served.venue.clock.now_ns += 6_000_000_000
        if is_forgotten:
            served.venue.forget_past()
        trading = served.trade()
        for price in ("98", "97"):
            change = pb.ChangeOrderRequest(order=named("a"), change=pb.OrderChange(price=price))
            await trading.send(pb.TradeRequest(change=change))
            assert (await trading.until("REPLACED"))[-1].order.price == price
        events = served.venue.events
        at = events[::EVENT_BYTES].rindex(EventKind.ORDER_REPLACED) * EVENT_BYTES
        assert unpack_terms(events, at - EVENT_BYTES).self_trade == SelfTrade.CANCEL_BOTH
        trading.stream.cancel()

    play(scenario)


def test_a_request_that_contradicts_itself_has_no_number() -> None:
    """It is refused by name, and the stream goes on."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(
            enter("a", price=None), pb.TradeRequest(), enter("", client_order_id=None),
            pb.TradeRequest(cancel=pb.OrderWanted(order_id="1")),
            pb.TradeRequest(change=pb.ChangeOrderRequest(order=named("no"))), enter("b"),
        )  # fmt: skip
        assert (await trading.until("ACCEPTED"))[-1].order.client_order_id == "b"
        said = [(one.client_order_id, one.code) for one in trading.refused]
        assert said == [("a", "MALFORMED"), *[("", "MALFORMED")] * 3, ("no", "UNKNOWN_ID")]
        trading.stream.cancel()

    play(scenario)


def test_a_second_login_takes_the_session_over_and_misses_nothing() -> None:
    """What the first one sent again enters nothing: its answer is how the order stands."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        first = served.trade(*(enter(f"o-{number}") for number in range(5)))
        before = await first.until("ACCEPTED")
        second = served.trade(enter("o-4"), after=0)
        events = await second.until("ORDER_STATUS")
        assert [one.event for one in events] == ["ACCEPTED"] * 5 + ["ORDER_STATUS"]
        assert events[0] == before[0]
        assert events[-1].order.order_id == events[-2].order.order_id
        assert await first.ended() == "ABORTED: taken over by another login"
        second.stream.cancel()

    play(scenario)


def test_who_has_said_all_is_told_all() -> None:
    """The client ends its side; the call ends well behind the last answer."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(*(enter(f"o-{number}") for number in range(50)))
        await trading.send()
        await trading.stream.done_writing()
        names = []
        async for message in trading.stream:
            names += [event.order.client_order_id for event in message.events]
        assert names == [f"o-{number}" for number in range(50)]
        assert await trading.stream.code() == grpc.StatusCode.OK

    play(scenario)


@pytest.mark.parametrize(
    ("has_login", "has_date", "expected", "text"),
    [
        (False, False, "INVALID_ARGUMENT", "the first request must be `login`"),
        (True, False, "INVALID_ARGUMENT", "needs the `trading_date`"),
        (True, True, "NOT_FOUND", "beyond the session's last seq"),
    ],
)
def test_what_a_stream_cannot_begin_with(has_login, has_date, expected, text) -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        date = str(served.venue.engine.directory().trading_date) if has_date else None
        login = pb.TradeRequest(login=pb.TradeLogin(after="9", trading_date=date))
        stream = served.stub.Trade(metadata=tuple(served.metadata.items()))
        await stream.write(login if has_login else enter("a"))
        assert (await stream.code()).name == expected
        assert text in await stream.details()

    play(scenario)


def test_orders_go_with_the_stream_if_the_session_is_set_up_so() -> None:
    """Also those that the user has entered by single calls: they are of the same session."""

    async def scenario(served: ServedGrpc) -> None:
        venue = served.venue
        session = next(
            one for one in venue.engine.directory().sessions if one.protocol == Protocol.HTTP
        )
        options = SessionOption.CANCEL_ON_DISCONNECT
        signature = next(administrator(served))
        venue.apply([SetSession(*signature, session.session_id, 1, int(options))])
        await served.log_in()
        trading = served.trade(enter("a"))
        await trading.until("ACCEPTED")
        await served.call("EnterOrder", order("b"))
        trading.stream.cancel()
        wanted = pb.OrdersWanted(account="A1", open=True)
        async with asyncio.timeout(10):
            while (await served.call("ListOrders", wanted)).orders:
                pass

    play(scenario)


@pytest.mark.parametrize(("away_s", "open_count"), [(10, 1), (16, 0)])
def test_a_new_day_cancels_only_if_the_client_stays_away(away_s: int, open_count: int) -> None:
    async def scenario(served: ServedGrpc) -> None:
        venue = served.venue
        sessions = venue.engine.directory().sessions
        session_id = next(one.session_id for one in sessions if one.protocol == Protocol.HTTP)
        options = int(SessionOption.CANCEL_ON_DISCONNECT)
        venue.apply([SetSession(*next(administrator(served)), session_id, 1, options)])
        await served.log_in()
        trading = served.trade(enter("a", time_in_force=pb.GTC))
        await trading.until("ACCEPTED")
        served.new_day()
        await trading.ended()
        venue.step()
        assert not venue.engine.directory().sessions[session_id - 1].is_logged_in
        venue.clock.now_ns += away_s * 1_000_000_000
        for _ in range(2):
            venue.apply([])
        assert len(venue.engine.session_orders(session_id)) == open_count

    play(scenario)


def test_nothing_is_lost_while_the_leader_takes_nothing() -> None:
    """Requests wait in the client's stream, and go on when it does."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(enter("a"))
        await trading.until("ACCEPTED")
        served.venue.is_full = True
        await trading.send(enter("b"), enter("c"))
        while not served.venue.link.is_blocked:  # noqa: ASYNC110 - nobody tells
            await asyncio.sleep(0.001)
        await trading.send(enter("d"))
        served.venue.is_full = False
        names = [(await trading.until("ACCEPTED"))[-1].order.client_order_id for _ in range(3)]
        assert names == ["b", "c", "d"]
        trading.stream.cancel()

    play(scenario)


ACCEPTED = int(EventKind.ORDER_ACCEPTED)
SMALL_WINDOW = (("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", 1_024))


@pytest.mark.parametrize("kind", ["trade", "watch"])
def test_who_does_not_read_is_ended(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nothing of it stays, and others are served."""
    monkeypatch.setattr("oms.gateways.api.streams.outbox.SEND_BUFFER_BYTES_MAX", 20_000)
    orders = [enter(f"o-{number}") for number in range(500)]

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        async with grpc.aio.insecure_channel(served.address, SMALL_WINDOW) as channel:
            deaf = QuorateStub(channel)
            metadata = tuple(served.metadata.items())
            if kind == "trade":
                login = pb.TradeRequest(login=pb.TradeLogin())
                stream = deaf.Trade(iter([login, *orders]), metadata=metadata)
                calls = served.server._trades._calls
            else:
                wanted = pb.Subscribe(channel="orders", account="A1", after="0")
                stream = deaf.Watch(iter([wanted]), metadata=metadata)
                calls = served.server._service.streams._streams
            async with asyncio.timeout(20):
                while not calls:  # noqa: ASYNC110 - nobody tells
                    await asyncio.sleep(0.001)
                [call] = calls
                if kind == "watch":
                    await served.trade(*orders).send()
                while call in calls:  # noqa: ASYNC110 - nobody tells
                    await asyncio.sleep(0.001)
            assert not stream.done()
            assert (await served.call("ListAccounts", pb.AccountsWanted())).accounts

    play(scenario)


def test_what_happens_right_behind_a_login_is_not_missed() -> None:
    """The log may have both in one entry: the event comes before anybody could ask for it."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        await served.call("EnterOrder", order("a"))
        events = served.venue.events
        at = max(at for at in range(0, len(events), EVENT_BYTES) if events[at] == ACCEPTED)
        (number,) = pick("out_seq").unpack_from(events, at)
        trades, asker = served.server._trades, served.server._service.venue.names.asker("U1")
        outlet = StreamOutlet(context=None)
        who, link = Login(asker, b""), served.venue.link
        trade = Trade(trades._shared, Pacing(), who, link, TradeLogin(), outlet)
        with mock.patch.object(link, "login"):
            logging_in = asyncio.ensure_future(trade.log_in())
            await asyncio.sleep(0)
        login = LoggedIn(99, number - 1, 0, served.venue.link.events.trading_date, 0)
        trade.logged_in(Window(asker.session_id, 99, 1, trade, 0), login)
        trade.deliver(events, at, number)
        assert (await logging_in).seq == str(number - 1)
        assert [pb.OrderEvent.FromString(one).seq for one in trade._urgent] == [str(number)]

    play(scenario)


def test_the_answers_to_acts_take_numbers_and_leave_the_stream_working() -> None:
    async def scenario(served: ServedGrpc) -> None:
        venue, never = served.venue, 1 << 62
        sessions = venue.engine.directory().sessions
        asker = next(one for one in sessions if (one.user_id, one.protocol) == (2, Protocol.HTTP))
        gateway = len(sessions) + 1
        as_owner(
            venue,
            (Grant, 2, 0, Entitlement.ADMIN),
            (OpenSession, gateway, 1, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS),
        )
        await served.log_in()
        trading = served.trade(enter("a"))
        await trading.until("ACCEPTED")
        deposits = tuple(DepositCash(0, 0, 0, 0, account_id, 1) for account_id in (1, 1, 99))
        act = Act(gateway, 1, 1, never, deposits, asker.session_id, 0, 0, never)
        venue.apply([LoginCommand(gateway, 1, 1), act])
        await trading.send(enter("b"))
        assert [one.event for one in await trading.until("ACCEPTED")] == [
            "ADMIN_APPLIED", "ADMIN_APPLIED", "ADMIN_REJECTED", "ACCEPTED",
        ]  # fmt: skip
        trading.stream.cancel()

    play(scenario)


def test_a_trail_can_be_in_percent() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trailing = enter("a", ord_type=pb.TRAILING_STOP, price=None, trail_percent="1.5")
        trading = served.trade(trailing, enter("b"))
        first = (await trading.until("ACCEPTED"))[-1].order
        found = first.trail_percent, first.trail, [one.code for one in trading.refused]
        assert found == ("1.5", "", [])
        trading.stream.cancel()

    play(scenario)


def test_a_new_day_ends_the_stream_and_numbers_start_again():
    async def scenario(served):
        await served.log_in()
        trading = served.trade(enter("a"))
        await trading.until("ACCEPTED")
        served.new_day()
        assert (await trading.ended()).startswith("ABORTED: a new trading day has begun")
        trading = served.trade(enter("b"), after=0)
        events = await trading.until("ACCEPTED")
        assert (events[0].seq, events[-1].order.client_order_id) == ("1", "b")
        trading.stream.cancel()

    play(scenario)


def test_a_client_that_only_catches_up_receives_the_whole_replay():
    async def scenario(served):
        await served.log_in()
        names = [f"order-{number}" for number in range(5)]
        for name in names:
            await served.call("EnterOrder", order(name))
        login = pb.TradeRequest(login=pb.TradeLogin(after="0"))
        replay = served.venue.link.replay_session
        # The replay takes longer than the client's CloseSend.
        later = partial(asyncio.get_running_loop().call_later, 0.1)
        served.venue.link.replay_session = lambda *args, **more: later(
            partial(replay, *args, **more)
        )
        stream = served.stub.Trade([login], metadata=tuple(served.metadata.items()))
        events = [event async for message in stream for event in message.events]
        assert [
            event.order.client_order_id for event in events if event.event == "ACCEPTED"
        ] == names

    play(scenario)


def test_orders_of_streams_and_calls_are_counted_on_the_general_path() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        await served.call("EnterOrder", order("a"))
        trading = served.trade(enter("b", post_only="CANCEL"), pb.TradeRequest(cancel=named("b")))
        await trading.until("CANCELED")
        sheet = Sheet()
        served.server.describe(sheet)
        found = values(sheet.text())
        assert found['quorate_gateway_orders_total{path="general"}'] == 2
        assert found['quorate_gateway_order_changes_total{path="general"}'] == 1

    play(scenario)


def test_a_change_that_a_split_overtakes_keeps_the_new_quantity_and_can_be_repeated():
    async def scenario(served):
        await served.log_in()
        trading = served.trade(enter("a"))
        await trading.until("ACCEPTED")
        apply = served.venue.apply

        def overtake(commands, **options):
            if any(isinstance(one, Named) for one in commands):
                served.venue.apply = apply
                split(served.venue, 2, 1)
            return apply(commands, **options)

        served.venue.apply = overtake
        change = pb.OrderChange(price="44", client_order_id="b")
        request = pb.TradeRequest(change=pb.ChangeOrderRequest(order=named("a"), change=change))
        for kind in ("REPLACED", "ORDER_STATUS"):
            await trading.send(request)
            changed = (await trading.until(kind))[-1].order
            assert (changed.price, changed.order_qty) == ("44", "20")
        trading.stream.cancel()

    play(scenario)


@pytest.mark.parametrize(("long_from", "node_id"), [(1, "n2"), (100, "n1")])
def test_a_follower_serves_only_a_long_replay(monkeypatch, long_from, node_id):
    monkeypatch.setattr("oms.gateways.session_stream.LONG_REPLAY_MIN", long_from)

    async def scenario(served):
        await served.log_in()
        await served.call("EnterOrder", order("a"))
        login = pb.TradeRequest(login=pb.TradeLogin(after="0"))
        stream = served.stub.Trade([login], metadata=tuple(served.metadata.items()))
        assert "ACCEPTED" in [one.event async for message in stream for one in message.events]
        requests = served.venue.requests
        assert {node for node, one in requests if isinstance(one, ReplaySession)} == {node_id}

    play(scenario)


@pytest.mark.parametrize(
    ("name", "value", "why"),
    [
        ("api.streams.outbox.SEND_BUFFER_BYTES_MAX", 0, End.TOO_SLOW),
        ("grpc.session_call.event_of", None, End.FAULT),
    ],
)
def test_no_event_follows_one_that_was_not_queued(name, value, why):
    """The client would resume after the later event, and never receive the earlier one."""

    async def scenario():
        link, outlet = mock.Mock(), mock.AsyncMock()
        trade = Trade(mock.Mock(), Pacing(), mock.Mock(), link, TradeLogin(), outlet)
        trade.logged_in(mock.Mock(), LoggedIn(1, 0, 0, link.events.trading_date, 0))
        writing = asyncio.ensure_future(trade.write(outlet))
        trade.deliver(b"first", 0, 1)
        await asyncio.sleep(0)
        with mock.patch(f"oms.gateways.{name}", value):
            trade.deliver(b"second", 0, 2)
        trade.deliver(b"third", 0, 3)
        await writing
        (written,) = outlet.write.call_args_list
        assert written.args[0].endswith(b"first")
        assert trade.why is why

    with mock.patch("oms.gateways.grpc.session_call.event_of", lambda data, *_: data):
        asyncio.run(scenario())


def test_the_repeat_of_a_rejected_request_returns_its_own_id_and_reason() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        trading = served.trade(enter("a", is_hidden=True, post_only="CANCEL"))
        entered = (await trading.until("ACCEPTED"))[-1].order
        large = pb.OrderChange(client_order_id="b", order_qty="900000000")
        change = pb.TradeRequest(change=pb.ChangeOrderRequest(order=named("a"), change=large))
        for name, request in (("b", change), ("c", enter("c", order_qty="900000000"))):
            await trading.send(request, request)
            first, again = await trading.until("ORDER_STATUS")
            assert first.reason == again.reason == "QUANTITY_ABOVE_MAX"
            assert (again.order.client_order_id, again.order.ord_status) == (name, pb.REJECTED)
        change.change.change.CopyFrom(pb.OrderChange(client_order_id="d", price="98"))
        await trading.send(change, pb.TradeRequest(cancel=named("a")))
        replaced, canceled = await trading.until("CANCELED")
        assert (replaced.order.is_hidden, replaced.order.post_only) == (True, entered.post_only)
        assert (canceled.order.client_order_id, canceled.order.price) == ("d", "98")
        with pytest.raises(Refused) as rejected:
            await served.call("GetOrder", named("b"))
        assert rejected.value.reason == "QUANTITY_ABOVE_MAX"
        trading.stream.cancel()

    play(scenario)


def test_a_call_does_not_resume_at_a_number_from_before_a_restore() -> None:
    async def scenario(served: ServedGrpc) -> None:
        served.venue.apply([Restore(42, 10**14, 0)])
        await served.log_in()
        trading = served.trade(enter("a"), enter("b"))
        first, second = [(await trading.until("ACCEPTED"))[-1] for _ in range(2)]
        assert (first.seq, second.seq) == ("420000000000001", "420000000000002")
        date = str(served.venue.engine.directory().trading_date)
        for after in (first.seq, "1"):
            login = pb.TradeRequest(login=pb.TradeLogin(after=after, trading_date=date))
            resumed = Trading(served.trade().stream, [login])
            if after == first.seq:
                assert await resumed.until("ACCEPTED") == [second]
        await resumed.send()
        assert "NOT_FOUND: seq 1 is from before a restore" in await resumed.ended()

    play(scenario)

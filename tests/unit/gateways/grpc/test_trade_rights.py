"""`Trade` shows a user only what the user may see, and acts with the user's current permissions."""

from unittest import mock

import grpc
import pytest

from oms.gateways.grpc import previous_day
from oms.grpc import quorate_pb2 as pb
from oms.messages.commands import OrderStatusQuery
from oms.messages.enums import Entitlement, Policy
from oms.messages.link import Records, ReplaySession
from tests.unit.gateways import credentials as c
from tests.unit.gateways.grpc.served_grpc import Refused, order, play

A1, A2 = 1, 2
SECRET = order("secret", price="43.21", order_qty="777", is_hidden=True, note="private")


def shows_the_secret(messages):
    sent = b"".join(one.SerializeToString() for one in messages)
    return any(text in sent for text in (b"secret", b"43.21", b"private"))


async def share_the_account(served, rights):
    """U1 has a hidden order. U2 gets rights on its account, which the gateway has not loaded."""
    await served.log_in()
    trading = served.trade(pb.TradeRequest(enter=SECRET))
    *_, accepted = await trading.until("ACCEPTED")
    c.grant(served.venue, c.U2, A1, rights)
    await served.log_in("U2", "P2")
    return accepted.order.order_id


async def list_in_the_users_session(server):
    """A gateway loads an account in this way before rule version 15."""
    venue = server._service.venue
    query = OrderStatusQuery(0, 0, 0, 0, int(Policy.WHOLE_ACCOUNT), A1)
    await venue.requests.submit(venue.names.asker("U2"), query, within_ms=5_000)


async def replayed(served, **login):
    """Return all messages of a call that only logs in."""
    request = pb.TradeRequest(login=pb.TradeLogin(after="0", **login))
    call = served.stub.Trade([request], metadata=tuple(served.metadata.items()))
    messages = []
    try:
        async for message in call:
            messages.append(message)  # noqa: PERF401 - The call can end with an error.
    except grpc.aio.AioRpcError:
        assert (await call.details()).startswith("a new trading day")
    return messages


def keep_the_day(served, monkeypatch):
    """The nodes of this venue keep no previous day, so the gateway gets a copy of U2's session."""
    sessions = served.venue.engine.directory().sessions
    session = next(one for one in sessions if one.user_id == c.U2 and one.is_logged_in)
    data = served.venue._stream(ReplaySession(session.session_id, 1))
    day = Records(data, 0, 0, is_end=True, last_out_seq=session.out_seq)
    monkeypatch.setattr(previous_day, "_fetch", mock.AsyncMock(return_value=day))


def events_of(messages):
    events = [event for message in messages for event in message.events]
    assert [int(one.seq) for one in events] == list(range(1, len(events) + 1))
    return events


@pytest.mark.parametrize("when", ["live", "replayed", "previous day"])
@pytest.mark.parametrize(
    ("rights", "may_read"),
    [
        (Entitlement.ENTER, False),
        (Entitlement.ENTER | Entitlement.READ, True),
        (Entitlement.ENTER | Entitlement.CANCEL, True),
    ],
)
def test_another_users_orders_appear_only_for_a_reader(monkeypatch, rights, may_read, when):
    async def scenario(served):
        await share_the_account(served, rights)
        live = served.trade()
        await live.send()
        date = (await live.stream.read()).logged_in.trading_date
        await list_in_the_users_session(served.server)
        await served.call("EnterOrder", order("own"))
        if when == "live":
            live.seq = 0
            messages = [pb.TradeMessage(events=await live.until("ACCEPTED"))]
        elif when == "replayed":
            messages = await replayed(served)
        else:
            keep_the_day(served, monkeypatch)
            served.new_day()
            await live.ended()
            messages = await replayed(served, trading_date=date)
        assert "own" in [one.order.client_order_id for one in events_of(messages)]
        assert shows_the_secret(messages) == may_read

    play(scenario)


def test_loading_an_account_writes_nothing_into_the_users_session():
    async def scenario(served):
        await share_the_account(served, Entitlement.ENTER | Entitlement.READ)
        await served.call("EnterOrder", order("own"))
        assert [one.event for one in events_of(await replayed(served))] == ["ACCEPTED"]

    play(scenario)


def test_a_user_who_may_only_cancel_does_not_see_the_canceled_order():
    async def scenario(served):
        order_id = await share_the_account(served, Entitlement.CANCEL)
        canceled = await served.call("CancelOrder", pb.OrderWanted(order_id=order_id))
        assert canceled.ord_status == pb.CANCELED
        with pytest.raises(Refused):
            await served.call("CancelOrder", pb.OrderWanted(order_id=order_id))
        messages = await replayed(served)
        assert events_of(messages)
        assert not shows_the_secret(messages)

    play(scenario)


def test_a_replay_follows_the_rights_of_its_own_time():
    async def scenario(served):
        await share_the_account(served, Entitlement.ENTER | Entitlement.READ)
        await list_in_the_users_session(served.server)
        assert shows_the_secret(await replayed(served))
        c.grant(served.venue, c.U2, A1, Entitlement.ENTER)
        assert not shows_the_secret(await replayed(served))

    play(scenario)


def test_a_repeat_on_the_stream_shows_the_own_order_without_the_right_to_read():
    async def scenario(served):
        await share_the_account(served, Entitlement.ENTER)
        request = pb.TradeRequest(enter=order("own"))
        *_, repeat = await served.trade(request, request).until("ORDER_STATUS")
        assert (repeat.order.client_order_id, repeat.order.price) == ("own", "99")

    play(scenario)


def test_an_open_call_uses_the_account_to_which_its_user_was_moved():
    async def scenario(served):
        await served.log_in("U2", "P2")
        trading = served.trade(pb.TradeRequest(enter=order("before", account="A2")))
        await trading.until("ACCEPTED")
        c.grant(served.venue, c.U2, A1, Entitlement.ENTER | Entitlement.CANCEL)
        c.take_account(served.venue, c.U2, A2)
        await trading.send(pb.TradeRequest(enter=order("after", account=None)))
        *_, accepted = await trading.until("ACCEPTED")
        assert accepted.order.account == "A1"
        change = pb.ChangeOrderRequest(
            order=pb.OrderWanted(client_order_id="after"), change=pb.OrderChange(price="98.00")
        )
        await trading.send(pb.TradeRequest(change=change))
        *_, replaced = await trading.until("REPLACED")
        assert replaced.order.price == "98"

    play(scenario)

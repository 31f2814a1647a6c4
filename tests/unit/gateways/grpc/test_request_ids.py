"""A client can identify its requests: by the metadata `idempotency-key`, and in a rejection."""

from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways.grpc.served_grpc import order, play


def test_equal_calls_with_one_idempotency_key_place_one_order():
    async def scenario(served):
        await served.log_in()
        entry = order("", client_order_id=None)
        first = await served.call("EnterOrder", entry, idempotency_key="key-1")
        assert await served.call("EnterOrder", entry, idempotency_key="key-1") == first
        assert served.trailer["idempotent-replayed"] == "true"
        await served.call("EnterOrder", entry, idempotency_key="key-2")
        listed = await served.call("ListOrders", pb.OrdersWanted(account="A1"))
        assert [one.client_order_id for one in listed.orders] == ["key-1", "key-2"]

    play(scenario)


def test_a_rejected_change_has_its_own_id_or_else_its_orders():
    def change(**fields):
        target = pb.OrderWanted(client_order_id="old")
        request = pb.ChangeOrderRequest(order=target, change=pb.OrderChange(price="x", **fields))
        return pb.TradeRequest(change=request)

    async def scenario(served):
        await served.log_in()
        last = pb.TradeRequest(enter=order("last"))
        trading = served.trade(change(client_order_id="new"), change(), last)
        await trading.until("ACCEPTED")
        assert [one.client_order_id for one in trading.refused] == ["new", "old"]
        trading.stream.cancel()

    play(scenario)

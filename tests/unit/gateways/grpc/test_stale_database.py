"""A gRPC client also learns that the reporting database is behind."""

from oms.gateways.api.stored import past_days
from oms.grpc import quorate_pb2 as pb
from oms.venue.history.store import FILE
from tests.unit.gateways.grpc.served_grpc import order, play
from tests.unit.gateways.grpc.test_calls import refusal
from tests.unit.gateways.traded_market import write_database


def test_an_order_that_has_ended_since_the_database_stopped(tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)

    async def scenario(served):
        await served.log_in()
        date = served.venue.engine.directory().trading_date
        closed = pb.OrdersWanted(account="A1", trading_date=str(date), open=False)
        entered = await served.call("EnterOrder", order("a", time_in_force=pb.GTC))
        by_id = pb.OrderWanted(order_id=entered.order_id)
        served.new_day()
        write_database(served.venue)
        await served.call("CancelOrder", by_id)
        for _ in range(2):
            served.new_day()
        assert (await served.call("ListOrders", closed)).may_be_incomplete
        assert (await refusal(served.call("GetOrder", by_id))).reason == "NOT_YET"
        write_database(served.venue)
        assert not (await served.call("ListOrders", closed)).may_be_incomplete
        assert (await served.call("GetOrder", by_id)).ord_status == pb.CANCELED

    play(scenario, tables=tmp_path / FILE)

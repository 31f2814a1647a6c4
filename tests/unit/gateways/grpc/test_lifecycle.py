"""The same orders by gRPC and by OUCH lead to the same trades, balances and refusals."""

from oms.grpc import quorate_pb2 as pb
from oms.messages.enums import EventKind, Side
from oms.wire.fix_values import write_decimal
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.grpc.served_grpc import Refused, ServedGrpc, play
from tests.unit.gateways.lines import OUCH
from tests.unit.gateways.test_one_lifecycle import (
    OuchDesk,
    Result,
    Step,
    events_of,
    result_of,
    steps,
)


async def send(served: ServedGrpc, step: Step) -> None:
    """One call. Raises: Refused."""
    wanted = pb.OrderWanted(client_order_id=str(step.meant))
    name, price = str(step.number), write_decimal(step.price, 4).decode()
    if step.what == "cancel":
        await served.call("CancelOrder", wanted)
    elif step.what == "replace":
        change = pb.OrderChange(
            client_order_id=name, price=price, order_qty=str(step.qty), time_in_force="DAY"
        )
        await served.call("ChangeOrder", pb.ChangeOrderRequest(order=wanted, change=change))
    else:
        entry = pb.OrderEntry(
            client_order_id=name, price=price, order_qty=str(step.qty), account=f"A{step.user + 1}",
            symbol=step.symbol.decode(), side=Side(step.side).name,
            time_in_force="IOC" if step.is_ioc else "DAY",
        )  # fmt: skip
        await served.call("EnterOrder", entry)


def test_grpc_and_ouch_lead_to_the_same() -> None:
    """Whoever carries an order, it is the engine that decides."""
    seed = f"lifecycle:{seed_of_this_run()}"
    print(f"seed {seed}")
    script = steps(seed)
    results: list[Result] = []

    async def scenario(served: ServedGrpc) -> None:
        logins = []
        for user in ("U1", "U2"):
            await served.log_in(user, user.replace("U", "P"))
            logins.append(served.metadata)
        refusals = []
        for step in script:
            served.metadata = logins[step.user]
            try:
                await send(served, step)
            except Refused as refused:
                if step.what == "enter":
                    refusals.append((step.number, refused.reason))
        venue = served.venue
        trades = [
            (event.account_id, event.instrument_id, event.side, event.qty, event.price)
            for event in events_of(venue.events)
            if event.kind == EventKind.ORDER_EXECUTED
        ]
        accounts = [venue.engine.account(account_id) for account_id in (1, 2)]
        results.append(Result(trades, refusals, accounts, venue.engine.totals()))

    play(scenario)
    by_ouch = result_of(OUCH, OuchDesk(), script)
    assert results[0].trades
    assert results[0] == by_ouch

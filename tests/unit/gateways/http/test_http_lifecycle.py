"""The same orders by HTTP and by OUCH lead to the same trades, balances and refusals."""

from oms.messages.enums import EventKind, Side
from oms.wire.fix_values import write_decimal
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.lines import OUCH
from tests.unit.gateways.served_api import ServedApi, play
from tests.unit.gateways.test_one_lifecycle import (
    OuchDesk,
    Result,
    Step,
    events_of,
    result_of,
    steps,
)


async def send(api: ServedApi, step: Step) -> str:
    """One request; the code of its refusal, if it is a new order's."""
    path = f"/v1/orders/by-client-order-id?client_order_id={step.meant}"
    price = write_decimal(step.price, 4).decode()
    if step.what == "cancel":
        await api.call("DELETE", path)
        return ""
    terms = {"client_order_id": str(step.number), "price": price, "order_qty": str(step.qty)}
    if step.what == "replace":
        await api.call("PATCH", path, terms | {"time_in_force": "DAY"})
        return ""
    order = terms | {
        "account": f"A{step.user + 1}", "symbol": step.symbol.decode(),
        "side": Side(step.side).name, "time_in_force": "IOC" if step.is_ioc else "DAY",
    }  # fmt: skip
    return str((await api.call("POST", "/v1/orders", order)).body.get("code", ""))


def test_http_and_ouch_lead_to_the_same() -> None:
    """Whoever carries an order, it is the engine that decides."""
    seed = f"lifecycle:{seed_of_this_run()}"
    print(f"seed {seed}")
    script = steps(seed)
    results: list[Result] = []

    async def scenario(api: ServedApi) -> None:
        tokens = []
        for user in ("U1", "U2"):
            await api.log_in(user, user.replace("U", "P"))
            tokens.append(api.token)
        refusals = []
        for step in script:
            api.token = tokens[step.user]
            code = await send(api, step)
            if code:
                refusals.append((step.number, code))
        venue = api.venue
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
    assert results[0].trades == by_ouch.trades
    assert results[0] == by_ouch

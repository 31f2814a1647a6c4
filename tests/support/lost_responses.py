"""Loses the response to one request of the console, and compares the screen with the venue.

Each function in KINDS prepares a request that the venue will accept or reject. A rejection comes
from the log, unless the name says that the gateway makes it.
"""

from collections.abc import Callable
from typing import NamedTuple

from tests.support.console import USER, Console

CHANGE = "#mine tbody tr button:first-child:not([aria-disabled])"
CANCEL = "#mine tbody tr button:last-child:not([aria-disabled])"
CLUSTER_TIME = "return import('/web/state.js').then(({state}) => state.cluster?.time ?? '')"
STORED = "return JSON.stringify([{...sessionStorage}, {...localStorage}])"
# The next request is lost. While `isCut` is set, so is every later request.
CUT = """
    const real = (window.realFetch ??= window.fetch);
    window.isCut = true;
    window.isLost = false;
    window.fetch = async (path, options) => {
        const isRequest = path.includes("deadline=") && options.method !== "GET";
        if (!window.isCut || !(isRequest || window.isLost)) return real(path, options);
        if (!window.isLost && %s) await real(path, options);
        window.isLost = true;
        throw new TypeError("Failed to fetch");
    };
"""
SUBMIT = """
    perform.onsubmit(new Event("submit"));
    setTimeout(() => document.querySelector("#confirm").close("yes")); // It opens after an await.
"""
TOO_LARGE = "Rejected. The quantity exceeds the account's limit: quantity 1,000,001"
TYPED_PASSWORD = "Tulip-4711"


class Prepared(NamedTuple):
    """`read` returns `applied` if the request has taken effect once, and otherwise is unchanged."""

    send: Callable[[], object]
    read: Callable[[], object]
    applied: object
    accepted: str
    rejected: str


def catch_up(console: Console) -> None:
    """The next request's deadline must follow the time that has been skipped."""
    now = console.get("/v1/clock")["time"]
    console.page.wait(lambda: console.page.run(CLUSTER_TIME) >= now)


def _order(console: Console, price: str, qty: str, rejected: str) -> Prepared:
    console.fill(price=price, order_qty=qty)
    return Prepared(
        lambda: console.press("#send"), lambda: len(console.open_orders()), 1,
        "Buy order is in the book at 98.00", rejected,
    )  # fmt: skip


def order(console: Console, *, is_rejected: bool) -> Prepared:
    return _order(console, "98", "1000001" if is_rejected else "10", TOO_LARGE)


def order_at_gateway(console: Console, *, is_rejected: bool) -> Prepared:
    """The ticket checks the tick itself, so the test takes its place."""
    body = {"account": "A1", "symbol": "OAK", "side": "BUY", "order_qty": "1"}
    body |= {"price": "98.005" if is_rejected else "98", "client_order_id": "page-1"}
    script = f"import('/web/requests.js').then(({{sendOrder}}) => sendOrder('Buy', {body}))"
    prepared = _order(console, "98", "1", "Rejected. Price 98.005")
    return prepared._replace(send=lambda: console.page.run(script))


def _change(console: Console, name: str, rejected: str, *, is_rejected: bool) -> Prepared:
    console.order("BUY", 10, "98", client_order_id=name)
    console.page.wait(lambda: console.text(CHANGE) == "Change")
    console.press(CHANGE)
    console.fill(order_qty="1000001" if is_rejected else "20")
    return Prepared(
        lambda: console.press("#send"), lambda: console.open_orders()[0]["order_qty"], "20",
        "change confirmed", rejected,
    )  # fmt: skip


def change(console: Console, *, is_rejected: bool) -> Prepared:
    return _change(console, "page-1", TOO_LARGE, is_rejected=is_rejected)


def change_without_id(console: Console, *, is_rejected: bool) -> Prepared:
    return _change(console, "robot-1", "shows: quantity above max", is_rejected=is_rejected)


def cancel(console: Console, *, is_rejected: bool) -> Prepared:
    entered = console.order("BUY", 10, "98")
    console.page.wait(lambda: console.text(CANCEL) == "Cancel")

    def send() -> None:
        if not is_rejected:
            console.press(CANCEL)
            return
        console.order("SELL", 10, "98", account="B1")  # The fill overtakes the click.
        script = f"cancelOrder({{order_id: '{entered['order_id']}'}})"
        console.page.run(f"import('/web/requests.js').then(({{cancelOrder}}) => {script})")

    return Prepared(
        send, lambda: console.orders()[0]["ord_status"] == "CANCELED", applied=True,
        accepted="Buy order was canceled", rejected="The order is already filled",
    )  # fmt: skip


def mass_cancel(console: Console, *, is_rejected: bool) -> Prepared:
    for price in ("98", "97"):
        console.order("BUY", 10, price)
    console.expect("#cancelAll", "Cancel all 2 orders in A1")
    script = "import('/web/requests.js').then(({cancelAll}) => cancelAll('All', 'A1', 'YEW', 2))"
    return Prepared(
        lambda: console.page.run(script) if is_rejected else console.press("#cancelAll"),
        lambda: len(console.open_orders()), 0, "The orders are no longer open", "YEW",
    )  # fmt: skip


def fill_operation(console: Console, name: str, /, **values: str) -> None:
    console.set("#operation", name)
    for field, value in values.items():
        console.set(f"#fields [name={field}]", value)


def deposit(console: Console, *, is_rejected: bool) -> Prepared:
    fill_operation(console, "deposit", account="A1", amount="-9000000000" if is_rejected else "7")
    return Prepared(
        lambda: console.page.run(SUBMIT), console.world.cash, console.world.cash() + 7,
        "deposited 7", "AMOUNT_UNAVAILABLE",
    )  # fmt: skip


def new_user_at_gateway(console: Console, *, is_rejected: bool) -> Prepared:
    def count() -> int:
        return len(console.world.venue.engine.directory().users)

    name = "SAM" if is_rejected else "NEW"
    fill_operation(console, "add-user", name=name, accounts="A1", password=TYPED_PASSWORD)
    return Prepared(lambda: console.page.run(SUBMIT), count, count() + 1, "added user", "SAM")


KINDS = (
    order, order_at_gateway, change, change_without_id, cancel, mass_cancel, deposit,
    new_user_at_gateway,
)  # fmt: skip
OPERATIONS = (deposit, new_user_at_gateway)


def open_admin(console: Console) -> None:
    console.page.open("about:blank")
    console.page.open(f"{console.url}#token={console.world.token('ADA')}")
    console.page.wait(lambda: console.page.run("return operation.options.length > 1"))


def lose(console: Console, kind: Callable[..., Prepared], fate: str, interruption: str) -> None:
    """`fate` is accepted, rejected or lost. `interruption` is none, reload or login."""
    page, is_operation = console.page, kind in OPERATIONS
    screen = "#outcome" if is_operation else "#said"
    (open_admin if is_operation else Console.open)(console)
    prepared = kind(console, is_rejected=fate == "rejected")
    before = prepared.read()
    page.run(CUT % ("false" if fate == "lost" else "true"))
    prepared.send()
    page.wait(lambda: "No response yet. The outcome is unknown" in console.text(screen))
    assert TYPED_PASSWORD not in page.run(STORED)
    console.pass_seconds(6)
    if interruption == "reload":
        page.reload()
    elif interruption == "login":
        page.run("window.isOld = true; logOut.click()")
        page.wait(lambda: page.run("return !window.isOld && window.login?.open"))
        console.log_in("ADA" if is_operation else USER)
    else:
        page.run("window.isCut = false")
    wanted = {"accepted": prepared.accepted, "rejected": prepared.rejected}.get(fate, "no effect")
    if kind is new_user_at_gateway and fate == "accepted" and interruption != "none":
        wanted = "The venue has processed the request"  # Only the password yields the result.
    page.wait(lambda: "unsettled" not in page.run(STORED) and console.text(screen))
    assert wanted in console.text(screen), console.text(screen)
    assert prepared.read() == (prepared.applied if fate == "accepted" else before)
    if kind in {change, change_without_id} and interruption == "none":
        assert page.run("return discard.hidden") == (fate == "accepted")
    assert [line for line in page.messages() if "Uncaught" in line] == []

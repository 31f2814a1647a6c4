"""Decides which accounts and orders a user may see and name in a request.

It is pure, and serves every gateway of the API. A default account gets the same check as a named
one. A user who may not read an account sees only their own orders (docs/reference/permissions.md).
"""

from collections.abc import Sequence

from oms.gateways.api.names import Asker, Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.messages.account_readers import may_read
from oms.messages.enums import Entitlement, OrdStatus
from oms.messages.order import OrderState


def has_right(asker: Asker, account_id: int, *, reads: bool) -> bool:
    """Whether the user may read the account, or (`reads` False) has any grant on it."""
    if not reads:
        return asker.is_granted(account_id)
    return bool(account_id) and may_read(asker.rights.get(account_id, 0))


def checked_account(names: Names, asker: Asker, name: str | None, *, reads: bool) -> int:
    """The ID of the named account, or else of the user's default account. Raises: Refusal."""
    account_id = names.own_account(asker) if name is None else names.account_id(name)
    if has_right(asker, account_id, reads=reads):
        return account_id
    needed = "`read`" if reads else "`enter` or `cancel`"
    shown = names.accounts[account_id] if name is None else name
    usable = (one for one in names.readable(asker) if has_right(asker, one, reads=reads))
    text = (
        f"the user lacks the permission {needed} on account {shown!r}; its accounts:"
        f" {names.list_accounts(usable)}"
    )
    raise Refusal("NOT_ENTITLED", text)


def require_enter(names: Names, asker: Asker, account_id: int) -> None:
    """Check a request that can be answered without the log's own check. Raises: Refusal."""
    if not asker.may(account_id, Entitlement.ENTER):
        text = f"the user lacks the permission `enter` on account {names.accounts[account_id]!r}"
        raise Refusal("NOT_ENTITLED", text)


def may_see(names: Names, asker: Asker, order: OrderState) -> bool:
    """Whether the user may read the order's account, or the order is the user's own."""
    is_reader = has_right(asker, order.account_id, reads=True)
    return is_reader or order.session_id in names.sharing(asker)


def may_find(names: Names, asker: Asker, orders: Sequence[OrderState], *, reads: bool) -> bool:
    """Whether an order, or the orders of a link, exist for a query or (`reads` False) a change.

    Raises: Refusal, if the user may know of the orders but cannot change them.
    """
    account_id = orders[0].account_id
    if reads:
        return has_right(asker, account_id, reads=True)
    if not asker.may(account_id, Entitlement.ENTER | Entitlement.CANCEL):
        text = f"the user may only read account {names.accounts[account_id]!r}"
        raise Refusal("NOT_ENTITLED", text)
    if any(may_see(names, asker, one) for one in orders):
        return True
    if not asker.may(account_id, Entitlement.CANCEL):
        return False
    if all(one.is_over for one in orders):  # Repeated cancels must not serve as queries.
        status = OrdStatus(orders[-1].status).name
        raise Refusal("ORDER_NOT_CANCELABLE", f"the order is already {status}")
    return True


def receipt(order: c.Order) -> c.Order:
    """A canceled order for a user who may not see it. It has only the fields that need a value."""
    return c.Order(
        order_id=order.order_id, client_order_id=None, account=order.account, symbol=order.symbol,
        side=order.side, ord_type=order.ord_type, time_in_force=order.time_in_force, price=None,
        order_qty=order.order_qty, cum_qty=order.cum_qty, leaves_qty=order.leaves_qty,
        avg_price=None, fee=order.fee, ord_status=order.ord_status, reason=None,
        created_at=order.created_at, updated_at=order.updated_at, seq=order.seq,
        ended_at=order.ended_at,
    )  # fmt: skip

"""Gives a user's new session what has been set for that user. Pure.

The engine stores kill switches, limits and options by session, so the user's settings are read from
the sessions that exist. Called by `oms admin session add` and `oms gateway add`.
"""

from collections.abc import Sequence

from oms.admin.instruments import UNSIGNED
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import KillScope, RiskField, RiskScope, SessionOption
from oms.messages.limit_views import LimitsView


def inherited_controls(
    earlier: Sequence[views.SessionView], session_id: int
) -> dict[str, ac.AdminCommand]:
    """Return the commands that follow the opening of a session, by the name of their control."""
    controls: dict[str, ac.AdminCommand] = {}
    if any(one.is_killed for one in earlier):
        controls["kill switch"] = ac.SetKill(*UNSIGNED, KillScope.SESSION, session_id, 1)
    if limits := _own_limits(earlier, RiskField.ORDER_RATE):
        controls["rate limit"] = ac.SetRisk(
            *UNSIGNED,
            scope=RiskScope.SESSION,
            scope_id=session_id,
            fields=int(RiskField.ORDER_RATE),
            order_rate=limits.order_rate,
            cancel_reserve=limits.cancel_reserve,
            rate_window_ns=limits.rate_window_ns,
        )
    if limits := _own_limits(earlier, RiskField.OPEN_ORDERS):
        controls["limit on open orders"] = ac.SetRisk(
            *UNSIGNED,
            scope=RiskScope.SESSION,
            scope_id=session_id,
            fields=int(RiskField.OPEN_ORDERS),
            max_open_orders=limits.max_open_orders,
        )
    return controls


def cancels_on_disconnect(earlier: Sequence[views.SessionView]) -> bool:
    """The user's setting is that of the first session, because later ones can have their own."""
    return bool(earlier and earlier[0].options & SessionOption.CANCEL_ON_DISCONNECT)


def _own_limits(sessions: Sequence[views.SessionView], field: RiskField) -> LimitsView | None:
    """A limit that follows the venue's default is not copied, so that it keeps following."""
    return next((one.limits for one in sessions if one.limits and one.limits.own & field), None)

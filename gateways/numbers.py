"""A gateway's metrics.

Called by `process.py` on the gateway's loop, so that any answer proves that the loop runs.
Promises: no metric names a user, a session or an account.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from oms.gateways.certificate import Certificate
from oms.gateways.order_timer import OrderTimer
from oms.gateways.tcp.listener import TcpListener
from oms.runtime.process_log import Log
from oms.venue.link.commands import VenueLink
from oms.venue.metrics import counted_log
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.sheet import Sheet


@runtime_checkable
class Describes(Protocol):
    """A server with metrics of its own."""

    def describe(self, sheet: Sheet) -> None:
        """Add them."""


@runtime_checkable
class ReportsReadiness(Protocol):
    """A server that also reports its readiness on its own port."""

    def why_not_ready(self) -> str:
        """Return why the gateway cannot take orders, or an empty string."""


def describe_paths(sheet: Sheet, *, orders: Mapping[str, int], changes: Mapping[str, int]) -> None:
    """Add the numbers of requests by path, which is `compiled` or `general`."""
    means = "New orders from clients, by the path that translated them: compiled or general."
    sheet.counters("quorate_gateway_orders_total", means, "path", orders)
    means = "Replaces and cancels from clients, by the path that translated them."
    sheet.counters("quorate_gateway_order_changes_total", means, "path", changes)


@dataclass(eq=False)
class GatewayNumbers:
    """See the module's header."""

    _link: VenueLink
    _log: Log
    _timer: OrderTimer
    _server: Callable[[], object]  # None while clients cannot connect
    _certificate: Certificate | None = None
    is_stopping: bool = False

    def why_not_alive(self) -> str:
        return ""  # an answer proves that the loop runs

    def why_not_ready(self) -> str:
        if self.is_stopping:
            return "the gateway is stopping"
        server = self._server()
        if server is None:
            return "waiting for the venue's directory from a node"
        return (server if isinstance(server, ReportsReadiness) else self._link).why_not_ready()

    def metrics(self) -> str:
        sheet, log, server = Sheet(), self._log, self._server()
        means = "1 if this gateway accepts orders, as reported by /readyz, and otherwise 0."
        sheet.gauge("quorate_gateway_ready", means, not self.why_not_ready())
        means = "1 if the gateway is on standby and receives events in batches, and otherwise 0."
        sheet.gauge("quorate_gateway_standby", means, self._link.standby.is_active)
        means = "Time from forwarding an order to its outcome, sampled up to 20 times per second."
        sheet.histogram("quorate_gateway_order_seconds", means, self._timer.times)
        if isinstance(server, TcpListener):
            connections = server.connections
            connected = len(connections) + server.acceptor.handshake_count
            sheet.gauge("quorate_gateway_connections", "Number of connected clients.", connected)
            server.limit.describe(sheet)
            logged_in = sum(1 for one in connections if one.session.session_id)
            sheet.gauge("quorate_gateway_sessions", "Number of logged-in clients.", logged_in)
            if isinstance(log, CountedLog):
                means = "Number of accepted logins."
                sheet.counter("quorate_gateway_logins_total", means, log.events["logged_in"])
            means = "Number of logins rejected for an unknown user or a wrong password."
            refused = server.password_guard.refused_count
            sheet.counter("quorate_gateway_logins_refused_total", means, refused)
            if server.paths is not None:
                describe_paths(sheet, orders=server.paths.orders, changes=server.paths.changes)
        if isinstance(server, Describes):
            server.describe(sheet)
        if self._certificate is not None and self._certificate.valid_until_s is not None:
            name = "quorate_gateway_certificate_expiry_timestamp_seconds"
            means = "Expiration time of the TLS certificate, in seconds since 1970."
            sheet.gauge(name, means, self._certificate.valid_until_s)
        if self._certificate is not None:
            name = "quorate_gateway_certificate_reload_failed"
            means = (
                "1 if the certificate files cannot be loaded, so an older certificate is in use."
            )
            sheet.gauge(name, means, bool(self._certificate.reload_error))
        if isinstance(log, CountedLog):
            means = "Number of times that missed events were fetched from a node."
            sheet.counter("quorate_gateway_holes_total", means, log.events["events_missing"])
        counted_log.describe(sheet, log)
        return sheet.text()

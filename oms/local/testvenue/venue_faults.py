"""The part of `LocalVenue` that injects faults into a test venue and counts them."""

from oms.local.venue_layout import VenueLayout
from oms.testvenue.faults import client as provoke
from oms.testvenue.faults.kinds import FaultRequest, Target


class VenueFaults(VenueLayout):
    """Injects faults at a test venue's gateways. See docs/fault-injection.md, Inject a fault."""

    def provoke(
        self, user: str, fault: str, *, ms: int = 0, reason: str = "", at: str = "", of: str = "",
        rate: float = 0.0, seed: int = 0, order: Target | None = None,
    ) -> str:  # fmt: skip
        """Inject a fault into a test venue, once or at a rate, after the faults that already wait.

        Args:
            user: The name of a user, which means any of the user's sessions, or of one session.
                "anonymous" means the clients that read public data without an API key.
            fault: "late", "lost", "half" (not in gRPC), "cut", "stall" or "refuse". REST and gRPC
                also have "unknown", and REST has "rate-limit", "drop-event" and "depth-gap". FIX
                also has "gap", "garbled", "twice", "again", "pending" and "logout". "none" cancels
                the user's pending faults, rates and injected rate limits.
            ms: The duration of "late", "stall" or "rate-limit", in milliseconds. 0 means 1000.
            reason: The reject reason for a "refuse" fault, such as "HALTED".
            at: The gateway, such as "g1". The default is the one to which the user is connected.
            of: What the fault waits for: "order", "cancel", "replace", "read" or "stream", and for
                "drop-event" also "balance" or "market". See docs/fault-injection.md, Aim a fault.
            rate: The probability of the fault at each request or event. With 0, it happens once.
            seed: The seed that selects the requests or events for `rate`.
            order: The only order whose cancel or replace is rejected. The counterparty sets this.

        Returns:
            A description of the fault, with the user and the gateway.

        Raises:
            oms.errors.InvalidArgument: The gateway does not exist or is ambiguous.
            oms.errors.CommandRejected: The venue is not a test venue, or the gateway rejected the
            request or did not respond.
        """
        request = FaultRequest(user, fault, ms, reason, of=of, order=order, rate=rate, seed=seed)
        return provoke.provoke(self.folder, request, at)

    def fault_count(self, user: str, fault: str) -> int:
        """Count how often a fault has happened. The `venue` fixture starts each test at 0.

        Args:
            user: The name for which the fault was injected.
            fault: The fault, such as "lost". For "rate-limit", each rejected request counts.

        Returns:
            The number of times, whether the fault was injected once or at a rate.

        Raises:
            oms.errors.InvalidArgument: The user or the fault does not exist.
        """
        return provoke.count(self.folder, FaultRequest(user, fault))

    def waiting_faults(self) -> list[str]:
        """List the injected faults that have not happened yet, and the rates that never did.

        Returns:
            A description of each fault, oldest first.
        """
        return provoke.waiting(self.folder)

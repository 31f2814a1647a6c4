"""Puts together what every gateway of the API needs: the venue, logins, limits and streams.

Called by the servers of HTTP and gRPC, which bring connections.
"""

from collections.abc import Iterable
from pathlib import Path

from oms.gateways.api.auth.identity import Identity
from oms.gateways.api.auth.key_guard import KeyGuard
from oms.gateways.api.auth.limits import Limits
from oms.gateways.api.auth.logins import Logins
from oms.gateways.api.calls import Shared
from oms.gateways.api.stored.past_days import NO_TABLES, NO_WRITER, Writer
from oms.gateways.api.streams.stream import Streams
from oms.gateways.api.venue import Venue
from oms.gateways.api.venue_facts import NO_FILES, NO_SIMULATION, HostFiles, Simulation
from oms.gateways.login_guard import PasswordGuard
from oms.gateways.login_throttle import API_PASSWORDS
from oms.gateways.tcp.password_pool import PasswordPool
from oms.runtime.process_log import Log
from oms.venue.link.commands import VenueLink
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.events import Clock


class ApiService:
    """To be made when the directory is known. `tables`: the file of past days, if there is one."""

    def __init__(
        self,
        *,
        link: VenueLink,
        directory: DirectoryIndex,
        clock: Clock,
        log: Log,
        cores: Iterable[int],
        gateway: str,
        secret: bytes,
        rates: dict[str, int],
        weight_per_minute: int | None = None,
        tables: Path = NO_TABLES,
        writer: Writer = NO_WRITER,
        files: HostFiles = NO_FILES,
        simulation: Simulation = NO_SIMULATION,
    ) -> None:
        self.venue = Venue(
            link,
            directory,
            clock,
            log,
            gateway,
            tables,
            writer=writer,
            files=files,
            simulation=simulation,
        )
        self._link = link
        self._passwords = PasswordPool(clock, cores)
        guards = PasswordGuard(API_PASSWORDS, clock, log), KeyGuard(clock, log)
        logins = Logins(self.venue, directory, Identity(secret), self._passwords, *guards)
        limits = Limits(rates, weight_per_minute, files.reset_ns)
        self.shared = Shared(self.venue, logins, limits, clock, log, link.cutoff)
        self.streams = Streams(self.shared)

    def why_not_ready(self) -> str:
        """Return why the gateway cannot take orders, or an empty string. Every probe uses this."""
        if not self.venue.names.asking_session_id:
            return "the venue's directory has no session for this gateway"
        return self._link.why_not_ready()

    def tick(self) -> None:
        if reason := self._link.cutoff.reason:
            self.streams.cut_off(reason)
        self.venue.requests.tick()
        self._passwords.tick(self._link.events.known_ns)
        self.shared.logins.password_guard.tick()
        self.shared.logins.key_guard.tick()

    def close(self) -> None:
        self.venue.requests.close()
        self._passwords.close()

    def directory_changed(self, directory: DirectoryIndex) -> None:
        self.shared.logins.directory = directory
        self.venue.directory_changed(directory)
        self.streams.recheck_rights()

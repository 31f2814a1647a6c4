"""The process of any FIX gateway, which applies the venue's `fix.toml` to its own settings.

The gateways for orders and for market data derive from `FixProcess`. `settings` has the CompID and
the TLS certificate that are in force, and `fix` has the other keys of the file.
"""

import functools
from pathlib import Path
from typing import ClassVar

from oms.config import GatewaySettings
from oms.config.fix_file import has_wire_log, read_fix_settings, with_fix_settings
from oms.datadir.wire_log import SUFFIX
from oms.gateways.fix.listing import Listing
from oms.gateways.fix.wire_log import LoggedConnection, WireLog
from oms.gateways.process import GatewayProcess
from oms.gateways.tcp.listener import MakeSession, TcpListener
from oms.runtime.process_log import Log
from oms.venue.link.directory import DirectoryIndex


class FixProcess(GatewayProcess):
    """The base class of the FIX gateways' processes, which applies the venue's `fix.toml`.

    Raises: SettingsError if `fix.toml` cannot be used.
    """

    # Connections have this class while the wire log is enabled.
    logged_type: ClassVar[type[LoggedConnection]] = LoggedConnection

    def __init__(self, settings: GatewaySettings, log: Log) -> None:
        self.fix = read_fix_settings(Path(settings.keys).parent)
        self._listing = Listing(self.fix)
        self._conflicts: list[str] = []
        super().__init__(with_fix_settings(settings, self.fix), log)

    def directory_changed(self, directory: DirectoryIndex) -> None:
        super().directory_changed(directory)
        self._log_conflicts(directory)

    def tcp_listener(self, make_session: MakeSession, directory: DirectoryIndex) -> TcpListener:
        """Create the listener, whose connections log their messages only if the wire log is on."""
        listener = super().tcp_listener(make_session, directory)
        data = Path(self.settings.keys).parent
        if has_wire_log(data, self.fix):
            wire_log = WireLog(data / "logs" / f"{self.settings.name}{SUFFIX}", self.log)
            listener.make_connection = functools.partial(self.logged_type, wire_log=wire_log)
        return listener

    def _log_conflicts(self, directory: DirectoryIndex) -> None:
        """Warn once about each ISIN in `fix.toml` that contradicts the directory."""
        conflicts = list(self._listing.with_isins(directory.isins).conflicts())
        for conflict in conflicts:
            if conflict not in self._conflicts:
                hint = "remove the ISIN from security_ids in fix.toml"
                self.log.warning("isin_conflict", reason=conflict, hint=hint)
        self._conflicts = conflicts

"""The process of any FIX gateway, which applies the venue's `fix.toml` to its own settings.

The gateways for orders and for market data derive from it. `settings` has the CompID and the TLS
certificate that are in force, and `fix` has the other keys of the file.
"""

from pathlib import Path

from oms.config import GatewaySettings
from oms.fix_file import read_fix_settings, with_fix_settings
from oms.gateways.process import GatewayProcess
from oms.process_log import Log


class FixProcess(GatewayProcess):
    """See the module's header. Raises: SettingsError if `fix.toml` cannot be used."""

    def __init__(self, settings: GatewaySettings, log: Log) -> None:
        self.fix = read_fix_settings(Path(settings.keys).parent)
        super().__init__(with_fix_settings(settings, self.fix), log)

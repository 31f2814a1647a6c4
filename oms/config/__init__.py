"""Typed configuration and settings, which every process validates once, at its start.

`venue.py` has the keys of a venue's configuration, `processes.py` has the settings of nodes and
gateways, and `loading.py` reads both.
"""

from oms.config.loading import as_its_owner, load, refused_config, venue_config
from oms.config.processes import (
    METRICS_ANYWHERE,
    TLS_RELOAD_FAILED,
    GatewaySettings,
    MetricsAddress,
    NodeAddress,
    NodeSettings,
    Port,
    is_name,
    plain_path,
)
from oms.config.toml_files import read_utf8
from oms.config.venue import (
    COUNT_MAX,
    NUMBER_MAX,
    ROBOTS_REACH_BPS,
    SESSIONS_MOST,
    AccountConfig,
    AccountLimitsConfig,
    CapacityConfig,
    Count,
    CurrencyConfig,
    FeesConfig,
    InstrumentConfig,
    Natural,
    Positive,
    Reach,
    RiskConfig,
    RobotsConfig,
    SessionLimitsConfig,
    TickTableConfig,
    UserConfig,
    VenueConfig,
)
from oms.errors import QuorateError

__all__ = [
    "COUNT_MAX",
    "METRICS_ANYWHERE",
    "NUMBER_MAX",
    "ROBOTS_REACH_BPS",
    "SESSIONS_MOST",
    "TLS_RELOAD_FAILED",
    "AccountConfig",
    "AccountLimitsConfig",
    "CapacityConfig",
    "Count",
    "CurrencyConfig",
    "FeesConfig",
    "GatewaySettings",
    "InstrumentConfig",
    "MetricsAddress",
    "Natural",
    "NodeAddress",
    "NodeSettings",
    "Port",
    "Positive",
    "Reach",
    "RiskConfig",
    "RobotsConfig",
    "SessionLimitsConfig",
    "SettingsError",
    "TickTableConfig",
    "UserConfig",
    "VenueConfig",
    "as_its_owner",
    "is_name",
    "load",
    "plain_path",
    "read_utf8",
    "refused_config",
    "venue_config",
]

SettingsError = QuorateError  # Released programs catch every error under this name.

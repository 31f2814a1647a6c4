"""The venue's pytest plugin under its released import path, as in `-p oms.local.pytest_plugin`."""

from pytest_quorate.venue import (
    AdminFailed,
    Administrator,
    ClientMaker,
    FixLoginMaker,
    pytest_plugins,
    pytest_runtest_makereport,
    pytest_runtest_teardown,
    venue,
    venue_admin,
    venue_client,
    venue_config,
    venue_counterparty,
    venue_fix,
    venue_logins,
)

__all__ = [
    "AdminFailed",
    "Administrator",
    "ClientMaker",
    "FixLoginMaker",
    "pytest_plugins",
    "pytest_runtest_makereport",
    "pytest_runtest_teardown",
    "venue",
    "venue_admin",
    "venue_client",
    "venue_config",
    "venue_counterparty",
    "venue_fix",
    "venue_logins",
]

"""What is in the venue that all tests of a worker share: the sample, and a place for some subjects.

Used by tests/integration. A file whose tests need instruments, accounts or limits of their own has
them here; one that only needs numbers from 1 on takes the fixture `new_user`. Every test begins
with a reset.
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path

import msgspec
from typer.testing import CliRunner

from oms.admin.samples import GUEST, demo_config
from oms.cli.gateway_add import add
from oms.cli.main import app
from oms.config import (
    AccountConfig,
    CapacityConfig,
    CurrencyConfig,
    FeesConfig,
    InstrumentConfig,
    UserConfig,
)
from oms.lab import Market
from oms.local.process_folders import keep
from oms.local.venue import LocalVenue

SAMPLE = demo_config(1)

# Of test_admin_commands.py: money of two kinds, parts of shares, fees.
_INSTRUMENTS = [
    InstrumentConfig(symbol="FIG", reference_price="10.00"),
    InstrumentConfig(symbol="TEAK", reference_price="10.00", currency="EUR"),
    InstrumentConfig(symbol="GOLD", reference_price="250000", quantity_scale=2, lot_size="0.5"),
    InstrumentConfig(symbol="YEW", reference_price="10.00"),
]
_ACCOUNTS = [
    AccountConfig(firm="N", participant="NORTH", cash="1000000", fee_schedule=1),
    AccountConfig(firm="S", participant="SOUTH", cash="1000000", all_shares=1_000),
    AccountConfig(firm="FEES", participant="VENUE"),
    AccountConfig(firm="NE", participant="NORTH", cash="1000", balances={"EUR": "500"}),
    AccountConfig(firm="SE", participant="SOUTH", all_shares=100),
    AccountConfig(firm="NP", participant="NORTH", cash="1000000", all_shares=3),
    AccountConfig(firm="SP", participant="SOUTH", cash="1000000", all_shares=3),
    AccountConfig(firm="NT", participant="NORTH", cash="1000"),
]
_USERS = [
    UserConfig(  # of the tests that break single hops
        name="CORA", participant="WEST", password="C", accounts=["T4"], cancel_on_disconnect=True
    ),
    UserConfig(name="ANNA", participant="NORTH", password="A", accounts=["N"]),
    UserConfig(name="SVEN", participant="SOUTH", password="S", accounts=["S"]),
    UserConfig(name="EVA", participant="NORTH", password="E", accounts=["NE"]),
    UserConfig(name="EMIL", participant="SOUTH", password="E", accounts=["SE"]),
    UserConfig(name="PIA", participant="NORTH", password="P", accounts=["NP"]),
    UserConfig(name="PAUL", participant="SOUTH", password="P", accounts=["SP"]),
    UserConfig(name="TINA", participant="NORTH", password="T", accounts=["NT"]),
]

CONFIG = msgspec.structs.replace(
    SAMPLE,
    currencies=[CurrencyConfig("USD"), CurrencyConfig("EUR", "1.10")],
    instruments=SAMPLE.instruments + _INSTRUMENTS,
    accounts=SAMPLE.accounts + _ACCOUNTS,
    users=SAMPLE.users + _USERS,
    fees=[FeesConfig(to="FEES", maker="-0.2", taker="0.5")],
    capacity=CapacityConfig(orders_max=SAMPLE.capacity.orders_max),
)
PASSWORDS = {user.name: user.password for user in CONFIG.users}
PRICES = {one.symbol: one.reference_price for one in CONFIG.instruments}
PASSWORD = PASSWORDS[GUEST]


def lab_of(venue: LocalVenue, folder: Path) -> Market:
    """The venue as it is, in memory: the same orders, numbers and holdings, without its clients."""
    log = folder / f"{len(list(folder.iterdir()))}.log"
    command = ["log", "export", "--raw", "--out", str(log), "--data", str(venue.folder.path)]
    CliRunner().invoke(app, command, catch_exceptions=False)
    return Market.open(log)


@contextlib.contextmanager
def more_gateways(venue: LocalVenue, protocol: str, count: int) -> Iterator[list[tuple[str, int]]]:
    """Where they are; afterwards the venue is as before."""
    before = venue.folder.venue
    try:
        for _ in range(count):
            add(venue.folder.path, protocol, None)
        venue.reopen()
        yield venue.addresses_of(protocol)
    finally:
        added = [one.name for one in venue.folder.venue.gateways if one not in before.gateways]
        if added:  # Without names, `stop` would stop the whole venue.
            venue.stop(names=added)
        keep(venue.folder, before)
        venue.reopen()


def with_two_gateways(venue: LocalVenue, protocol: str) -> list[tuple[str, int]]:
    """The addresses of both; the second gateway is added when a test first needs it."""
    if len(venue.addresses_of(protocol)) == 1:
        command = ["gateway", "add", "--protocol", protocol, "--data", str(venue.folder.path)]
        CliRunner().invoke(app, command, catch_exceptions=False)
        venue.reopen()
    return venue.addresses_of(protocol)

"""An operation that does not fit changes nothing, and its error names the configuration key."""

import contextlib

import pytest
from msgspec import convert
from msgspec.structs import replace

from oms.admin import AdminRejected
from oms.admin.samples import demo_config
from oms.cli.gateway_add import open_sessions
from oms.config import VenueConfig
from oms.lab import Market
from oms.messages.enums import EventKind
from oms.messages.event_records import EVENT, unpack_event
from oms.messages.reasons import RejectReason
from tests.unit.admin.import_venue import GATEWAYS, ImportVenue, quick_hashes  # noqa: F401

USED = {
    "participants": 6, "accounts": 10, "users": 10, "sessions": 10, "positions": 72,
    "instruments": 8, "currencies": 1,
}  # fmt: skip
OPERATIONS = {
    "trader": lambda admin: admin.add_trader("NORA", cash="5", shares={"ALDER": 1, "ELM": 1}),
    "user": lambda admin: admin.add_user("NORA", accounts=["GST"]),
    "account": lambda admin: admin.add_account("A", participant="NORTH", cash="5"),
    "participant": lambda admin: admin.add_participant("A"),
    "session": lambda admin: admin.add_session("GUEST", name="A"),
    "instrument": lambda admin: admin.add_instrument("A"),
    "currency": lambda admin: admin.add_currency("EUR", rate="2"),
    "shares": lambda admin: admin.deposit_shares("NEW", "ELM", 1),
    "transfer": lambda admin: admin.transfer("GST", "NEW", 1, symbol="ELM"),
}
NEEDS = [
    ("trader", "participants", 1), ("trader", "accounts", 1), ("trader", "users", 1),
    ("trader", "sessions", 3), ("trader", "positions", 2), ("user", "users", 1),
    ("user", "sessions", 3), ("account", "accounts", 1), ("participant", "participants", 1),
    ("session", "sessions", 1), ("instrument", "instruments", 1), ("currency", "currencies", 1),
    ("shares", "positions", 1), ("transfer", "positions", 1),
]  # fmt: skip


@contextlib.contextmanager
def rejected(table, state):
    before = state()
    text = rf"can raise {table}_max = \d+ with `(set_capacity|oms admin capacity)"
    with pytest.raises(AdminRejected, match=text) as caught:
        yield
    assert (caught.value.reason, state()) == (RejectReason.CAPACITY, before)


@pytest.mark.parametrize(("name", "table", "needed"), NEEDS)
def test_an_operation_fits_exactly_or_changes_nothing(name, table, needed):
    exact, small = (ImportVenue(**{f"{table}_max": USED[table] + needed - n}) for n in (0, 1))
    for venue in (exact, small):
        venue.admin.add_account("NEW", participant="NORTH")
        venue.admin.add_currency("USD")
    OPERATIONS[name](exact.admin)
    with rejected(table, small.members):
        OPERATIONS[name](small.admin)


def test_limits_can_be_set_after_a_restriction_has_overfilled_the_positions():
    document = {
        "participants": ["P"],
        "instruments": [{"symbol": name, "reference_price": "10"} for name in ("OAK", "ELM")],
        "accounts": [{"firm": "A", "participant": "P", "cash": "1000", "shares": {"OAK": 5}}],
        "users": [{"name": "U", "participant": "P", "password": "PW", "accounts": ["A"]}],
        "capacity": {"positions_max": 1},
    }
    venue = ImportVenue(convert(document, VenueConfig))
    venue.admin.restrict("ELM", account="A", no_buy=True)
    venue.admin.set_risk(account="default", max_order_qty=10, max_day_loss="100")
    assert venue.engine.directory().default_limits[0] == 10


def test_a_new_gateway_gets_all_of_its_sessions_or_none():
    venue = ImportVenue(gateways=(), sessions_max=18)
    with rejected("sessions", venue.members):
        open_sessions(venue.session(), GATEWAYS[0])


def test_the_counterparty_is_not_half_created():
    config = demo_config(1)
    market = Market(replace(config, capacity=replace(config.capacity, sessions_max=10)))
    price = config.instruments[0].reference_price
    with rejected("sessions", lambda: market.administrator.directory().accounts):
        market.counterparty.bid("ALDER", [(1, price)])


def test_an_operation_that_has_begun_waits_for_the_queue_of_mass_cancels():
    def full(_venue, record):
        event = unpack_event(record)
        return EVENT.pack(
            *event._replace(kind=EventKind.ADMIN_REJECTED, reason=RejectReason.CAPACITY)
        )

    venue = ImportVenue()
    venue.faults = [lambda _, record: record] * 2 + [full, full]
    venue.admin.cancel(user="GUEST")
    assert [one.of_session_id for one in venue.submitted[1:]] == [10, 19, 19, 19, 28]


def test_default_account_names_avoid_codes_and_longer_names():
    admin = ImportVenue().admin
    admin.add_account("nor2", participant="NORTH", name="NOR3")
    assert [admin.add_trader(name).account for name in ("NORA", "NORAH", "GST")] == [
        "NORA", "NOR4", "GST2",
    ]  # fmt: skip

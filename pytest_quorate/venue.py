"""A whole venue as a pytest fixture: nodes and gateways, real processes on loopback.

pytest finds it once the package is installed. Test runs that do not use it pay nothing: its modules
are imported by the fixtures.

    def test_my_strategy_quotes_both_sides(venue_client):
        client = venue_client("MAKE1")
        client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=2)

Consecutive tests share `venue` while their `venue_config` is equal (`configuration.py`). A test may
kill its processes, which are started again when the test ends.
"""

import contextlib
import signal
import time
from collections.abc import Callable, Generator, Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Protocol, cast

import pytest

from pytest_quorate.compatibility import fail_for_changed_interface
from pytest_quorate.prerequisites import check_prerequisites

if TYPE_CHECKING:
    from oms.client.blocking import Client
    from oms.config import VenueConfig
    from oms.counterparty import Counterparty
    from oms.local.testvenue.fix_settings import FixLogin
    from oms.local.venue import LocalVenue

pytest_plugins = [
    "pytest_quorate.bot",
    "pytest_quorate.configuration",
    "pytest_quorate.kept_launchers",
    "pytest_quorate.port_shares",
    "pytest_quorate.precedence",
    "pytest_quorate.renewal",
    "pytest_quorate.unused_faults",
]
SEED = 1
GATEWAYS = 2  # for OUCH: a client whose gateway dies continues at the other
_RUNNING: pytest.StashKey[LocalVenue] = pytest.StashKey()
_DESCRIBE_FIX: pytest.StashKey[Callable[[], str]] = pytest.StashKey()
_FIX_SECTION = "FIX messages"


class ClientMaker(Protocol):
    """The type of the fixture `venue_client`."""

    def __call__(
        self, user: str = ..., *, from_seq: int = ..., strict_prices: bool = ...
    ) -> "Client":
        """Connect a client to the venue.

        Args:
            user: The user name. The default is GUEST.
            from_seq: The first message to receive. The default, 0, receives only new messages, and
                1 replays the trading day. In both cases, `open_orders()` includes the orders of
                the user's earlier clients.
            strict_prices: Whether a plain int as a price raises ValueError.

        Returns:
            The client, logged in.

        Raises:
            LookupError: The user is not in `venue_logins`.
        """


class FixLoginMaker(Protocol):
    """The type of the fixture `venue_fix`."""

    def __call__(
        self, user: str = ..., version: str | None = ..., *, reset_on_logon: bool = ...,
        market_data: bool = ...,
    ) -> "FixLogin":  # fmt: skip
        """Write the settings with which a FIX engine can log on.

        Args:
            user: The name of a user or of a FIX session. The default is GUEST.
            version: "FIX.4.4", "FIX.4.2" or "FIX.5.0SP2", which is also called "FIXT.1.1". The
                default is the version to which a named session is restricted, or else "FIX.4.4".
            reset_on_logon: Whether the engine resets both sequence numbers at each Logon. Pass
                False to test the recovery of messages after a reconnect. The default is True.
            market_data: Whether the settings are for the FIX market data gateway, which is started
                on first use. The default is the gateway for orders.

        Returns:
            The address, CompIDs and credentials, and the path of a QuickFIX settings file.

        Raises:
            LookupError: The user, the session or the version is unknown.
            ValueError: `reset_on_logon` is False for market data, whose numbers always restart.
        """


class Administrator(Protocol):
    """The type of the fixture `venue_admin`."""

    def __call__(self, *words: object) -> str:
        """Run an ``oms admin`` command.

        Args:
            *words: The command-line arguments after ``oms admin``. Each is converted to a string.

        Returns:
            The output of the command.

        Raises:
            AdminFailed: The command failed.
        """


class AdminFailed(Exception):
    """A command of `venue_admin` failed. The message contains the command and the reason."""


@pytest.fixture(scope="session")
def venue_config(request: pytest.FixtureRequest) -> "VenueConfig | Mapping[str, object] | Path":
    """The configuration of the `venue` and `market` fixtures.

    Override this fixture, with session scope, to define your own instruments, accounts and users.
    An override can return a dict, the path of a configuration file, or a `VenueConfig`. Each test
    gets the definition that pytest resolves for it, and you can parametrize the fixture.

    Returns:
        The configuration of ``oms demo`` without simulated traders, or the test's parameter.
    """
    check_prerequisites(request)
    if hasattr(request, "param"):
        # pytest also passes an override's parameter to the definition that the override extends.
        requester = getattr(request, "_parent_request", None)
        if not isinstance(requester, pytest.FixtureRequest):
            fail_for_changed_interface("SubRequest._parent_request")
        if requester.fixturename != request.fixturename:
            return cast("VenueConfig | Mapping[str, object] | Path", request.param)
    from oms.admin.samples import demo_config

    return demo_config(SEED)


@pytest.fixture(scope="session")
def venue(
    request: pytest.FixtureRequest, _quorate_shared_config: "VenueConfig"
) -> Iterator["LocalVenue"]:
    """A running three-node test venue, shared by consecutive tests with equal configurations.

    It has two OUCH gateways, a FIX gateway, an HTTP gateway and, with the extra `grpc`, a gRPC
    gateway. A user who has a role can administer it by REST. After each test, killed processes
    are restarted and pending faults and price paths are canceled. Call `venue.reset()` to also
    reset orders, balances and prices.

    If a test has another `venue_config`, a new venue replaces this one. Fixtures of any scope that
    depend on the venue are torn down first, and are set up again when a test needs them.

    Yields:
        The `oms.local.LocalVenue`, which is removed after the last test.
    """
    from oms.datadir.gateway_kinds import new_venues_others
    from oms.local.venue import LocalVenue

    with LocalVenue.temporary(
        _quorate_shared_config, gateway_count=GATEWAYS, others=new_venues_others(), administers=True
    ) as running:
        request.config.stash[_RUNNING] = running
        yield running
        del request.config.stash[_RUNNING]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Fail a test whose fault or kill never happened."""
    __tracebackhide__ = True
    yield
    if (running := item.config.stash.get(_RUNNING, None)) is not None:
        from pytest_quorate import unused_faults

        missed_kills = running.take_missed_kills()
        unused_faults.note(item, missed_kills)
        unused_faults.fail_for([*missed_kills, *running.waiting_faults()])


@pytest.hookimpl(tryfirst=True)  # before the test's clients are asked to cancel their orders
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Restart what a test has killed: with two of three nodes dead every later test would fail."""
    running = item.config.stash.get(_RUNNING, None)
    if running is None:
        return
    from oms.testvenue.faults import client as provoke
    from oms.testvenue.price_paths import client as path_host
    from pytest_quorate import unused_faults

    unused_faults.note(item, running.take_missed_kills())
    are_alive = [running.kill(name, signal.SIGCONT) for name in running.names]
    unused_faults.note(item, provoke.cancel_all(running.folder))
    if not all(are_alive):
        running.start()
    if path_host.running_symbols(running.folder):
        running.paths.cancel_all()


@pytest.fixture(scope="session")
def venue_admin(_quorate_renewal: None, venue: "LocalVenue") -> Administrator:
    """A function that runs ``oms admin``, as in ``venue_admin("phase", "all", "HALTED")``.

    `venue.administrator` has the same operations as typed methods.

    Returns:
        An `Administrator`, which returns the command's output or raises `AdminFailed`.
    """
    from oms.cli.admin.administrator import typed
    from oms.config import SettingsError

    def run(*words: object) -> str:
        try:
            return typed(venue.folder.path, *words)
        except SettingsError as refusal:
            raise AdminFailed(f"oms admin {' '.join(map(str, words))}\n{refusal}") from refusal

    return run


@pytest.fixture(scope="session")
def venue_logins(_quorate_shared_config: "VenueConfig") -> dict[str, str]:
    """The passwords that `venue_client` and `venue_fix` use.

    If a test adds a user to the venue, add the user's password to this dict.

    Returns:
        The password of each configured user, by user name in upper case.
    """
    return {user.name.upper(): user.password for user in _quorate_shared_config.users}


@pytest.fixture
def venue_counterparty(venue: "LocalVenue") -> Iterator["Counterparty"]:
    """The counterparty, as in ``venue_counterparty.next_order("GUEST").fill(20)``.

    Its `next_order` returns only orders that are accepted after the fixture was set up. When the
    test ends, its bids and offers are canceled.

    Yields:
        The venue's `oms.counterparty.Counterparty`.
    """
    venue.counterparty.skip_orders()
    yield venue.counterparty
    venue.counterparty.withdraw()


@pytest.fixture
def venue_client(
    venue: "LocalVenue", venue_logins: dict[str, str], request: pytest.FixtureRequest
) -> Iterator[ClientMaker]:
    """A function that connects clients, as in ``venue_client("GUEST", from_seq=0)``.

    When the test ends, the open orders that the clients have entered or replayed are canceled, and
    the clients are closed.

    Yields:
        A `ClientMaker`, which returns a logged-in `oms.client.Client`.
    """
    from oms.admin.samples import GUEST
    from oms.client.blocking import Client
    from oms.client.session import SessionState
    from pytest_quorate.configuration import read_config

    made: list[tuple[str, int, Client]] = []
    instruments = read_config(request.getfixturevalue("venue_config")).instruments
    scales = {one.symbol: one.quantity_scale for one in instruments if one.quantity_scale}

    with contextlib.ExitStack() as open_clients:

        def make(user: str = GUEST, *, from_seq: int = 0, strict_prices: bool = True) -> Client:
            password = _password_of(venue_logins, user)
            client = Client.connect(
                venue.gateway_addresses,
                user,
                password,
                from_seq=from_seq,
                strict_prices=strict_prices,
            )
            client.quantity_scales.update(scales)
            made.append((user, from_seq, open_clients.enter_context(client)))
            return client

        yield make
        for user, from_seq, client in made[:]:  # a copy, because the list may grow meanwhile
            # An order from before `from_seq` may belong to a fixture that outlives this test.
            orders = [one for one in client.open_orders() if from_seq == 1 or not one.is_listed]
            if not orders:
                continue
            canceling = client
            if client.session.state is SessionState.CLOSED:  # The test has closed it.
                canceling = make(user, from_seq=1)
                orders = canceling.open_orders()
            for order in orders:
                canceling.cancel(order)
            canceling.settle()


@pytest.fixture
def venue_fix(
    venue: "LocalVenue",
    venue_logins: dict[str, str],
    tmp_path: Path,
    request: pytest.FixtureRequest,
) -> FixLoginMaker:
    """A function that provides FIX logon settings, as in ``venue_fix("GUEST", "FIX.4.4")``.

    If the test fails, its report shows the FIX messages and the reason for any refused Logon.

    Returns:
        A `FixLoginMaker`, which returns an `oms.local.FixLogin`. Its `settings` attribute is the
        path of a settings file for QuickFIX, QuickFIX/J and quickfixgo.
    """
    check_prerequisites(request)
    from urllib.parse import quote

    from oms.admin.samples import GUEST
    from oms.local.testvenue.earlier_reports import forget_reports
    from oms.local.testvenue.fix_failure import describe
    from oms.local.testvenue.fix_settings import Sender, begin_string_of, fix_login, named_sessions
    from pytest_quorate.configuration import read_config

    since_ns = time.time_ns()
    request.node.stash[_DESCRIBE_FIX] = lambda: describe(venue.folder, since_ns)
    config = read_config(request.getfixturevalue("venue_config"))
    configured = {session.name for session in config.fix.sessions}
    used: set[str] = set()

    def sender_named(name: str) -> Sender:
        if name.upper() in venue_logins and name not in configured:
            return Sender(name.upper(), name.upper())  # This works without a leader, too.
        sessions = named_sessions(venue)
        if name not in sessions:
            known = f", and its FIX sessions are {', '.join(sessions)}" if sessions else ""
            msg = (
                f"the venue has no user {name!r}; its users are {', '.join(venue_logins) or 'none'}"
            )
            raise LookupError(msg + known)
        return sessions[name]

    def write_settings(
        user: str = GUEST, version: str | None = None, *, reset_on_logon: bool = True,
        market_data: bool = False,
    ) -> "FixLogin":  # fmt: skip
        sender = sender_named(user)
        if version is not None:
            sender = sender._replace(version=version)
        if not market_data and sender.comp_id not in used:
            used.add(sender.comp_id)
            forget_reports(venue, sender)
        name = f"{quote(sender.comp_id, safe='')}-{begin_string_of(sender.version)}"
        return fix_login(
            venue,
            sender,
            password=_password_of(venue_logins, sender.user),
            folder=tmp_path / (f"{name}-MD" if market_data else name),
            reset_on_logon=reset_on_logon,
            since_ns=since_ns,
            protocol="fix-md" if market_data else "fix",
        )

    return write_settings


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, "pytest.TestReport", "pytest.TestReport"]:
    """Add the FIX messages to the report of a failed test that used `venue_fix`."""
    report = yield
    # The plugin may be loaded under both of its names.
    if _DESCRIBE_FIX in item.stash and report.failed and _FIX_SECTION not in dict(report.sections):
        report.sections.append((_FIX_SECTION, item.stash[_DESCRIBE_FIX]()))
    return report


def _password_of(logins: dict[str, str], user: str) -> str:
    if user.upper() not in logins:
        msg = f"the venue has no user {user!r}; its users are {', '.join(logins) or 'none'}"
        raise LookupError(msg)
    return logins[user.upper()]

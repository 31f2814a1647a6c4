"""Three unchanged FIX engines keep right books through five days of resets and failures.

docs/reference/fix-resets.md has the rules that decide when REPORTS_MISSING must arrive.
"""

import contextlib
import copy

import pytest

from tests.support.fault_clients import Person
from tests.support.fix_engine import build_quickfixcpp, build_quickfixgo
from tests.support.fix_firm import BEGIN, PATIENCE_S, Firm
from tests.support.operated_venue import wait_for

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(480),
    pytest.mark.usefixtures("venue_restored"),
]


@pytest.fixture(params=["quickfixj", "quickfixgo", "quickfixcpp"])
def peer(request, tmp_path):
    """An engine's command and dictionary. Debian's QuickFIX has none, and uses quickfixgo's."""
    if request.param == "quickfixj":
        return request.getfixturevalue("java_peer"), {}
    command, spec = build_quickfixgo(tmp_path)
    if request.param == "quickfixcpp":
        (tmp_path / "cpp").mkdir()
        command = build_quickfixcpp(tmp_path / "cpp")
    return command, {"DataDictionary": str(spec / "FIX44.xml")}


@pytest.fixture
def firm(venue, new_user, venue_client, peer, tmp_path):
    person = Person(venue, new_user())
    with contextlib.closing(Firm(person, peer, lambda: venue_client("TAKE1"), tmp_path)) as made:
        yield made


def wait_for_logons(installation, count):
    """Wait until the engine has sent so many Logons, of which the venue accepts none."""
    wait_for(lambda: len(installation.messages("out", "A")) >= count, PATIENCE_S)
    installation.engine.crash()
    assert (BEGIN, "on") not in installation.engine.states


def cancel_all_and_bid_again(firm):
    """If the mass cancel ever ran again, it would cancel the new bid."""
    firm.cancel_all()
    firm.enter_bid()
    firm.trade()


def start_day_while_logged_on(firm):
    """The engine receives the daily Logout, and logs on again by itself."""
    logouts = len(firm.primary.messages("in", "5"))
    logons = firm.primary.engine.states.count((BEGIN, "on"))
    firm.start_day()
    wait_for(lambda: firm.primary.engine.states.count((BEGIN, "on")) > logons, PATIENCE_S)
    assert len(firm.primary.messages("in", "5")) == logouts + 1


def stale_standby_beside_the_primary(firm):
    standby = firm.copy()
    for _ in range(6):  # The standby's retries stay below the expected number.
        firm.trade()
    states = list(firm.primary.engine.states)
    firm.start(standby, gateway=1)
    wait_for_logons(standby, 3)
    firm.trade()
    assert firm.primary.engine.states == states, "the primary has lost its connection"
    firm.check()
    firm.stop()
    firm.receive_fill()
    firm.start()
    firm.check(must_reconcile=True)  # The venue cannot tell whose Logons it has rejected.


def replay_after_a_crash(firm, books_at_number_1):
    firm.primary.engine.crash()
    firm.receive_fill()
    firm.primary.books = books_at_number_1
    firm.start(arguments=["replay"])
    firm.check()
    assert firm.primary.messages("out", "2")[0]["7"] == "1"


def failover(firm, venue):
    """The engine queues an order while it has no connection."""
    leader = venue.leader()
    venue.kill("f1")
    venue.kill("f2")
    venue.kill(leader)
    wait_for(lambda: not firm.primary.is_on)
    firm.enter_day_order()
    firm.receive_fill()
    venue.restart("f2")
    firm.check()
    venue.restart("f1")
    venue.restart(leader)
    firm.trade()


def night_and_wrong_password(firm):
    """The Logon with number 1 is lost, and a fill waits for the engine."""
    firm.stop()
    firm.end_day()
    firm.pass_reset_time()
    firm.start_day()
    firm.receive_fill()
    firm.start(password="wrong")
    wait_for_logons(firm.primary, 2)
    assert firm.primary.messages("out", "A")[0]["34"] == "1"
    firm.start()
    firm.check()
    cancel_all_and_bid_again(firm)


def lost_store(firm):
    firm.primary.engine.crash()
    firm.receive_fill()
    firm.lose_store_and_books()
    firm.start()
    firm.check(must_reconcile=True)
    cancel_all_and_bid_again(firm)


def reset_without_disconnecting(firm):
    """The engine's next message is an order with number 1."""
    logons = len(firm.primary.messages("out", "A"))
    firm.primary.engine.send(BEGIN, "reset")
    firm.enter_day_order()
    wait_for(lambda: len(firm.primary.messages("out", "A")) > logons, PATIENCE_S)
    assert firm.primary.messages("out", "D")[-1]["34"] == "1"
    firm.check(must_reconcile=True)
    cancel_all_and_bid_again(firm)


def early_reset(firm):
    """The engine's schedule resets it within the trading day, and not again at night."""
    firm.stop()
    firm.schedule_reset(in_s=5)
    firm.start()
    wait_for(lambda: any(one["34"] == "1" for one in firm.primary.messages("out", "A")), PATIENCE_S)
    firm.receive_fill()
    firm.check(must_reconcile=True)
    firm.trade()


def old_store_after_the_primary(firm):
    """The engine's retries reach the expected number, because no operator corrects it."""
    standby = firm.copy()
    firm.receive_fill()
    cancel_all_and_bid_again(firm)
    firm.primary.engine.crash()
    firm.primary = standby
    firm.start()
    firm.check(must_reconcile=True)
    firm.trade()


def test_an_engine_keeps_right_books_for_five_days(firm, venue):
    firm.start()
    firm.check()
    firm.enter_bid()
    cancel_all_and_bid_again(firm)
    stale_standby_beside_the_primary(firm)

    # The engine resets at night, and logs on before the second day starts.
    firm.stop()
    firm.receive_fill()
    firm.end_day()
    firm.pass_reset_time()
    books_at_number_1 = copy.deepcopy(firm.primary.books)
    firm.start()
    firm.check()
    start_day_while_logged_on(firm)
    firm.check()
    cancel_all_and_bid_again(firm)
    replay_after_a_crash(firm, books_at_number_1)
    failover(firm, venue)

    # The venue restarts the numbers when the third day starts.
    night_and_wrong_password(firm)
    lost_store(firm)

    # The venue keeps the numbers for the fourth day, but the engine resets again.
    night_and_wrong_password(firm)
    reset_without_disconnecting(firm)
    early_reset(firm)

    # Both sides keep their numbers for the fifth day.
    firm.end_day()
    start_day_while_logged_on(firm)
    firm.receive_fill()
    firm.check()
    old_store_after_the_primary(firm)
    firm.stop()

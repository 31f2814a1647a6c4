"""A market in memory: its clients, its time, its log."""

import pytest

from oms.client import OrderRejected
from oms.client.orders import Canceled, DayBegan, Executed
from oms.client.terms import Terms
from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.venue.history.log_files import LogFile
from oms.venue.node.engine import make_engine
from tests.support import lab_program


def test_an_order_trades_and_no_time_passes_but_the_markets():
    market = Market()
    guest, maker = market.client("GUEST"), market.client("MAKE1")
    offer = maker.enter("ALDER", "SELL", 100, "108.00")
    assert guest.enter("ALDER", "BUY", 40, "108.00").wait(timeout=5).name == "FILLED"
    maker.settle()
    assert (offer.cum_qty, offer.leaves_qty) == (40, 60)
    assert market.monotonic() < 0.001


def test_a_wait_lasts_as_long_as_it_says():
    market = Market()
    order = market.client().enter("ALDER", "BUY", 1, "100.00")
    assert order.wait(timeout=30).name == "LIVE"
    assert market.monotonic() == pytest.approx(30, abs=0.001)


def test_an_order_ends_when_its_time_is_over():
    market = Market()
    guest = market.client()
    order = guest.enter("ALDER", "BUY", 1, "100.00", terms=Terms(lives_s=7))
    assert order.wait(timeout=60).name == "CANCELED"
    assert market.monotonic() == pytest.approx(7, abs=0.001)


@pytest.mark.parametrize(("latency_ms", "answered_s"), [(5, 0.010), ((2, 1), 0.003)])
def test_bytes_take_their_time(latency_ms, answered_s):
    market = Market(latency_ms=latency_ms)
    guest = market.client()
    before = market.monotonic()
    guest.enter("ALDER", "BUY", 1, "100.00").outcome(timeout=5)
    assert market.monotonic() - before == pytest.approx(answered_s, abs=1e-6)


def test_who_only_looks_lets_time_pass_too():
    """A program may ask for events and never wait: elsewhere that takes time as well."""
    market = Market(latency_ms=2_000)
    order = market.client().enter("ALDER", "BUY", 1, "100.00")
    while order.state.name == "PENDING":
        order.client.poll(timeout=0)
    assert order.state.name == "LIVE"


def test_who_waits_for_ever_in_an_empty_market_is_told():
    market = Market()
    guest = market.client()
    with pytest.raises(SettingsError, match="no activity for six hours"):
        list(guest.events())
    with pytest.raises(SettingsError, match="no activity for six hours"):
        next(iter(market.feed("md.ALDER|")))


def test_run_ends_when_something_is_true():
    market = Market()
    order = market.client().enter("ALDER", "BUY", 1, "100.00", terms=Terms(lives_s=3))
    order.outcome()
    assert market.run(until=lambda: not market.book("ALDER").bids)
    assert market.monotonic() == pytest.approx(3, abs=0.001)
    assert not market.run(10, until=lambda: bool(market.book("ALDER").bids))
    assert market.monotonic() == pytest.approx(13, abs=0.001)


def test_a_name_that_is_not_there_is_answered_with_those_that_are():
    market = Market()
    for wrong in (
        lambda: market.client("NOBODY"),
        lambda: market.book("NOSUCH"),
        lambda: market.account("NOSUCH"),
    ):
        with pytest.raises(InvalidArgument, match=r"the available \w+ are: .*(GUEST|ALDER|GST)"):
            wrong()
    with pytest.raises(ValueError, match="is not a valid topic"):
        market.feed("ALDER")
    with pytest.raises(ValueError, match="there is no instrument 'NOSUCH'"):
        market.feed("md.NOSUCH|", from_seq=1)
    for latency_ms in (-1, (1, 2, 3), "5"):
        with pytest.raises(ValueError, match="latency_ms must be 0 to 10,000 ms"):
            Market(latency_ms=latency_ms)
    with pytest.raises(ValueError, match="1 to 100,000 orders"):
        Market(robots=-5)


def test_a_second_client_takes_the_login_over():
    """The first client is disconnected, as on a real venue."""
    market = Market()
    first = market.client()
    order = first.enter("ALDER", "BUY", 10, "100.00")
    order.outcome()
    second = market.client()
    assert [one.urn for one in second.open_orders()] == [order.urn]
    first.session.connection.goes_on = False
    events = list(first.events(timeout=0.01))
    assert any(type(event).__name__ == "Disconnected" for event in events)


def test_the_administrator_has_the_words_of_the_command_line():
    market = Market()
    guest = market.client()
    assert "ALDER is HALTED" in market.admin("phase", "ALDER", "HALTED")
    with pytest.raises(OrderRejected, match="HALTED"):
        guest.enter("ALDER", "BUY", 1, "100.00").outcome()
    market.admin("participant", "add", "NEW")
    assert "GST" in market.admin("show", "directory")
    with pytest.raises(SettingsError, match="there is no instrument 'NOSUCH'"):
        market.admin("phase", "NOSUCH", "HALTED")
    with pytest.raises(SettingsError, match="No such command"):
        market.admin("fase", "ALDER", "HALTED")


def test_verbs_that_want_a_folder_never_find_another_venue(monkeypatch, tmp_path):
    """The shell that a test runs in may name a real one."""
    monkeypatch.setenv("OMS_DATA", str(tmp_path))
    with pytest.raises(SettingsError, match=r"an in-process market cannot be reset"):
        Market().admin("reset")
    with pytest.raises(SettingsError, match=r"an in-process market cannot be reset"):
        Market().admin("reset", "--")


@pytest.mark.parametrize(
    "line", ["rules", "timetable show", "feed-key GUEST --out keys", "backup-key --out keys"]
)
def test_a_command_that_needs_a_data_directory_names_the_cause(line):
    words = line.split()
    with pytest.raises(SettingsError, match=f"`oms admin {words[0]}` is not available") as error:
        Market().admin(*words)
    assert "requires a data directory" in str(error.value)
    assert "no venue in" not in str(error.value)


@pytest.mark.parametrize("line", ["", "fees", "fees set", "user api-key", "timetable", "reset"])
def test_every_level_of_commands_returns_its_help(line):
    assert Market().admin(*line.split(), "--help").startswith(f"Usage: oms admin {line}")


def test_a_day_changes_and_the_client_goes_on():
    market = Market()
    guest = market.client()
    order = guest.enter("ALDER", "BUY", 1, "100.00")
    order.outcome()
    market.admin("day", "end")
    market.admin("day", "start")
    events = list(guest.events(timeout=5))
    assert any(isinstance(event, Canceled) for event in events)
    assert any(isinstance(event, DayBegan) for event in events)
    market.admin("phase", "all", "CONTINUOUS")
    guest.enter("ALDER", "BUY", 1, "100.00").outcome(timeout=5)


def test_equal_calls_make_equal_logs():
    digests = set()
    for _ in range(2):
        market = Market()
        lab_program.play(market.client, market.config, 7, 100)
        market.admin("deposit", "GST", "5")
        digests.add(market.digest())
    assert len(digests) == 1


@pytest.mark.parametrize("kind", ["core", "reference"])
def test_a_nodes_engine_makes_the_same_of_the_saved_log(tmp_path, kind):
    market = Market()
    lab_program.play(market.client, market.config, 8, 100)
    market.save(tmp_path / "day.log")
    engine = make_engine(kind)
    for log_index, entry in LogFile(tmp_path / "day.log").entries():
        engine.apply(log_index, entry)
    assert f"{engine.digest():016x}" == market.digest()


def test_a_fork_goes_on_from_there_and_its_original_does_not_hear_of_it():
    market = Market()
    maker = market.client("MAKE1")
    maker.enter("ALDER", "SELL", 100, "108.00").outcome()
    fork = market.fork()
    assert fork.digest() == market.digest()
    bought = fork.client("GUEST").enter("ALDER", "BUY", 100, "108.00")
    assert bought.wait(timeout=1).name == "FILLED"
    assert not fork.book("ALDER").asks
    assert market.book("ALDER").asks[0].qty == 100
    again = fork.client("MAKE1")
    assert [type(event) for event in again.events(timeout=0)].count(Executed) == 1


def test_a_feed_has_everything_in_order_also_the_past():
    market = Market(latency_ms=3)
    live = market.feed(["md.ALDER|", "md.BIRCH|"])
    lab_program.play(market.client, market.config, 9, 60)
    heard = []
    while (message := live.next(timeout=1)) is not None:
        heard.append(message)
    assert [one.event_seq for one in heard] == sorted(one.event_seq for one in heard)
    past = market.feed("md.ALDER|", from_seq=1)
    alder = [one for one in heard if one.symbol == "ALDER"]
    assert [past.next(timeout=0) for _ in alder] == alder
    assert past.next(timeout=0) is None


def test_a_silent_client_is_logged_out_and_comes_back():
    market = Market()
    guest = market.client()
    market.sleep(60)
    guest.enter("ALDER", "BUY", 1, "100.00").outcome(timeout=5)
    guest.sleep(60)  # which keeps it logged in
    assert guest.is_live


def test_an_order_prints_in_the_decimals_of_its_instrument():
    market = Market()
    market.admin("instrument", "add", "GOLD", "--decimals", 2)
    assert "BUY 1.25 GOLD @ 12.05" in repr(market.client().enter("GOLD", "BUY", "1.25", "12.05"))


def test_an_order_id_in_place_of_an_order_is_named_as_the_mistake():
    client = Market().client()
    for request in (lambda: client.cancel(4), lambda: client.replace(4, 10, "90.00")):
        with pytest.raises(TypeError, match="must be an Order"):
            request()


def test_a_feed_resumes_after_the_last_returned_message_of_each_topic():
    market = Market()
    topics = ["md.ALDER|", "md.BIRCH|"]
    lab_program.play(market.client, market.config, 9, 60)
    feed = market.feed(topics, from_seq=1)
    assert all(feed.next(0) for _ in range(3))
    resumed = market.feed(topics, from_seq={topic: feed.next_seq(topic) for topic in topics})
    rest = list(iter(lambda: feed.next(0), None))
    assert list(iter(lambda: resumed.next(0), None)) == rest != []

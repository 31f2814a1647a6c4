"""The channel `account` shows every change except a valuation without being polled."""

import json
from contextlib import ExitStack
from unittest.mock import Mock, patch

import msgspec
import pytest

from oms.gateways.api.streams.state_channels import StateChannels
from oms.gateways.api.streams.turns import Pacing
from tests.readers.generator import Generator
from tests.readers.rest_reader import Gateway
from tests.readers.run import STEPS, Readers
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property


class Watchers:
    """Watches all accounts at a gateway that follows no orders, and never gets to a valuation."""

    def __init__(self, stack):
        self.readers = readers = Readers(stack)
        with patch("tests.readers.rest_reader.GATEWAY_NAME", "other"):
            self.gateway = Gateway(readers.stage, readers._tables, readers._run)
        self.venue = venue = self.gateway.venue
        self.texts = {number: [] for number in venue.names.readable(self.gateway.asker)}
        self._channels = StateChannels(venue, self.gateway.run(without_valuations()))
        for number, texts in self.texts.items():
            self.join(number, texts)

    def join(self, number, texts):
        async def watch():
            name = f"account:{self.venue.names.accounts[number]}"
            self._channels.watch(name, self.gateway.asker, texts.append)

        self.gateway.run(watch())
        self.readers._loop.settle()

    def play(self, line):
        """Return the number of accounts that have got a message."""
        counts = {number: len(texts) for number, texts in self.texts.items()}
        self.readers.play(line)
        for number, texts in self.texts.items():
            queried = msgspec.to_builtins(self.gateway.run(self.venue.accounts.read(number, 0)))
            assert holdings(json.loads(texts[-1])["account"]) == holdings(queried), line
        return sum(len(texts) > counts[number] for number, texts in self.texts.items())


async def without_valuations():
    pacing = Pacing()
    pacing.valuations = Mock()
    return pacing


def holdings(account):
    return account | {
        "seq": None,
        "positions": [one | {"unrealised": None} for one in account["positions"]],
        "day_limits": [one for one in account["day_limits"] if "LOSS" not in one.values()],
    }


@pytest.fixture
def watchers():
    with ExitStack() as stack:
        yield Watchers(stack)


def test_each_kind_of_change_reaches_exactly_its_accounts(watchers):
    for line, count in (
        ("admin deposit bob cash 100", 1),
        ("admin deposit bob cash -30", 1),
        ("admin deposit bob MSFT 10", 1),
        ("admin transfer bob carol cash 5", 2),
        ("act admin transfer bob alice MSFT 10", 2),
        ("bob sell 10 MSFT @ 10.00 #1", 1),
        ("alice buy 10 MSFT @ 10.00 #1", 2),
        ("admin busts 1", 2),
        ("admin kills account bob", 1),
        ("admin phase MSFT HALTED", 0),
        ("admin pays MSFT 0.25 key=1", 3),
        ("admin splits MSFT 2:1", 3),
        ("admin delists MSFT 4.00 key=2", 3),
    ):
        assert watchers.play(line) == count, line
    assert not watchers.venue.reader.accounts


def test_only_a_new_subscriber_gets_an_unchanged_account(watchers):
    number, later = next(iter(watchers.texts)), []
    watchers.join(number, later)
    assert len(later) == len(watchers.texts[number]) == 1


def test_the_leader_holds_no_events_of_a_watched_account_for_standby(watchers):
    assert set(watchers.venue._interests().account_ids) == set(watchers.texts)


@pytest.mark.parametrize(
    "number", [0, *(pytest.param(one, marks=pytest.mark.slow) for one in range(1, 8))]
)
def test_the_channel_equals_the_query_after_random_commands(watchers, number):
    seed = int(seed_of_this_run()) + number
    print(f"seed {seed}")
    lines = Generator(seed, watchers.readers.truth, watchers.readers.client).lines(STEPS)
    assert sum(watchers.play(line) for line in lines if not line.startswith("restart"))

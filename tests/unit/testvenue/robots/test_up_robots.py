"""Robots of a venue that stays: with the logins that it was made with, or not at all."""

import asyncio
from pathlib import Path
from unittest import mock

import pytest

from oms.admin.requests import NoAnswer, RequestRefused
from oms.admin.samples import MAKERS, TAKERS
from oms.cli import up_robots
from oms.client.aio import AsyncClient
from oms.config import RobotsConfig, SettingsError
from oms.datadir.folder import to_toml
from oms.lab import Market
from oms.lab.administrator import InMemory
from oms.local.venue import LocalVenue
from oms.messages.link import GetBook
from oms.testvenue.robots.crowd import Crowd


def test_venue_with_other_logins_has_no_robots(tmp_path: Path) -> None:
    """Robots know only the instruments and accounts of the sample venue."""
    with pytest.raises(SettingsError, match="only with a sample venue"):
        up_robots.trade(tmp_path)
    (tmp_path / "first-logins.txt").write_text("user password accounts\nALICE X NRTH\n", "utf-8")
    with pytest.raises(SettingsError, match="does not list the simulated traders"):
        up_robots.trade(tmp_path)


def test_robots_use_the_passwords_that_were_written_down(tmp_path: Path) -> None:
    """The passwords of a sample venue are random."""
    names = (*MAKERS, *TAKERS)
    rows = [f"{name}    PW{number}  {name[0]}{name[-1]}" for number, name in enumerate(names)]
    path = tmp_path / "first-logins.txt"
    path.write_text("user    password    accounts\n" + "\n".join(rows) + "\n", "utf-8")
    sample = up_robots.demo_config(up_robots.SAMPLE_SEED)
    passwords = {one.name: one.password for one in up_robots.with_passwords(sample.users, path)}
    assert [passwords[name] for name in names] == [f"PW{number}" for number in range(len(names))]


def test_robots_wait_for_their_login_as_long_as_a_venue_may_take_to_start(monkeypatch):
    connect = mock.AsyncMock()
    monkeypatch.setattr(AsyncClient, "connect", connect)
    crowd = Crowd(up_robots.demo_config(1), seed=1, rate=10, on_accepted=lambda _: None)
    asyncio.run(crowd.connect([("127.0.0.1", 1)]))
    assert min(one.kwargs["timeout_s"] for one in connect.call_args_list) >= 100


@pytest.mark.parametrize("error", [NoAnswer, RequestRefused])
@pytest.mark.parametrize("failing", [0, 1, 8])
def test_a_start_asks_a_busy_node_again_about_the_robots_market(error, failing, tmp_path):
    """The first question is for the directory, the others for the eight books."""
    market = Market(robots=1_000)
    node, asked = InMemory(market._venue), []

    def ask(*question):
        asked.append(question[1])
        if len(asked) == failing + 1:
            raise error("busy")
        return node.ask(*question)

    settings = tmp_path / "robots.toml"
    known = RobotsConfig(1, 1, market.config.instruments, market.config.users)
    settings.write_text(to_toml(known), encoding="utf-8")
    venue = mock.Mock(nodes=[], folder=mock.Mock(path=tmp_path), settings_of=lambda _: settings)
    venue.requests().ask = ask
    venue._check_alive.side_effect = lambda *_, **__: market.sleep(0.05)
    LocalVenue._wait_market(venue, 0)
    assert {one.instrument_id for one in asked if isinstance(one, GetBook)} == set(range(1, 9))


def test_facts_are_dropped_where_nobody_compares_them() -> None:
    """A crowd that trades for days would fill the memory with them."""
    crowd = Crowd(up_robots.demo_config(1), seed=1, rate=10, on_accepted=lambda _: None)
    robot = crowd.robots[0]
    robot.entered.append(7)
    crowd.drop_facts()
    assert not robot.entered
    assert len(robot.seen) == 0

"""Gives each pytest-xdist worker its own share of the ports from which venues choose.

A venue's ports look free before its start and while a test has killed a process, so the workers
must not choose from one range. `oms/datadir/ports.py` reads the variable that this plugin sets,
also in child processes. `pytest_quorate.venue` registers the plugin, which imports none of `oms`.
"""

import itertools
import os
from typing import Final, Protocol

import pytest

_RANGE_VARIABLE: Final = "OMS_PORTS"
_SHARE_VARIABLE: Final = "QUORATE_PORT_SHARE"
_OWNERS: Final[pytest.StashKey[dict[str, int]]] = pytest.StashKey()


class _Worker(Protocol):
    """The controller's view of a worker."""

    config: pytest.Config
    workerinput: dict[str, str | int]


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: _Worker) -> None:
    """Assign the first unused share. The replacement of a crashed worker gets the old one."""
    owners = node.config.stash.setdefault(_OWNERS, {})
    number = next(number for number in itertools.count() if number not in owners.values())
    owners[str(node.workerinput["workerid"])] = number
    whole = f"{os.environ.get(_RANGE_VARIABLE, '').strip()}:"
    inherited = os.environ.get(_SHARE_VARIABLE, "")  # Another run's worker may have started us.
    divided = inherited if inherited.startswith(whole) else whole
    node.workerinput[_SHARE_VARIABLE] = f"{divided} {number}/{node.workerinput['workercount']}"


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: _Worker, error: object) -> None:
    if error is not None:
        node.config.stash.get(_OWNERS, {}).pop(str(node.workerinput["workerid"]), None)


def pytest_configure(config: pytest.Config) -> None:
    if share := getattr(config, "workerinput", {}).get(_SHARE_VARIABLE):
        os.environ[_SHARE_VARIABLE] = share

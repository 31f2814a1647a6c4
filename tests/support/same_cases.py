"""Makes a run's cases depend on its seed, and not on the shell or the clone that it runs in.

tests/conftest.py calls `configure` before the plugin of Hypothesis reads its options. Workers
inherit the environment of the process that starts them.
"""

import os
from typing import Final

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from tests.support.seeds import FIXED_SEED, seed_of_this_run

_PROFILE: Final = "quorate"
_VENUE_VARIABLES: Final = ("OMS_DATA", "OMS_CLUSTER")  # The manual tells users to export these.


def configure(config):
    seed = seed_of_this_run()
    if not (seed.isascii() and seed.isdigit()):
        raise pytest.UsageError(f"QUORATE_SEED must be a whole number, not {seed!r}")
    os.environ["QUORATE_SEED"] = seed
    for name in _VENUE_VARIABLES:
        os.environ.pop(name, None)
    _reach_loopback_without_a_proxy()
    _configure_hypothesis(config, seed)


def _reach_loopback_without_a_proxy():
    """A proxy stays in effect for the tests that download packages."""
    exempt = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or ""
    proxies = {name.lower() for name in os.environ if name.lower().endswith("_proxy")}
    if proxies - {"no_proxy"} and exempt != "*":
        hosts = dict.fromkeys(filter(None, [*exempt.split(","), "127.0.0.1", "localhost"]))
        os.environ["no_proxy"] = os.environ["NO_PROXY"] = ",".join(hosts)


def _configure_hypothesis(config, seed):
    """Its defaults differ on a CI service, replay earlier failures, and fail on a busy host."""
    settings.register_profile(
        _PROFILE,
        derandomize=False,
        database=None,
        deadline=None,
        print_blob=True,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile(_PROFILE)
    if config.getoption("--hypothesis-seed", None) is None:
        config.option.hypothesis_seed = seed
    if seed == FIXED_SEED:
        _ignore_constants_in_the_source()


def _ignore_constants_in_the_source():
    """Hypothesis also draws the literals of imported modules, and has no setting against that.

    Those depend on the tests that ran before, and on the names of the clone's parent directories.
    `test_same_cases.py` fails if this replacement has no effect in a later version.
    """
    providers.is_local_module_file = lambda _path: False

"""A venue that the command `oms up` of any checkout has started, with all its default processes."""

import contextlib
import json
import math
import os
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final
from unittest import mock

import msgspec
from msgspec.structs import replace

from oms.admin.samples import new_login, replay_config
from oms.config import VenueConfig
from oms.datadir.folder import to_toml
from oms.datadir.guardian import guarded_folder
from oms.local.venue import LocalVenue
from oms.messages.records import RULES_KNOWN
from perf.bench_fix import SYMBOL

SESSIONS_PER_GATEWAY: Final = 500


def load_config(sessions: int) -> VenueConfig:
    """Return a configuration with this many traders, followed by a user who does not trade."""
    config = replay_config(symbol=SYMBOL.decode())
    *firms, idle_firm = (account.firm for account in config.accounts)
    users = [new_login(f"T{number}", "REPLAY", firms) for number in range(sessions)]
    users.append(new_login("IDLE", "REPLAY", [idle_firm]))
    capacity = replace(config.capacity, users_max=sessions + 16, sessions_max=4 * sessions + 64)
    return replace(config, users=users, capacity=capacity)


@contextlib.contextmanager
def started_venue(build: Path, config: VenueConfig, *options: str) -> Iterator[LocalVenue]:
    """Run `oms up` with the options, and add OUCH gateways if the traders need more than one."""
    with guarded_folder() as folder:
        data, config_file = folder / "venue", folder / "config.toml"
        config_file.write_text(_as_toml(config))
        run = partial(run_oms, build, data)
        run("up", "--config", str(config_file), *options)
        try:
            for _ in range(1, math.ceil((len(config.users) - 1) / SESSIONS_PER_GATEWAY)):
                run("gateway", "add", "--protocol", "binary")
            yield LocalVenue.open(data)
        finally:
            run("down", "--now")


def run_oms(build: Path, data: Path, *words: str) -> None:
    """Run a checkout's command `oms` on a data directory."""
    command = [str(build / ".venv/bin/oms"), *words, "--data", str(data)]
    environment = {**os.environ, "PYTHONPATH": str(build)}
    subprocess.run(command, cwd=build, env=environment, check=True, stdout=subprocess.DEVNULL)


def rules_of(build: Path) -> contextlib.AbstractContextManager[object]:
    """Within this context, a new venue gets the newest rule version that a checkout can run."""
    program = "from oms.messages.records import RULES_KNOWN; print(RULES_KNOWN)"
    newest = subprocess.check_output([build / ".venv/bin/python", "-c", program], cwd=build)
    return mock.patch("oms.admin.genesis.RULE_VERSION", min(int(newest), RULES_KNOWN))


def _as_toml(config: VenueConfig) -> str:
    """Write only the keys that the benchmarks set, so that older releases accept the file."""
    parts = [f"participants = {json.dumps(config.participants)}\n"]
    parts.append(f"[capacity]\n{to_toml(config.capacity)}")
    for name in ("fees", "instruments", "accounts", "users"):
        for table in msgspec.to_builtins(getattr(config, name)):
            parts.append(f"[[{name}]]")
            parts += [f"{key} = {json.dumps(value)}" for key, value in table.items() if value]
    return "\n".join(parts)

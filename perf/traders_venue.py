"""A venue of one node without rate limits, in which each trader has a separate account.

bench_protocols.py measures the CPU time of its processes.
"""

import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

from msgspec.structs import replace

from oms.admin.samples import new_login
from oms.config import AccountConfig, InstrumentConfig, VenueConfig
from oms.config.fix import FixConfig
from oms.datadir.folder import load_gateway, to_toml
from oms.datadir.guardian import guarded_folder
from oms.local import authority
from oms.local.venue import LocalVenue
from oms.runtime.atomic_files import write_whole
from perf.bench_fix import PRICE, SYMBOL
from perf.bench_http import NO_LIMIT
from perf.started_venue import run_oms


def traders_config(count: int) -> VenueConfig:
    codes, symbol = [f"A{number:03X}" for number in range(count)], SYMBOL.decode()
    return VenueConfig(
        instruments=[InstrumentConfig(symbol, str(PRICE // 10_000))],
        participants=["TRADERS"],
        accounts=[
            AccountConfig(code, "TRADERS", cash="1000000000", shares={symbol: 1_000_000})
            for code in codes
        ],
        users=[new_login(f"U{code}", "TRADERS", [code]) for code in codes],
        fix=FixConfig(wire_log=False),
    )


@contextmanager
def traders_venue(
    build: Path, config: VenueConfig, others: Sequence[str], encrypted: Sequence[str] = ()
) -> Iterator[LocalVenue]:
    """Run the venue with a checkout's code.

    `others` are the protocols of its gateways besides g1. The gateways in `encrypted` use TLS.
    """
    with guarded_folder() as folder:
        data = folder / "venue"
        with closing(LocalVenue.format(data, config, node_count=1, others=others)) as venue:
            for gateway in venue.folder.venue.gateways:
                if gateway.protocol in {"http", "grpc"}:
                    settings = load_gateway(venue.folder, gateway.name)
                    lifted = replace(settings, orders_per_second=NO_LIMIT)
                    write_whole(venue.folder.gateway_settings(gateway.name), to_toml(lifted))
            for name in encrypted:
                write_whole(file := folder / f"{name}.pem", authority.issue(data, name, []))
                settings = replace(load_gateway(venue.folder, name), tls_certificate=str(file))
                write_whole(venue.folder.gateway_settings(name), to_toml(settings))
        try:
            run_oms(build, data, "up", "--no-history")
            with closing(LocalVenue.open(data)) as venue:
                yield venue
        finally:
            run_oms(build, data, "down", "--now")


def cpu_us(pid: int) -> float:
    """The CPU time of all threads of a process, from its clock on Linux."""
    return time.clock_gettime_ns(~pid << 3 | 2) / 1_000

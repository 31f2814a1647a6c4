"""The commands of `make benchmarks`, with the most important first.

run_benchmarks.py runs them. perf/README.md and perf/results.md have their figures, and quote each
command. `$WORK` is a directory for generated inputs, and every other variable is a recording.
"""

from typing import Final, NamedTuple


class Command(NamedTuple):
    """A command line that begins with `oms`, or with a program of this directory."""

    text: str
    has_target: bool = False  # It prints its figures, and exits with code 1 if it misses a target.
    modules: tuple[str, ...] = ()  # The optional packages that it requires.
    limit_s: float = 400
    uses_stderr: bool = False  # It prints its figures to standard error.


RECORDINGS: Final = {
    "APPLE": "AAPL_2012-06-21_34200000_37800000_message_50.csv",
    "AMAZON": "AMZN_2012-06-21_34200000_57600000_message_1.csv",
    "AMAZON_BOOK": "AMZN_2012-06-21_34200000_57600000_orderbook_1.csv",
    "EMINI": "esh4-glbx-mdp3-20231225.mbo.dbn.zst",
    "APPLE_LEVELS": "aapl.mbp-10.csv",
    "BTC_FUTURE": "usdm_btcusdt.gz",
    "BTC_SPOT": "spot_btcusdt_0809.gz",
    "ETH_PERPETUAL": "cm_ethusd_perp.gz",
}

BENCHMARKS: Final = {
    "production": [Command("bench_production.py", has_target=True, limit_s=1_500)],
    "open-orders": [Command("bench_open_orders.py", has_target=True, limit_s=900)],
    "quickfixj": [Command("peers/quickfixj.py", has_target=True, limit_s=1_200)],
    "aeron": [Command("peers/aeron.py", has_target=True, limit_s=900)],
    "exchange-core": [Command("peers/exchange_core.py")],
    "gateways": [Command("bench_gateways.py", has_target=True)],
    "latency": [
        Command("bench_full.py --rounds 6 --seconds 4"),
        Command("bench_full.py --idle-clients --rounds 3 --seconds 4"),
        Command("bench_wire.py --floor --rate 300 --seconds 4"),
    ],
    "throughput": [Command("oms replay $APPLE --repeat 20 --json")],
    "flows": [Command("bench_flows.py", has_target=True)],
    "failover": [Command("bench_failover.py --kills 50 --stops 10", has_target=True)],
    "loading": [
        Command(
            "bench_load.py --rounds 15 --recording $APPLE",
            has_target=True,
            modules=("hftbacktest", "polars", "pyarrow"),
        )
    ],
    "strategies": [Command("bench_lab.py --recording $APPLE", modules=("hftbacktest", "numba"))],
    "long-day": [
        Command("day_memory.py", has_target=True, modules=("pyarrow",)),
        Command("report_memory.py", has_target=True, modules=("pyarrow",), limit_s=600),
    ],
    "agreement": [
        Command("compare_mbo.py $EMINI", has_target=True),
        Command("level_agreement.py $BTC_FUTURE --binance"),
        Command("level_agreement.py $BTC_SPOT --binance"),
        Command("level_agreement.py $ETH_PERPETUAL --binance"),
        Command("level_agreement.py $APPLE_LEVELS"),
        Command("level_agreement.py $AMAZON --orderbook $AMAZON_BOOK"),
    ],
    "postgresql": [Command("bench_postgres.py", has_target=True)],
    "saturation": [Command("bench_saturation.py", has_target=True)],
    "sessions": [Command("bench_full.py --sessions 1000 --rounds 3 --seconds 8")],
    "disk": [Command("bench_history.py --days --commands 80000"), Command("bench_disk.py")],
    "engine": [
        Command("workload.py exch $WORK/exch.bin --ops 2000000"),
        Command("bench_engine.py --workload $WORK/exch.bin --rounds 10"),
        Command("workload.py equity $WORK/equity.bin --ops 500000"),
        Command("bench_engine.py --workload $WORK/equity.bin --rounds 10"),
        Command("workload.py sweep $WORK/sweep.bin --ops 500000"),
        Command("bench_engine.py --workload $WORK/sweep.bin --rounds 10"),
        Command("bench_least.py --workload $WORK/sweep.bin"),
        Command("workload.py sparse $WORK/sparse.bin --ops 500000"),
        Command("bench_engine.py --workload $WORK/sparse.bin --rounds 10"),
    ],
    "engine-ids": [
        Command("workload.py equity $WORK/wide.bin --ops 100000 --symbols 100 --live 5000"),
        Command("bench_ids.py --workload $WORK/wide.bin --target 3.5", has_target=True),
    ],
    "width": [Command("bench_width.py --rounds 3", has_target=True, modules=("grpc",))],
    "day-commands": [Command("bench_width.py --commands --rounds 3")],
    "engine-apple": [
        Command("workload.py lobster $APPLE $WORK/apple.bin $WORK/apple-feed.bin"),
        Command("bench_engine.py --workload $WORK/apple.bin --rounds 10"),
    ],
    "size": [Command("bench_size.py", has_target=True)],
    "growth": [Command("bench_growth.py", has_target=True)],
    "request-cost": [
        Command("bench_request_cost.py", has_target=True, modules=("grpc",), limit_s=2_400)
    ],
    "fix": [Command("bench_fix.py --rounds 3", has_target=True)],
    "http": [Command("bench_http.py --rounds 5", has_target=True)],
    "grpc": [Command("bench_grpc.py --rounds 3", has_target=True, modules=("grpc",))],
    "busy-latency": [Command("bench_full.py --rate 10000 --rounds 4 --seconds 3")],
    "longest-entries": [
        Command("worst_entry.py", has_target=True),
        Command("worst_entry.py --fill 1000 --instruments 100000 --rounds 3", has_target=True),
        Command("worst_entry.py --positions 65536", has_target=True),
        Command("worst_entry.py --holders 5000", has_target=True),
        Command("worst_entry.py --bust 65535", has_target=True),
        Command("worst_entry.py --call 200000 --depth 100000 --rounds 3", has_target=True),
        Command("worst_day.py --instruments 100000 --rounds 2", has_target=True),
    ],
    "restart": [Command("bench_restart.py --rounds 3", has_target=True)],
    "fills": [Command("bench_fills.py --rounds 5", has_target=True, limit_s=900)],
    "reports": [
        Command("bench_history.py --commands 800000"),
        Command("bench_history.py --live 10000 --seconds 10"),
        Command("bench_export.py --commands 800000", modules=("pyarrow",)),
    ],
    "pages": [Command("bench_reports.py --keep $WORK --fills 10000 100000", has_target=True)],
    "replay": [
        Command("oms replay $AMAZON --json"),
        Command("oms replay $AMAZON --levels 0 --json"),
    ],
    "research": [
        Command("bench_research.py --messages 1000000 --recording $APPLE", modules=("gymnasium",))
    ],
    "etcd": [Command("peers/etcd.py --rounds 2 --seconds 2 --warm-up 0.5")],
    "backup": [Command("bench_backup.py --commands 1000000 --seconds 5")],
    "market-data": [Command("bench_feeds.py --rounds 3")],
    "crowd": [Command("bench_crowd.py", has_target=True, limit_s=600)],
    "bots": [Command("bench_dialects.py", has_target=True)],
    "demo": [Command("oms demo --seconds 10", uses_stderr=True)],
    "day-change": [Command("bench_day_change.py --rounds 2", has_target=True, limit_s=600)],
    "gateway-memory": [Command("bench_gateway_memory.py", limit_s=1_800)],
    "stalls": [Command("bench_stalls.py", has_target=True)],
    "syncs": [Command("bench_syncs.py --rounds 2 --seconds 2", has_target=True)],
    "pauses": [Command("bench_pauses.py --seconds 20")],
    "idle": [Command("bench_rest.py --seconds 10"), Command("bench_start.py", modules=("grpc",))],
    "distance": [Command("bench_distance.py --rounds 2 --seconds 3")],
    "pinning": [Command("bench_pin.py --rounds 6")],
    "protocols": [Command("bench_protocols.py", modules=("grpc",))],
    "tls": [Command("bench_protocols.py --tls --rounds 30", modules=("grpc",))],
    "cancels": [Command("bench_cancels.py --rounds 1", has_target=True)],
    "api-orders": [Command("bench_api_orders.py", modules=("grpc", "requests"))],
    "log": [Command("bench_raft.py --engine")],
    "check": [Command("bench_check.py --operations 200000", has_target=True)],
    "steady": [Command("bench_steady.py --minutes 2", has_target=True)],
    "chaos": [Command("oms chaos --minutes 15 --seed 2036 --save $WORK/chaos", limit_s=1_500)],
}

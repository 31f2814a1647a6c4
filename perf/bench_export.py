"""How fast `oms report` writes a log file's fills, trades and orders to Parquet.

Run by hand. The log is the synthetic flow of `oms replay`, or the file given with --log. Each
figure is the CPU time or the peak memory of a whole process, including its start.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

lazy from pyarrow.parquet import read_metadata

from perf import order_flow
from perf.figures import Figures, show

NOW_NS: Final = 1_772_461_800_000_000_000
ALL_DAYS: Final = ("--to", "2999-12-31")
_KIB_PER_MIB: Final = 1 << 10


def main() -> int:
    parser = argparse.ArgumentParser(description="Measure the export of a log file to Parquet.")
    parser.add_argument("--commands", type=int, default=800_000, help="each has about 1.25 events")
    parser.add_argument("--entry-commands", type=int, default=1)
    parser.add_argument("--log", type=Path, help="an existing log file, instead")
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        log = arguments.log or Path(folder) / "log.raw"
        if arguments.log is None:
            # A child's peak memory starts at that of its parent, so this process must stay small.
            with ProcessPoolExecutor(1) as pool:
                pool.submit(write_log, log, arguments.commands, arguments.entry_commands).result()
        show(measure(log, Path(folder)), as_json=arguments.json)
    return 0


def write_log(path: Path, commands: int, entry_commands: int) -> None:
    with path.open("wb") as file:
        file.writelines(order_flow.opening_entries(NOW_NS))
        file.writelines(order_flow.order_entries(1, commands, NOW_NS, entry_commands))


def measure(log: Path, folder: Path) -> Figures:
    """Export the three reports of a log into the folder."""
    files = {name: folder / f"{name}.parquet" for name in ("fills", "trades", "orders")}
    used = {name: _export(name, log, out) for name, out in files.items()}
    orders = read_metadata(files["orders"]).num_rows
    figures: dict[str, object] = {"orders": orders}
    for name, (cpu_s, peak_mib) in used.items():
        figures[f"{name} to Parquet: CPU s"] = round(cpu_s, 2)
        figures[f"{name} to Parquet: orders/s"] = round(orders / cpu_s)
        figures[f"{name} to Parquet: peak memory, MiB"] = peak_mib
    return figures


def _export(name: str, log: Path, out: Path) -> tuple[float, int]:
    """The CPU seconds and the peak memory in MiB of one export."""
    words = ["report", name, "--file", str(log), "--out", str(out), *ALL_DAYS]
    with subprocess.Popen([sys.executable, "-m", "oms.cli.main", *words]) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise subprocess.CalledProcessError(os.waitstatus_to_exitcode(status), process.args)
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss // _KIB_PER_MIB


if __name__ == "__main__":
    sys.exit(main())

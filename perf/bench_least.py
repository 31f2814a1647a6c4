#!/usr/bin/env python3
"""How far the engine is from the least that deep sweeps can cost on this machine.

    python perf/bench_least.py --workload FILE [--rounds N] [--json]

Beside the engine runs a program of three hundred lines of C that can do this one flow and nothing
else (least_sweep.c), with the same records coming in. Its events must be the engine's, byte for
byte; then both take turns, and each entry counts with its least time over all rounds, as in
compare_builds.py. Needs a C compiler (`cc`, or CC's value) and an x86-64 processor with AES.
"""

import argparse
import ctypes
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

import numpy as np
import numpy.typing as npt

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms._core.engine import Engine
from oms.bounds import COMMAND_BYTES, EVENT_BYTES
from oms.messages.enums import EventKind
from oms.messages.event_dtype import EVENT_DTYPE
from perf.bench_engine import first_pass, opening, pack_entries, read_workload
from perf.compare_builds import Times, timed
from perf.figures import show

SOURCE: Final = Path(__file__).with_name("least_sweep.c")
FLAGS: Final = ("-std=gnu23", "-O3", "-maes", "-fno-strict-aliasing", "-shared", "-fPIC")
PARTIES: Final = 16  # as in the program
BATCH: Final = 256
EVENTS_MAX: Final = 1 << 16  # of one entry
Words = npt.NDArray[np.uint64]


class Least:
    """The program, compiled for this run."""

    def __init__(self, folder: Path) -> None:
        """Raises: subprocess.CalledProcessError."""
        library = folder / "least.so"
        compiler = os.environ.get("CC", "cc")
        subprocess.run([compiler, *FLAGS, "-o", library, SOURCE], check=True)
        self._program = ctypes.CDLL(str(library))
        self._program.least_apply.restype = ctypes.c_uint64
        self._events = np.zeros(EVENTS_MAX * EVENT_BYTES + 64, np.uint8)
        at = self._events.ctypes.data
        self._events_at = ctypes.c_void_p(at + -at % 64)

    def start(self, start: Words) -> None:
        """Forget everything."""
        self._program.least_start(ctypes.c_void_p(start.ctypes.data))

    def apply(self, entry: bytes) -> bytes:
        """One entry; its events. Raises: ValueError for what it cannot do."""
        count = self._program.least_apply(entry, ctypes.c_uint64(len(entry)), self._events_at)
        if count > EVENTS_MAX:
            raise ValueError("the file asks for more than deep sweeps; make one as `sweep`")
        return ctypes.string_at(self._events_at, count * EVENT_BYTES)

    def round(self, entries: bytes, sizes: Words, least_ns: Times) -> None:
        """All entries, each with the least time it ever took."""
        self._program.least_round(
            entries, ctypes.c_void_p(sizes.ctypes.data), ctypes.c_uint64(len(sizes)),
            self._events_at, ctypes.c_void_p(least_ns.ctypes.data),
        )  # fmt: skip


def standing(before: list[bytes]) -> Words:
    """Where the engine stands behind the opening entries, as `Start` of the program wants it: one
    instrument, accounts alike.
    """
    engine = Engine()
    told = b""
    for index, entry in enumerate(before, 1):
        engine.apply(index, entry)
        told += engine.events()
    events = np.frombuffer(told, EVENT_DTYPE)
    [instrument] = engine.directory().instruments
    account = engine.account(1)
    assert account is not None
    topic_seq = events["topic_seq"][events["kind"] >= EventKind.TRADE].max(initial=0)
    out_seqs = [events["out_seq"][events["session_id"] == n].max(initial=0) for n in range(PARTIES)]
    return np.array(
        [
            engine.event_seq, topic_seq, engine.last_timestamp_ns, instrument.reference_price,
            instrument.price_collar_bps, account.cash, account.positions[0].qty, *out_seqs,
        ],
        np.uint64,
    )  # fmt: skip


def difference(least: Least, before: list[bytes], entries: list[bytes]) -> str:
    """Where the events of the two differ first; "": nowhere."""
    engine = Engine()
    for index, entry in enumerate(before, 1):
        engine.apply(index, entry)
    for index, entry in enumerate(entries, len(before) + 1):
        engine.apply(index, entry)
        ours, its = engine.events(), least.apply(entry)
        if ours != its:
            words = zip(np.frombuffer(ours, np.uint64), np.frombuffer(its, np.uint64), strict=False)
            at = next((i for i, (one, other) in enumerate(words) if one != other), len(its) // 8)
            return f"they differ in entry {index}, event {at // 16}, word {at % 16}"
    return ""


def main() -> int:
    """Nanoseconds an operation of both, and their ratio."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--workload", type=Path, required=True, help="made as `sweep`")
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--operations", type=int, default=400_000, help="of the file, at most")
    parser.add_argument("--json", action="store_true")
    asked = parser.parse_args()
    workload = read_workload(asked.workload)
    records = workload.records[: workload.warm + asked.operations]
    before = opening(workload)
    commands = first_pass(workload._replace(records=records), before).commands
    warm, entries = (
        pack_entries(part, BATCH)
        for part in (
            commands[: workload.warm * COMMAND_BYTES],
            commands[workload.warm * COMMAND_BYTES :],
        )
    )
    start = standing(before)
    sizes = np.array([len(entry) for entry in entries], np.uint64)
    least_ns = np.full((2, len(entries)), 1 << 62, np.int64)
    with tempfile.TemporaryDirectory() as folder:
        least = Least(Path(folder))
        least.start(start)
        try:
            wrong = difference(least, before, warm + entries)
        except ValueError as error:
            wrong = str(error)
        if wrong:
            print(f"no figure: {wrong}", file=sys.stderr)
            return 1
        for _ in range(asked.rounds):
            least.start(start)
            for entry in warm:
                least.apply(entry)
            least.round(b"".join(entries), sizes, least_ns[0])
            times, _digest = timed(Engine, before + warm, entries)
            least_ns[1] = np.minimum(least_ns[1], times)
    operations = len(commands) // COMMAND_BYTES - workload.warm
    figures = [round(float(times.sum()) / operations, 1) for times in least_ns]
    show(
        {
            "least_ns_per_op": figures[0], "engine_ns_per_op": figures[1],
            "ratio": round(figures[1] / figures[0], 2),
        },
        as_json=asked.json,
    )  # fmt: skip
    return 0


if __name__ == "__main__":
    sys.exit(main())

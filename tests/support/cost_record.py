"""Reads and writes `tests/costs.txt`, which contains CI's budget and the cost of each test file.

The budget uses the CPU times, and the scheduler uses the durations.
"""

from pathlib import Path
from typing import Final, NamedTuple

COSTS: Final = "tests/costs.txt"
_HEADER: Final = """\
# The budget of the CI list, and then each file's CPU time and duration. All figures are seconds on
# the host that made the first record. A budget of 0 means that the next record is the first.
# `./scripts/test --record-costs` writes this file (tests/README.md, The budget).
"""


class Cost(NamedTuple):
    cpu_s: float
    duration_s: float


class CostRecord(NamedTuple):
    budget_s: int
    files: dict[str, Cost]


def total_cpu_s(files: dict[str, Cost]) -> float:
    return sum(cost.cpu_s for cost in files.values())


def read_costs(root: Path) -> CostRecord:
    lines = (root / COSTS).read_text("utf-8").splitlines()
    [_, budget_s], *rows = (line.split() for line in lines if line and not line.startswith("#"))
    files = {file: Cost(float(cpu_s), float(duration_s)) for cpu_s, duration_s, file in rows}
    return CostRecord(int(budget_s), files)


def write_costs(root: Path, record: CostRecord) -> None:
    rows = [
        f"{cost.cpu_s:.1f} {cost.duration_s:.1f} {file}\n"
        for file, cost in sorted(record.files.items())
    ]
    (root / COSTS).write_text(f"{_HEADER}budget {record.budget_s}\n{''.join(rows)}", "utf-8")

"""Reads which CPUs of a Linux host share a physical core and a socket.

Called by the commands that reserve or show cores. A CPU is one hardware thread, with the number
that Linux gives it. With simultaneous multithreading (SMT), a physical core has several CPUs.
"""

from collections.abc import Iterable
from pathlib import Path
from typing import Final, NamedTuple

SYSFS: Final = Path("/sys/devices/system/cpu")


class Core(NamedTuple):
    """A physical core, with its online CPUs in ascending order."""

    socket: int
    cpus: tuple[int, ...]


def read_cores(sysfs: Path = SYSFS) -> list[Core]:
    """Return the cores that have an online CPU. Raises: OSError, ValueError."""
    online = parse_cpus((sysfs / "online").read_text("ascii"))
    cores: set[Core] = set()
    for cpu in sorted(online):
        directory = sysfs / f"cpu{cpu}" / "topology"
        siblings = parse_cpus((directory / "thread_siblings_list").read_text("ascii"))
        socket = int((directory / "physical_package_id").read_text("ascii"))
        cores.add(Core(socket, tuple(sorted(siblings & online))))
    return sorted(cores)


def parse_cpus(text: str) -> set[int]:
    """Read the kernel's list format, such as "0-3,8". Raises: ValueError."""
    cpus: set[int] = set()
    for part in text.strip().split(","):
        first, _, last = part.partition("-")
        cpus.update(range(int(first), int(last or first) + 1))
    return cpus


def format_cpus(cpus: Iterable[int]) -> str:
    """Write the kernel's list format, which `taskset -c` also accepts."""
    runs: list[tuple[int, int]] = []
    for cpu in sorted(set(cpus)):
        if runs and runs[-1][1] == cpu - 1:
            runs[-1] = (runs[-1][0], cpu)
        else:
            runs.append((cpu, cpu))
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in runs)

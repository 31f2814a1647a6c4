"""Delays the packets that a test router forwards, on kernels with or without netem.

The caller must be in the namespace of `oms.check.chaos.networks.Router`. Forwarded packets are
routed through a TUN device, whose other end is this file as a child process. The router's own
packets, such as those of a client in the calling process, are not delayed.
"""

import fcntl
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

_DEVICE: Final = "delay"
_TUNSETIFF: Final = 0x400454CA
_IFF_TUN_NO_PI: Final = 0x1001
_PACKET_BYTES_MAX: Final = 2_048
# These come after the rules that cut a link, which have lower numbers.
_RULES: Final = (
    f"pref 900 iif {_DEVICE} lookup main",
    "pref 901 iif lo lookup main",
    "pref 902 lookup 9",
)
_NO_SOURCE_CHECK: Final = "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done"


@contextmanager
def delayed(round_trip_ms: float) -> Iterator[None]:
    """Add this round trip between all networks behind the router, for the duration of the block."""
    with open("/dev/net/tun", "r+b", buffering=0) as device:  # noqa: PTH123
        fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH", _DEVICE.encode(), _IFF_TUN_NO_PI))
        command = [sys.executable, "-I", __file__, str(device.fileno()), str(round_trip_ms / 2_000)]
        with subprocess.Popen(
            command, stdin=subprocess.PIPE, pass_fds=[device.fileno()], start_new_session=True
        ):
            _run(
                _NO_SOURCE_CHECK,
                f"ip link set {_DEVICE} up txqueuelen 20000",
                f"ip route add default dev {_DEVICE} table 9",
                *(f"ip rule add {rule}" for rule in _RULES),
            )
            try:
                yield
            finally:
                _run(*(f"ip rule del {rule}" for rule in reversed(_RULES)))


def _run(*commands: str) -> None:
    subprocess.run(["/bin/sh", "-ec", "\n".join(commands)], check=True)


def _forward(device: int, delay_s: float) -> None:
    """Return each packet after the delay, until the parent closes the standard input."""
    waiting: deque[tuple[float, bytes]] = deque()
    parent = sys.stdin.fileno()
    while True:
        timeout_s = max(0.0, waiting[0][0] - time.monotonic()) if waiting else None
        readable = select.select([device, parent], [], [], timeout_s)[0]
        if parent in readable:
            return
        if readable:
            waiting.append((time.monotonic() + delay_s, os.read(device, _PACKET_BYTES_MAX)))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(device, waiting.popleft()[1])


if __name__ == "__main__":
    _forward(int(sys.argv[1]), float(sys.argv[2]))

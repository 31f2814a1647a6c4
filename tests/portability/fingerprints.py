"""Prints, as JSON, values that must be the same on every processor.

test_arm64.py runs this program natively and under qemu. Its argument is tests/golden.
"""

import hashlib
import json
import lzma
import sys
from pathlib import Path

import msgspec

from oms._core.engine import Engine
from oms.lab import Market
from oms.plane.log import SessionBase


def released_log(golden: Path) -> dict[str, object]:
    released = msgspec.msgpack.decode(lzma.decompress((golden / "released_log.bin").read_bytes()))
    engine, digests = Engine(), {}
    for index, entry in enumerate(released["entries"], 1):
        engine.apply(index, entry)
        if index in released["digests"]:
            digests[index] = [engine.digest(), engine.state_digest()]
    assert digests == released["digests"]
    restored = Engine()
    restored.restore(released["snapshot"])  # An x86-64 processor wrote this snapshot.
    restored.verify()
    return {
        "digests": digests,
        "snapshot": hashlib.sha256(engine.snapshot()).hexdigest(),
        "restored digests": [restored.digest(), restored.state_digest()],
        "restored snapshot": hashlib.sha256(restored.snapshot()).hexdigest(),
    }


def lab_market() -> dict[str, object]:
    market = Market(robots=1000, seed=7)
    market.sleep(0.5)
    order = market.client("GUEST").enter("OAK", "BUY", 100, None)
    return {"order": order.wait().name, "digest": market.digest()}


def sealed_frames() -> list[str]:
    session, key = SessionBase(), bytes(range(32))
    session.peer_id, session.frame_bytes_max = "peer", 1_000
    session._use_keys(key, key)
    return [session.seal(bytes(range(size)), 7, 20261122).hex() for size in (0, 1, 16, 129, 256)]


if __name__ == "__main__":
    values = {
        "released log": released_log(Path(sys.argv[1])),
        "lab market": lab_market(),
        "sealed frames": sealed_frames(),
    }
    print(json.dumps(values, indent=2))

"""A folder of keys as venues have it whose keys are files, without any `cluster.toml`."""

import secrets
from collections.abc import Sequence
from pathlib import Path

from oms.wire.transport import keys


def make_keys(folder: Path, node_ids: Sequence[str]) -> None:
    """Everybody's, of a venue with these nodes."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    files = {keys.CLUSTER_KEY: secrets.token_bytes(keys.CLUSTER_KEY_BYTES)}
    names = [*map(keys.node_name, node_ids), *keys.VENUE_ROLES]
    for name, pair in keys.generate_apart(names).items():
        files |= {f"{name}.public": pair.public, keys.secret_file(name): pair.secret}
    for name, content in files.items():
        (folder / name).write_bytes(content)
        (folder / name).chmod(0o600)

"""The format version in `venue.toml`, which keeps earlier releases out of a data directory.

An earlier release rejects a log entry that raises the rules beyond its own, and would continue
with another state. The two formats differ in nothing else.
"""

import re
from pathlib import Path
from typing import Final

from oms.runtime.atomic_files import STAGED_SUFFIX, atomic_file

VENUE_FILE: Final = "venue.toml"
ANY_RELEASE: Final = 1
THIS_RELEASE: Final = 2  # The rules were raised by this release, or are newer than RULES_SERVED.
_OLD_LINE: Final = re.compile(rf"^format_version *= *{ANY_RELEASE}\b".encode(), re.MULTILINE)


def bar_earlier_releases(data: Path, node_id: str) -> None:
    """Raise the format version. Several nodes may do so at the same time. Raises: OSError."""
    path = data / VENUE_FILE
    content, count = _OLD_LINE.subn(b"format_version = %d" % THIS_RELEASE, path.read_bytes())
    if count:
        staged = path.with_name(f"{VENUE_FILE}.{node_id}{STAGED_SUFFIX}")
        with atomic_file(path, staged=staged) as file:
            file.write(content)

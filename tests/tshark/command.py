"""Runs tshark on a capture file."""

import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final

TIMEOUT_S: Final = 100
VALUE_SEPARATOR: Final = "|"  # between the values of a field that occurs repeatedly in a frame


def run_tshark(capture: Path, display_filter: str, options: Sequence[str]) -> bytes:
    """Return tshark's output. Raises: RuntimeError if tshark fails."""
    command = ["tshark", "-n", "-r", str(capture), "-Y", display_filter, *options]
    done = subprocess.run(command, capture_output=True, timeout=TIMEOUT_S, check=False)
    if done.returncode:
        error = done.stderr.decode(errors="replace").strip()
        raise RuntimeError(f"tshark exited with code {done.returncode}: {error}")
    return done.stdout


def read_fields(
    capture: Path, display_filter: str, options: Sequence[str], fields: Sequence[str]
) -> list[list[str]]:
    """Return the values of the fields for each frame that passes the filter."""
    output_options = ["-T", "fields", "-E", "occurrence=a", "-E", f"aggregator={VALUE_SEPARATOR}"]
    for name in fields:
        output_options += ["-e", name]
    output = run_tshark(capture, display_filter, [*options, *output_options])
    return [line.split("\t") for line in output.decode(errors="replace").splitlines()]

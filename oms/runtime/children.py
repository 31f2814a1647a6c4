"""The command line and the environment with which Quorate starts one of its own modules.

No file in the working directory may replace a module in such a process. The user's project may well
contain a `signal.py` or a `secrets.py`.
"""

import os
import sys
from pathlib import Path
from typing import Final

import oms

# For a venue's processes, which do no linear algebra. Otherwise, importing NumPy starts a thread
# for each core, and these threads spin before they sleep.
WITHOUT_BLAS_THREADS: Final = {"OPENBLAS_NUM_THREADS": "1"}


def module_command(module: str) -> list[str]:
    """Like `python -m`, but without the working directory on the module path."""
    return [sys.executable, "-P", "-m", module]


def child_environment() -> dict[str, str]:
    """This process's environment. PYTHONPATH leads to Quorate, but not to the working directory."""
    environment = dict(os.environ)
    entries = environment.pop("PYTHONPATH", "").split(os.pathsep)
    here = os.path.realpath(os.curdir) if _has_working_directory() else None
    entries = [entry for entry in entries if entry and os.path.realpath(entry) != here]
    root = Path(oms.__file__).parent.parent
    if root.name not in {"site-packages", "dist-packages"}:  # This is a source tree.
        entries = [str(root), *(entry for entry in entries if entry != str(root))]
    if entries:
        environment["PYTHONPATH"] = os.pathsep.join(entries)
    return environment


def _has_working_directory() -> bool:
    try:
        Path.cwd()
    except OSError:  # It has been removed.
        return False
    return True

"""Commands for tests that compile a source tree (CONTRIBUTING.md, Build cache).

The build cache only saves time. A build has the same result if the cache is empty or disabled.
"""

import shlex
import sys
from pathlib import Path
from typing import Final

from scripts.build_cache.compiler import configured_compiler

ROOT: Final = Path(__file__).resolve().parents[2]
CACHED: Final = (sys.executable, str(ROOT / "scripts/build_cache"))
BUILD_IN_PLACE: Final = (*CACHED, "setup.py", "-q", "build_ext", "--inplace")


def unoptimized_compiler(directory: Path, compiler: str = "") -> str:
    """Write a wrapper that overrides setup.py's optimization level, and return a value for CC."""
    wrapper = directory / "cc"
    flags = "-O0 -Wno-misleading-indentation"  # Earlier releases do not disable this slow check.
    wrapper.write_text(f'#!/bin/sh\nexec {compiler or configured_compiler()} "$@" {flags}\n')
    wrapper.chmod(0o755)
    return shlex.quote(str(wrapper))

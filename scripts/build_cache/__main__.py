"""Runs a build tool through the build cache (CONTRIBUTING.md, Build cache).

python scripts/build_cache setup.py ARGUMENT...    Run the working directory's setup.py.
python scripts/build_cache cython ARGUMENT...      Run Cython in the directory of setup.py.
python scripts/build_cache cc COMPILER ARGUMENT... Run a C compiler.
python scripts/build_cache mypy STATE ARGUMENT...  Run mypy with the cache directory STATE.
"""

import runpy
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from scripts.build_cache import compiler, extensions
from scripts.build_cache.store import configured_store


def main() -> int:
    """Return the tool's exit status."""
    match sys.argv[1:]:
        case ["setup.py", *_]:
            del sys.argv[0]
            sys.path[:2] = [str(Path.cwd())]  # The tree that is built may not be this clone.
            extensions.enable()
            runpy.run_path("setup.py", run_name="__main__")
            return 0
        case ["cython", *arguments]:
            sys.path[:2] = [str(Path.cwd())]  # Cython also searches this path for .pxd files.
            extensions.run_cython(configured_store(), arguments)
            return 0
        case ["cc", program, *arguments]:
            return compiler.run_compiler(configured_store(), [program, *arguments])
        case ["mypy", state, *arguments]:
            # Its imports would slow down every call of the compiler.
            from scripts.build_cache.type_check import run_mypy  # noqa: PLC0415

            return run_mypy(configured_store(), Path(state), arguments)
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main())

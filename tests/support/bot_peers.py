"""Installs the third-party clients that the programs in tests/bot_peers use.

Each client is installed into a temporary directory. If `QUORATE_BOT_PEERS` names a directory, the
clients are installed there instead, and later runs use them again.
"""

import os
import shutil
from pathlib import Path

from tests.support.fix_engine import fetched

PEERS = Path(__file__).resolve().parents[1] / "bot_peers"


def installation_directory(tmp_path_factory):
    kept = os.environ.get("QUORATE_BOT_PEERS")
    directory = Path(kept).resolve() if kept else tmp_path_factory.getbasetemp() / "bot_peers"
    directory.mkdir(parents=True, exist_ok=True)
    return directory


def go_program(name, directory):
    fetched(["go", "build", "-o", str(directory / name), f"./{name}"], PEERS)
    return directory / name


def javascript_program(name, directory):
    shutil.copytree(PEERS / name, directory / name, dirs_exist_ok=True)
    if not (directory / name / "node_modules/.package-lock.json").exists():
        fetched(["npm", "ci", "--ignore-scripts"], directory / name)
    return directory / name / "main.js"


def python_with(name, directory, *conda_packages):
    """Return an interpreter with a client's requirements. NautilusTrader needs Python 3.12.

    Nothing is built from source, so a requirement without a wheel comes from conda-forge.
    """
    python = directory / name / "bin/python"
    if not python.exists():
        create = ["micromamba", "create", "--yes", "--quiet", "--prefix", str(directory / name)]
        fetched([*create, "-c", "conda-forge", "python=3.12", "pip", *conda_packages], directory)
    install = [str(python), "-m", "pip", "install", "--no-compile", "--only-binary", ":all:"]
    fetched([*install, "-r", "requirements.txt"], PEERS / name)
    return python

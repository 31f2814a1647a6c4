"""Quorate leaves the standard library alone, and keeps the user's files out of its processes."""

import os
import subprocess
import sys
from pathlib import Path

import oms
from oms.runtime.children import child_environment, module_command

ROOT = Path(oms.__file__).parent.parent
# It prints each attribute of an imported standard module, or of one of its classes, that importing
# all of Quorate has replaced.
FIND_CHANGES = """
import asyncio, decimal, importlib, json, logging, pickle, pkgutil, random, selectors, signal
import socket, sqlite3, ssl, subprocess, sys, threading, time, warnings
import typing_extensions  # Many libraries import this backport, which adjusts `typing` on purpose.

def attributes():
    modules = [one for name, one in sys.modules.items() if name in sys.stdlib_module_names]
    classes = [one for module in modules for one in vars(module).values() if isinstance(one, type)]
    return {
        (owner, name): value
        for owner in (*modules, *classes) for name, value in vars(owner).items() if callable(value)
    }

def settings():
    handlers = [signal.getsignal(number) for number in sorted(signal.valid_signals())]
    return handlers, logging.root.handlers[:], logging.root.level, repr(decimal.getcontext())

before, settings_before = attributes(), settings()
import oms
for module in pkgutil.walk_packages(oms.__path__, "oms."):
    if not module.name.startswith("oms.testvenue.bots.hook"):  # That runs only in a bot's process.
        importlib.import_module(module.name)
after = attributes()
print([key for key, value in before.items() if after.get(key) is not value])
assert settings() == settings_before
assert "pysyncobj" in sys.modules
"""


def test_importing_every_module_changes_nothing_in_the_standard_library():
    done = subprocess.run(
        [sys.executable, "-c", FIND_CHANGES], cwd=ROOT, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert done.stdout == "[]\n"


def test_a_child_ignores_the_working_directory_even_on_pythonpath(tmp_path, monkeypatch):
    (tmp_path / "signal.py").write_text("raise SystemExit('the wrong module')")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join([".", "", str(tmp_path), "/elsewhere"]))
    environment = child_environment()
    assert environment["PYTHONPATH"].split(os.pathsep) == [str(ROOT), "/elsewhere"]
    command = [*module_command("oms.service.main"), "--help"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr

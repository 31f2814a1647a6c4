"""Runs the commands of published.py one after the other, for `make benchmarks`.

    python -m perf.run_benchmarks [--recordings DIR] [--out DIR] [NAME ...]

Each benchmark gets a file with the release, the host, its commands and their output. A command that
fails or exceeds its time limit does not end the run, and leaves no process or temporary file. The
exit code is 1 if a selected benchmark has failed or missed a target.
"""

import argparse
import contextlib
import os
import platform
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from enum import IntEnum
from importlib.util import find_spec
from pathlib import Path
from string import Template
from typing import Final, NamedTuple, TextIO

from oms.datadir.guardian import guarded_folder
from oms.runtime.release import installed_version
from perf.disk import sync_alone
from perf.figures import progress
from perf.published import BENCHMARKS, RECORDINGS, Command

ROOT: Final = Path(__file__).resolve().parent.parent
RESULT: Final = "result: "  # It begins the last line of a complete file.


class Outcome(IntEnum):
    """A benchmark has the highest outcome of its commands."""

    MEASURED = 0
    SKIPPED = 1
    MISSED = 2
    FAILED = 3


class Result(NamedTuple):
    """The outcome of one command. Every outcome except MEASURED has a reason."""

    outcome: Outcome
    reason: str = ""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(BENCHMARKS))
    parser.add_argument("--recordings", type=Path, help="a directory with the recordings")
    parser.add_argument("--out", type=Path, default=ROOT / "build/benchmarks")
    options = parser.parse_args()
    if unknown := [name for name in options.names if name not in BENCHMARKS]:
        parser.error(f"unknown benchmark {unknown[0]}; choose from {', '.join(BENCHMARKS)}")
    if options.recordings and not options.recordings.is_dir():
        parser.error(f"--recordings {options.recordings} is not a directory")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    recordings = find_recordings(options.recordings) if options.recordings else {}
    options.out.mkdir(parents=True, exist_ok=True)
    outcomes = []
    for name in options.names or BENCHMARKS:
        progress(name)
        with (options.out / f"{name}.txt").open("w", buffering=1) as file:
            outcomes.append(run_benchmark(BENCHMARKS[name], recordings, file))
    summary = summarize(options.out, options.names or list(BENCHMARKS))
    (options.out / "summary.txt").write_text(summary)
    print(f"{summary}The figures are in {options.out}.")
    return int(max(outcomes) >= Outcome.MISSED)


def find_recordings(folder: Path) -> dict[str, Path]:
    return {
        variable: path
        for variable, name in RECORDINGS.items()
        for path in sorted(folder.resolve().rglob(name))
    }


def run_benchmark(
    commands: Sequence[Command], recordings: Mapping[str, Path], file: TextIO
) -> Outcome:
    began_s, results = time.monotonic(), list[Result]()
    with tempfile.TemporaryDirectory() as work:
        file.write(describe_host(Path(work)))
        values = {**recordings, "WORK": Path(work)}
        for command in commands:
            file.write(f"\n$ {command.text}\n")
            result = check_requirements(command, values) or run_command(command, values, file)
            file.write(f"{result.outcome.name.lower()} {result.reason}\n")
            results.append(result)
            if result.outcome in (Outcome.SKIPPED, Outcome.FAILED) and is_generator(command):
                break
    outcome = max(result.outcome for result in results)
    reasons = "; ".join(dict.fromkeys(result.reason for result in results if result.reason))
    took_s = time.monotonic() - began_s
    file.write(f"\n{RESULT}{outcome.name.lower():8} {took_s:4.0f} s  {reasons}\n")
    return outcome


def is_generator(command: Command) -> bool:
    """Whether the following commands read a file that this one writes."""
    return command.text.startswith("workload.py")


def check_requirements(command: Command, values: Mapping[str, Path]) -> Result | None:
    variables = Template(command.text).get_identifiers()
    missing = [f"the recording {RECORDINGS[name]}" for name in variables if name not in values]
    missing += [f"the package {name}" for name in command.modules if not find_spec(name)]
    return Result(Outcome.SKIPPED, f"requires {', '.join(missing)}") if missing else None


def run_command(command: Command, values: Mapping[str, Path], file: TextIO) -> Result:
    program, *words = (Template(word).substitute(values) for word in shlex.split(command.text))
    start = ["-m", "oms.cli.main"] if program == "oms" else [str(ROOT / "perf" / program)]
    with tempfile.TemporaryFile("w+") as stdout, tempfile.TemporaryFile("w+") as stderr:
        # A venue's processes leave the process group, so the folder's guardian ends them.
        with guarded_folder() as folder:
            process = subprocess.Popen(
                [sys.executable, *start, *words],
                env={**os.environ, "TMPDIR": str(folder)},
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
            )
            code = wait_or_kill(process, command.limit_s)
        stdout.seek(0)
        stderr.seek(0)
        figures, messages = stdout.read(), stderr.read()
    file.write(messages + figures)
    return classify(command, code, figures=figures, messages=messages)


def wait_or_kill(process: subprocess.Popen[bytes], limit_s: float) -> int | None:
    """Return the exit code, or None if the time has run out."""
    try:
        return process.wait(limit_s)
    except subprocess.TimeoutExpired:
        return None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def classify(command: Command, code: int | None, *, figures: str, messages: str) -> Result:
    if code is None:
        return Result(Outcome.FAILED, f"{command.text} exceeded {command.limit_s:g} s")
    if not figures and (skipped := re.search(r"^skipped: (.+)", messages, re.MULTILINE)):
        return Result(Outcome.SKIPPED, skipped[1])
    if code == 0 and (messages if command.uses_stderr else figures):
        return Result(Outcome.MEASURED)
    if code == 1 and figures and command.has_target and "Traceback" not in messages:
        return Result(Outcome.MISSED, f"a target of {command.text}")
    problem = f"exited with code {code}" if code else "printed no figures"
    return Result(Outcome.FAILED, f"{command.text} {problem}")


def describe_host(folder: Path) -> str:
    model = re.search(r"^model name\s*: (.+)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 30
    return (
        f"release: {installed_version()}, commit {describe_commit()}\n"
        f"time: {time.strftime('%Y-%m-%d %H:%M:%S %Z')}\n"
        f"host: {len(os.sched_getaffinity(0))} cores, {model[1] if model else platform.machine()}, "
        f"{memory_gib} GiB, load average {os.getloadavg()[0]:.1f}\n"
        f"system: {platform.platform()}, Python {sys.version}\n"
        f"fdatasync in microseconds: {sync_alone(folder)}\n"
    )


def describe_commit() -> str:
    words = ["git", "describe", "--always", "--dirty"]
    try:
        return subprocess.check_output(words, cwd=ROOT, text=True, stderr=subprocess.PIPE).strip()
    except OSError, subprocess.CalledProcessError:
        return "unknown"


def summarize(out: Path, selected: Sequence[str]) -> str:
    """One line for each benchmark that has a file, including those of earlier runs."""
    lines = []
    for name in BENCHMARKS:
        path = out / f"{name}.txt"
        if path.exists():
            last = path.read_text().rstrip().rpartition("\n")[2]
            result = last.removeprefix(RESULT) if last.startswith(RESULT) else "interrupted"
            lines.append(f"{name:16} {result}{'' if name in selected else ' (earlier run)'}\n")
    return "".join(lines)


if __name__ == "__main__":
    sys.exit(main())

"""Foreign FIX engines as processes: built here, given what to send, read line by line.

Used by the FIX tests in tests/integration. The programs are in tests/fix_peers; what they need
comes from their languages' registries, by their own clients. QuickFIX for C++ comes from Debian.
"""

import queue
import shutil
import subprocess
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

import pytest

PEERS = Path(__file__).resolve().parents[1] / "fix_peers"
PATIENCE_S = 110.0
# With these settings, an engine validates every message against its dictionary.
STRICT = {
    "ConnectionType": "initiator",
    "TargetCompID": "QUORATE",
    "HeartBtInt": "30",
    "ReconnectInterval": "1",
    "StartTime": "00:00:00",
    "EndTime": "00:00:00",
    "UseDataDictionary": "Y",
    "ValidateFieldsOutOfOrder": "Y",
    "ValidateUserDefinedFields": "Y",
    "AllowUnknownMsgFields": "N",
}

Message = dict[str, str]


def fetched(command: Sequence[str], cwd: Path) -> str:
    """What a command prints that may need a registry; without its tool or the registry, the test
    is skipped.
    """
    if shutil.which(command[0]) is None:
        pytest.skip(f"{command[0]} is not installed")
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode:
        said = (done.stdout + done.stderr).strip().splitlines() or ["without a word"]
        pytest.skip(f"{' '.join(command[:3])} failed: {said[0]}")
    return done.stdout


def build_quickfixj(directory: Path) -> list[str]:
    """Fetch QuickFIX/J, compile its peer, and return the command that runs the peer."""
    project = PEERS / "quickfixj"
    words = ["validate", "dependency:copy-dependencies", f"-DoutputDirectory={directory}"]
    fetched(["mvn", "-q", "-B", "-f", str(project / "pom.xml"), *words], directory)
    fetched(["javac", "-cp", f"{directory}/*", "-d", ".", str(project / "Peer.java")], directory)
    # A short run does not repay the optimizing compiler or the parallel garbage collector.
    options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    return ["java", *options, "-cp", f"{directory}/*:{directory}", "Peer"]


def build_quickfixgo(directory: Path) -> tuple[list[str], Path]:
    """Build the quickfixgo peer. Returns its command and the directory of its dictionaries."""
    project, program = PEERS / "quickfixgo", str(directory / "peer")
    fetched(["go", "list", "-deps", "."], project)
    subprocess.run(["go", "build", "-o", program, "."], cwd=project, check=True)
    where = ["go", "list", "-m", "-f", "{{.Dir}}", "github.com/quickfixgo/quickfix"]
    return [program], Path(fetched(where, project).strip()) / "spec"


def build_quickfixcpp(directory: Path) -> list[str]:
    """Compile the peer for the system's QuickFIX, and return the command that runs the peer."""
    if not Path("/usr/include/quickfix/Session.h").exists():
        pytest.skip("the Debian package libquickfix-dev is not installed")
    source, program = PEERS / "quickfixcpp" / "peer.cpp", str(directory / "peer")
    options = ["-std=c++14", "-Wno-deprecated", "-pthread"]
    subprocess.run(["g++", *options, "-o", program, str(source), "-lquickfix"], check=True)
    return [program]


def settings(path: Path, common: Mapping[str, str], sessions: Sequence[Mapping[str, str]]) -> Path:
    """The file that all engines of this family read."""
    parts = [("[DEFAULT]", common), *(("[SESSION]", session) for session in sessions)]
    lines = [line for head, its in parts for line in (head, *(f"{k}={v}" for k, v in its.items()))]
    path.write_text("\n".join(lines) + "\n")
    return path


class Engine:
    """One process; the messages that it prints are kept by BeginString."""

    def __init__(self, command: Sequence[str], log: Path) -> None:
        self._log = log
        with log.open("w") as errors:
            self._process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True
            )
        self._said: dict[str, queue.Queue[str]] = {}
        self.messages: list[tuple[str, str, Message]] = []  # BeginString, in or out
        self.received: list[tuple[str, str]] = []  # BeginString and text, which keeps the groups
        self.states: list[tuple[str, str]] = []  # BeginString, on or off
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self) -> None:
        assert self._process.stdout is not None
        for line in self._process.stdout:
            begin, _, said = line.rstrip("\n").partition(" ")
            way, _, text = said.partition(" ")
            if text:
                fields = [field.partition("=") for field in text.rstrip("|").split("|")]
                self.messages.append((begin, way, {tag: value for tag, _, value in fields}))
            if way in {"on", "off"}:
                self.states.append((begin, way))
            if way == "in":
                self.received.append((begin, text))
            if way != "out":
                self._said.setdefault(begin, queue.Queue()).put(said)

    def send(self, begin: str, message: str) -> None:
        """`35=D|11=a|...`, under the engine's next number."""
        assert self._process.stdin is not None
        self._process.stdin.write(f"{begin} {message}\n")
        self._process.stdin.flush()

    def until(self, begin: str, *words: str) -> Message:
        """The next line of the engine that has all these words, `on`, `off` or fields."""
        deadline = time.monotonic() + PATIENCE_S
        heard = []
        while (left_s := deadline - time.monotonic()) > 0:
            try:
                said = self._said.setdefault(begin, queue.Queue()).get(timeout=left_s)
            except queue.Empty:
                break
            heard.append(said)
            parts = said.removeprefix("in ").split("|")
            if set(words) <= set(parts):
                return dict(part.split("=", 1) for part in parts if "=" in part)
        raise AssertionError(f"{begin} {words}: heard {heard}\n{self._log.read_text()}")

    def refused(self) -> list[Message]:
        """What the engine has refused of ours."""
        return [one for _, way, one in self.messages if way == "out" and one["35"] in {"3", "j"}]

    def crash(self) -> None:
        """End the process without a Logout."""
        self._process.kill()
        self.close()

    def close(self) -> None:
        """It logs out."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.close()
        try:
            self._process.wait(PATIENCE_S)
        finally:
            self._process.kill()
            self._reader.join()
            self._process.wait()
            self._process.stdout.close()

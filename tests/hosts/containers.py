"""Runs the services of a Compose file with systemd-nspawn, because the tests have no engine.

Each command is PID 1, with the service's user, volumes, address and read-only root. This source
tree stands in for the image. Published ports, dependencies and restart policies are not imitated.
"""

import os
import shlex
import shutil
import signal
import subprocess

from tests.support.booted_machine import PATIENCE_S, SOURCE, Machine

USER_ID = 4321
_IMAGE_ENVIRONMENT = {"PATH": "/opt/quorate/bin:/usr/bin", "OMS_DATA": "/venue/data"}


class Container(Machine):
    def __init__(self, root, service, network):
        """`network` is the path of a network namespace. The volumes are next to `root`."""
        super().__init__(root)
        self._service, self._network, self.process = service, network, None
        self.log = root.with_suffix(".log")
        shutil.copy(SOURCE / "config/dev.toml", root / "venue.toml")
        with (root / "etc/passwd").open("a") as users:
            users.write(f"quorate:x:{USER_ID}:{USER_ID}::/venue:/bin/sh\n")

    def start(self, command=None):
        service = self._service
        variables = _IMAGE_ENVIRONMENT | service.get("environment", {})
        options = ["--pipe", "--resolv-conf=off", f"--machine={self._root.name}-{os.getpid()}"]
        options += [f"--setenv={name}={value}" for name, value in variables.items()]
        options += map(self._mount, service["volumes"])
        options += ["--read-only"] if service.get("read_only") else []
        user = 0 if service.get("user") == "root" else USER_ID
        command = command or service["command"]
        words = shlex.split(command) if isinstance(command, str) else command
        line = self._nspawn(
            *options,
            *("/usr/bin/setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"),
            *(word.replace("$$", "$") for word in (*service["entrypoint"], *words)),
        )
        if self._network:
            line[line.index("--private-network")] = f"--network-namespace-path={self._network}"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _mount(self, volume):
        name, target, *mode = volume.split(":")
        source = self._root.parent / "volumes" / name
        (self._root / target.lstrip("/")).mkdir(parents=True, exist_ok=True)
        if not source.exists():
            source.mkdir(parents=True)
            if target == "/venue":  # A new volume gets the owner of the image's directory.
                os.chown(source, USER_ID, USER_ID)
        return f"--bind{'-ro' if mode == ['ro'] else ''}={source}:{target}"

    def run(self, command=None):
        self.start(command)
        assert self.process.wait(PATIENCE_S) == 0, self.log.read_text()
        return self.log.read_text()

    def stop(self, number=signal.SIGTERM):
        """Send a signal to PID 1, and return the container's exit code."""
        first = subprocess.check_output(["pgrep", "-n", "-P", str(self.process.pid)])
        os.kill(int(first), number)
        return self.process.wait(PATIENCE_S)

    def close(self):
        if self.process is not None:
            self.process.terminate()  # systemd-nspawn then kills the container.
            self.process.wait(PATIENCE_S)

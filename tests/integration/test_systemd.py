"""A venue as a service, by a real systemd: the steps of docs/operating.md, word for word."""

import contextlib
import os
import re
import subprocess
from pathlib import Path

import pytest

from oms.datadir.gateway_kinds import named, new_venues_others
from oms.runtime.release import installed_version
from tests.integration.test_timetable import ALWAYS_HALTED
from tests.support.booted_machine import PYTHON, booted_machine
from tests.support.procedures import in_text, read_page
from tests.support.timetables import EXCHANGE as TIMETABLE

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
DATA = "/srv/a venue $HOME %i"  # systemd must not split or expand the path.
PAGE = read_page("operating.md")
UNITS = {
    "quorate-node@n1", "quorate-node@n2", "quorate-node@n3",
    "quorate-timetable", "quorate-history",
}  # fmt: skip
GATEWAYS = {f"quorate-gateway@{one.name}" for one in named(("binary", *new_venues_others()))}
UNITS |= GATEWAYS
STOP = "systemctl stop quorate.target system-quorate.slice"
VOLUME = "/srv/venue"
NODE, GATEWAY = "quorate-node@n1", "quorate-gateway@g1"


def show(machine, unit, what):
    """A property of a unit."""
    return machine.call(f"systemctl show -P {what} {unit}").strip()


def active(machine):
    """Which services run."""
    found = machine.call("systemctl list-units 'quorate-*' --state=active --plain --no-legend")
    return {line.partition(".service")[0] for line in found.splitlines()}


def is_well(machine):
    return machine.call(f"oms cluster health --data '{DATA}'") == "healthy\n"


def test_systemd_runs_a_venue(tmp_path):
    """Installed, started, killed, hanging, stopped by either hand, with settings that are wrong."""
    with booted_machine(tmp_path) as machine:
        made = machine.call(f"oms up --data '{DATA}' && oms install-systemd --data '{DATA}'")
        assert "now run these commands as root:" in made, made
        steps = [
            line.strip()
            for line in made.partition("now run these commands as root:\n")[2].splitlines()
        ]
        assert steps == [line.replace("/var/lib/quorate", f"'{DATA}'") for line in page_steps()]
        for command in steps:
            machine.call(command)
        assert active(machine) == UNITS, machine.words()
        machine.until(lambda: is_well(machine), "a venue that is well")
        assert f"the venue in {DATA} is already running" in machine.call(f"oms up --data '{DATA}'")
        states = [show(machine, unit, "StatusText") for unit in sorted(UNITS)]
        assert states[: len(GATEWAYS)] == ["serving clients"] * len(GATEWAYS)
        assert sum("leader of term" in state for state in states) == 1
        assert sum("follower of n" in state for state in states) == 2
        type_the_page(machine)
        kill_and_freeze(machine)
        restart(machine)
        start_beside_the_timetable(machine)
        change_keys(machine)
        follow_the_first_schedule(machine)
        grow(machine)
        stop_and_start(machine)
        break_settings(machine)
        machine.call(STOP)
        assert active(machine) == set()
        results = {show(machine, unit, "Result") for unit in UNITS - {"quorate-node@n3"}}
        assert results == {"success"}, machine.words()


def page_steps():
    """The commands that the page lists after `oms install-systemd`."""
    block = PAGE.partition("Run the commands that it prints")[2].partition("```sh\n")[2]
    return [line.strip() for line in block.partition("```")[0].strip().splitlines()]


def type_the_page(machine):
    """What the text has for services, but for an editor; what is stopped starts again."""
    commands = in_text(PAGE, "systemctl") + in_text(PAGE, "journalctl")
    for command in [one for one in commands if " edit " not in one]:
        said = machine.call(f"{command}; echo exit code $?")
        assert said.endswith("exit code 0\n"), f"{command}\n{said}"
        machine.call("systemctl start quorate.target")
    assert len(commands) > 5
    machine.until(lambda: active(machine) == UNITS, "every service")
    machine.until(lambda: is_well(machine), "a venue that is well")


def kill_and_freeze(machine):
    """What is killed comes back at once, what hangs when its watchdog has not been fed."""
    blows = {"quorate-node@n1": "KILL", "quorate-node@n2": "STOP", "quorate-gateway@g1": "STOP"}
    for unit, signal in blows.items():
        machine.call(f"kill -{signal} {show(machine, unit, 'MainPID')}")
    machine.until(
        lambda: all(show(machine, unit, "NRestarts") == "1" for unit in blows), "a restart of each"
    )
    machine.until(lambda: active(machine) == UNITS, "every service")
    machine.until(lambda: is_well(machine), "a venue that is well again")
    assert "oms/venue/node/loop.py" in machine.call(
        "journalctl -u quorate-node@n2 -p warning -o cat"
    )
    assert "gateways/process.py" in machine.call(f"journalctl -u {GATEWAY} -p warning -o cat")


def restart(machine):
    """Every service has a new process afterwards, whose release is known."""
    before = {unit: show(machine, unit, "MainPID") for unit in UNITS}
    said = machine.call(f"oms cluster restart --data '{DATA}'")
    assert said.endswith("every process was restarted, and the venue is healthy\n"), said
    assert said.count(f"release {installed_version()}\n") == len(before), said
    assert [unit for unit, pid in before.items() if show(machine, unit, "MainPID") == pid] == []
    assert active(machine) == UNITS, machine.words()


def start_beside_the_timetable(machine):
    """A venue that was stopped process by process starts with no process from before."""
    before = show(machine, "quorate-timetable", "MainPID")
    machine.call(f"systemctl stop {' '.join(UNITS - {'quorate-timetable'})}")
    machine.call(f"oms up --data '{DATA}'")
    assert active(machine) == UNITS, machine.words()
    assert show(machine, "quorate-timetable", "MainPID") != before
    machine.until(lambda: is_well(machine), "a healthy venue")


def change_keys(machine):
    """Root makes them, and each service can read its own."""
    said = machine.call(f"oms cluster keys --data '{DATA}'")
    assert said.endswith("every key is new, and the former keys are rejected\n"), said
    assert machine.call(f"find '{DATA}/keys' '{DATA}/cluster.toml' -user root") == ""


def follow_the_first_schedule(machine):
    """The timetable's process had no schedule while the keys changed, and needs the new ones."""
    machine.call(f"cat > /tmp/halted.toml <<'END'\n{ALWAYS_HALTED}\nEND\n")
    machine.call(f"oms admin timetable set /tmp/halted.toml --data '{DATA}'")
    status = f"oms cluster status --data '{DATA}'"
    all_halted = re.compile(r"instruments: \d+ HALTED;")
    machine.until(lambda: all_halted.search(machine.call(status)), "the end of trading")
    health = f"oms cluster health --data '{DATA}'"
    halted = re.compile(r"healthy\n +trading is still halted in [^\n]+\n")
    machine.until(lambda: halted.fullmatch(machine.call(health)), "a venue that is healthy")


def grow(machine):
    """What is added is a service like the others: it starts with the machine, too."""
    added = machine.call(f"oms gateway add --data '{DATA}'")
    assert "log on to f2" in added, added
    UNITS.add("quorate-gateway@f2")
    given = machine.call(f"cat > /tmp/week.toml <<'END'\n{TIMETABLE}END\n"
                         f"oms admin timetable set /tmp/week.toml --data '{DATA}'")  # fmt: skip
    assert "CONTINUOUS" in given, given
    assert active(machine) == UNITS, machine.words()
    assert "quorate-gateway@f2.service" in show(machine, "quorate.target", "Wants")
    assert machine.call(f"find '{DATA}' -user root -path '*f2*'") == ""
    moved = machine.call(f"oms up --listen 0.0.0.0:9000 --data '{DATA}'")
    assert "gateway g1 (SoupBinTCP, OUCH 5.0) at 0.0.0.0:9000" in moved, moved
    assert active(machine) == UNITS, machine.words()


def stop_and_start(machine):
    """`oms down` lasts, though systemd starts a killed service again; `oms up` takes it back."""
    refusal = machine.call(
        "setpriv --reuid=quorate --regid=quorate --clear-groups --"
        f" {PYTHON} -m oms.cli.main down --now f1 --data '{DATA}'"
    )
    assert "run `sudo systemctl stop quorate-gateway@f1.service`" in refusal, refusal
    machine.until(lambda: active(machine) == UNITS, "the return of f1")
    back = "systemd starts the venue again at the next boot; `oms up` starts it now\n"
    assert machine.call(f"oms down --now f1 --data '{DATA}'") == f"stopped f1\n{back}"
    assert show(machine, "quorate-gateway@f1", "ActiveState") in {"inactive", "failed"}
    assert machine.call(f"oms down --data '{DATA}'").endswith(back)
    assert active(machine) == set()
    machine.call(f"oms cluster replace n2 n4 --data '{DATA}'")
    UNITS.symmetric_difference_update({"quorate-node@n2", "quorate-node@n4"})
    started = machine.call(f"oms up --data '{DATA}'")
    assert active(machine) == UNITS, started + machine.words()
    machine.until(lambda: is_well(machine), "a venue that is well with another node")


def break_settings(machine):
    """Settings that cannot be used are not tried again; the journal has the reason."""
    machine.call(f"echo '= =' >> '{DATA}/n3/node.toml'; systemctl restart quorate-node@n3")
    machine.until(lambda: show(machine, "quorate-node@n3", "ActiveState") == "failed", "its end")
    assert show(machine, "quorate-node@n3", "ExecMainStatus") == "78"
    assert show(machine, "quorate-node@n3", "NRestarts") == "0"
    assert "cannot_start" in machine.call("journalctl -u quorate-node@n3 -p err -o cat")
    assert "cannot read the settings" in machine.call(
        f"oms cluster health --data '{DATA}' 2>&1 || :"
    )


def test_services_survive_what_hosts_do(tmp_path):
    with booted_machine(tmp_path) as machine, attached_disk(machine, tmp_path / "disk"):
        machine.call(
            f"oms up --nodes 1 --data {VOLUME} && oms install-systemd --now --data {VOLUME}"
        )
        units = active(machine)
        assert {NODE, GATEWAY, "quorate-history", "quorate-timetable"} <= units, machine.words()
        hang_up_and_stall(machine, units)
        assert machine.call(f"{STOP}; pgrep -u quorate") == ""
        mount_late(machine, units)
        use_port_443(machine)
        hide_the_tls_key(machine)
        break_the_program(machine)


@contextlib.contextmanager
def attached_disk(machine, image):
    """Mount a file system at VOLUME, by a unit that fails while the file /detached exists."""
    subprocess.run(["mkfs.ext4", "-q", image, "2G"], check=True)
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    try:
        number = Path(device).stat().st_rdev
        said = machine.call(f"""set -e
            mknod /dev/venue b {os.major(number)} {os.minor(number)}
            mkdir /disk; mount /dev/venue /disk; mkdir -m 700 /disk/venue {VOLUME}
            cd /etc/systemd/system
            printf '%s\\n' [Service] Type=oneshot 'ExecStart=test ! -e /detached' > attach.service
            printf '%s\\n' [Unit] DefaultDependencies=no Requires=attach.service \\
                After=attach.service [Mount] What=/disk/venue Options=bind > srv-venue.mount
            systemctl daemon-reload; systemctl start srv-venue.mount""")
        assert said == ""
        yield
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)  # It ends with the machine.


def wait_until_healthy(machine):
    health = f"oms cluster health --data {VOLUME}"
    machine.until(lambda: machine.call(health).startswith("healthy\n"), "a healthy venue")


def hang_up_and_stall(machine, units):
    """The health check writes an entry, so the node blocks for as long as the disk is frozen."""
    before = {unit: show(machine, unit, "MainPID") for unit in units}
    assert machine.call("systemctl kill --signal HUP 'quorate-*'") == ""
    said = machine.call(
        f"fsfreeze -f /disk && {{ oms cluster health --data {VOLUME} > /dev/null 2>&1 & sleep 62;"
        f" ps -L -o stat= {before[NODE]}; fsfreeze -u /disk; wait; }}"
    )
    assert "D" in said, said
    wait_until_healthy(machine)
    assert {unit: show(machine, unit, "MainPID") for unit in units} == before, machine.words()


def mount_late(machine, units):
    """No process runs without the volume, and a stop cancels the attempts to start."""
    retries = "systemctl list-units 'quorate-retry@*' --state=active,activating --no-legend"
    machine.call("systemctl stop srv-venue.mount; touch /detached; systemctl start quorate.target")
    machine.until(lambda: NODE in machine.call(retries), "another attempt")
    assert machine.call("pgrep -u quorate") == ""
    machine.call(STOP)
    assert machine.call(retries) == ""
    machine.call("systemctl start quorate.target")
    machine.until(lambda: NODE in machine.call(retries), "another attempt")
    machine.call("rm /detached")
    machine.until(lambda: active(machine) == units, "every service")
    wait_until_healthy(machine)


def expect_failed_start(machine, unit, reason):
    """The start fails for good, and both documented commands show the reason."""
    assert "failed" in machine.call(f"systemctl restart {unit}; journalctl --sync")
    assert reason in machine.call("journalctl -u 'quorate*' -p warning")
    for _ in range(2):  # The second report must not copy the same lines again.
        report = machine.call(f"oms report processes --data {VOLUME}")
        assert sum(reason in line for line in report.splitlines()) == 1, report
    assert show(machine, unit, "ActiveState") == "failed"


def use_port_443(machine):
    """With the page's drop-in, the gateway starts, even while no node runs."""
    settings = f"{VOLUME}/g1/gateway.toml"
    machine.call(f"""sed -i 's/^listen = .*/listen = "127.0.0.1:443"/' {settings}""")
    expect_failed_start(machine, GATEWAY, "CAP_NET_BIND_SERVICE")
    lines = PAGE.partition("### Listen on port 443")[2].split("```")[1].removeprefix("ini")
    folder = f"/etc/systemd/system/{GATEWAY}.service.d"
    machine.call(f"mkdir {folder}; echo '{lines}' > {folder}/port.conf; systemctl daemon-reload")
    assert machine.call(f"systemctl stop {NODE}; systemctl start {GATEWAY}") == ""
    machine.call(f"systemctl start {NODE}")
    machine.until(lambda: machine.call(": < /dev/tcp/127.0.0.1/443") == "", "a connection")


def hide_the_tls_key(machine):
    machine.call(
        "install -m 600 /dev/null /etc/venue.key; sed -i"
        f""" 's#^tls_certificate.*#tls_certificate = "/etc/venue.key"#' {VOLUME}/g1/gateway.toml"""
    )
    expect_failed_start(machine, GATEWAY, "let the gateway's user read both files")


def break_the_program(machine):
    """Python's own error has no priority, and still counts as an error."""
    unit = "/etc/systemd/system/quorate-history.service"
    machine.call(f"sed -i s/oms.service.main/oms.absent/ {unit}; systemctl daemon-reload")
    machine.call("systemctl restart quorate-history")
    reason, warnings = "No module named oms.absent", "journalctl -u 'quorate*' -p warning"
    machine.until(lambda: reason in machine.call(warnings), "the error")
    assert reason in machine.call(f"oms report processes --data {VOLUME}")

"""Types the commands in the running text and the tables of the operations pages, in their order.

Procedures have their own tests, and so do the commands that need a host with systemd.
"""

import re

import pytest

from tests.support.operated_venue import operated_venue
from tests.support.procedures import ROOT, in_text, read_page

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]
PAGES = (
    "operating",
    "reference/processes",
    "reference/data-directory",
    "monitoring",
    "reference/health",
    "reference/metrics",
    "upgrades",
    "upgrade-steps",
    "reference/rule-versions",
    "reference/stored-formats",
    "security",
    "reference/tls",
    "reference/credentials",
)
ELSEWHERE = {  # which test types it, and with which words
    "oms up --robots": ("integration/test_up_down.py", '"up", "--robots"'),
    "oms up --pin": ("integration/test_pinning.py", '"up", "--pin"'),
    "oms install-systemd": ("integration/test_systemd.py", "oms install-systemd --data"),
    "oms install-systemd --now": ("hosts/test_repairs.py", "oms install-systemd --now"),
    "oms cluster resize": ("integration/test_resize.py", '"cluster", "resize"'),
    "oms cluster restart history": ("integration/test_upgrade.py", '"restart", "history"'),
    "oms down history": ("integration/test_upgrade.py", '"down", "history"'),
}
STOPPING = {"oms down", "oms down n2", "oms down --now"}


def test_every_command_of_the_text_does_what_it_should(tmp_path):
    """A command that is named without its required arguments must have a help page."""
    commands = in_text("\n".join(read_page(f"{name}.md") for name in PAGES), "oms")
    days = tmp_path / "days.toml"
    days.write_text(re.search(r"```toml\n(.+?)```", read_page("upgrade-steps.md"), re.DOTALL)[1])
    with operated_venue(tmp_path) as venue:
        for command in commands:
            if command in ELSEWHERE:
                test, said = ELSEWHERE[command]
                assert said in (ROOT / "tests" / test).read_text(encoding="utf-8")
                continue
            line = command.replace("--account NAME", "--account GST")
            done = venue.terminal.run(line.replace("timetable set FILE", f"timetable set {days}"))
            if done.returncode == 2 and re.fullmatch(r"[a-z -]+", command):
                done = venue.terminal.run(f"{command} --help")
            assert done.returncode == 0, f"$ {command}\n{done.stdout}"
            if command in STOPPING:
                venue.terminal.follow("Start a venue")
    assert len(set(commands) - set(ELSEWHERE)) > 20

"""What docs/operating.md tells to type in its text and tables, typed as it stands there, in the
page's order. Procedures have tests of their own, and so has what needs a machine with systemd.
"""

import re

import pytest

from tests.support.operated_venue import operated_venue
from tests.support.procedures import PAGES, ROOT, in_text

pytestmark = [pytest.mark.before_merge, pytest.mark.integration, pytest.mark.timeout(240)]
ELSEWHERE = {  # which test types it, and with which words
    "oms up --robots": ("integration/test_up_down.py", '"up", "--robots"'),
    "oms admin rules 7": ("hosts/test_older_folder.py", '"admin", "rules", "7"'),
}
BEHIND = {  # what brings the venue back
    "oms down": "oms up",
    "oms down n2": "oms up",
    "oms admin timetable resume": "oms admin timetable suspend",
}
SAMPLE = re.compile(r"^```toml\n(.+?)^```", re.MULTILINE | re.DOTALL)


def test_every_command_of_the_text_does_what_it_should(tmp_path):
    """A name alone, of a verb that wants more, leads to its help."""
    page = PAGES[0].read_text(encoding="utf-8")
    week = tmp_path / "week.toml"
    week.write_text(SAMPLE.search(page)[1])
    typed = []
    with operated_venue(tmp_path) as venue:
        venue.terminal.follow("Add a member")
        today = venue.terminal.run("oms log events --json").stdout
        words = {
            "admin VERB": "admin kill",
            "VERB": "up",
            "report statement": "report statement --account GST",
            "SESSION": "GUEST",
            "DATE": re.search(r"\d{4}-\d\d-\d\d", today)[0],
        }
        for command in in_text(page, "oms"):
            if command in ELSEWHERE:
                test, said = ELSEWHERE[command]
                assert said in (ROOT / "tests" / test).read_text(encoding="utf-8")
                continue
            file = str(week if "timetable" in command else tmp_path / f"made{len(typed)}")
            line = command.replace("FILE", file)
            for word, here in words.items():
                line = line.replace(word, here)
            done = venue.terminal.run(line)
            if done.returncode == 2 and re.fullmatch(r"[a-z -]+", command):
                done = venue.terminal.run(f"{line} --help")
            assert done.returncode == 0, f"$ {line}\n{done.stdout}"
            typed.append(command)
            if command in BEHIND:
                assert venue.terminal.run(BEHIND[command]).returncode == 0
        assert len(typed) > 30

"""A changed password and a disabled user in a real venue, whose gateway may not administer."""

import json
import os
import subprocess
import time

import pytest
from msgspec.structs import replace

from oms.client import FeedForbidden, FeedReader
from oms.local.venue import LocalVenue
from tests.integration.test_backup import opened, run
from tests.integration.test_remote_administration import CONFIG, log_in, post, settled, trades, urls
from tests.support.page_examples import shown_text

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

NEW = "n3w-Secret"


def login_status(venue, password):
    return settled(urls(venue)[0], "/v1/tokens", {"user": "TOM", "password": password}, "")[0]


def change_passwords(venue):
    (url,) = urls(venue)
    example = shown_text("docs/protocols/http.md", "Changing your password", "sh")
    values = {"API": url, "TOKEN": log_in(url, "TOM"), "PASSWORD": "secret", "NEW_PASSWORD": NEW}
    token = json.loads(subprocess.check_output(["sh", "-c", example], env=os.environ | values))
    assert post(url, "/v1/tokens/renew", {}, token["token"])[0] == 200
    assert (login_status(venue, "secret"), login_status(venue, NEW)) == (401, 200)
    body = {"current_password": "secret", "new_password": NEW}
    assert post(url, "/v1/me/password", body, log_in(url))[1]["code"] == "ADMINISTRATION_OFF"


def read_forever(feed):
    while True:
        feed.next(1)


def test_both_survive_a_failover_and_a_restore_and_are_audited(tmp_path):
    config, backup = replace(CONFIG, test_venue=True), tmp_path / "backup"
    with LocalVenue.temporary(config, gateway_count=0, others=["http"]) as venue:
        data = ("--data", str(venue.folder.path))
        assert trades(urls(venue)[0])
        change_passwords(venue)
        run("admin", "feed-key", "TOM", "--out", str(tmp_path / "key"), *data)
        with FeedReader(venue.nodes, tmp_path / "key", "exec.1|", from_seq=1) as feed:
            assert feed.next(60) is not None
            assert "revoked 1 key of TOM" in run("admin", "user", "disable", "tom", *data)
            with pytest.raises(FeedForbidden):
                read_forever(feed)
        assert venue.kill(venue.leader())
        assert "stays disabled" in venue.administrator.set_password("TOM", password=NEW).notes[0]
        assert not venue.administrator.orders("TOM").orders
        assert login_status(venue, NEW) == 401
        run("backup", str(backup), *data)
        venue.administrator.reset()
        assert "disabled" not in run("admin", "show", "directory", *data)
    with opened(backup, tmp_path / "restored") as venue:
        data = ("--data", str(venue.folder.path))
        assert "TOM (disabled)" in run("admin", "show", "directory", *data)
        assert login_status(venue, NEW) == 401
        venue.administrator.enable_user("TOM")
        while login_status(venue, NEW) != 200:
            time.sleep(0.2)
        rows = run("report", "admin", "--format", "csv", *data).splitlines()
        for author, text in (("TOM", "set a credential"), ("ADMIN", "disable a user")):
            assert any(f",{author}," in row and f"{text}: user TOM" in row for row in rows), rows

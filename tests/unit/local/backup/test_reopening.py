"""What a restore leaves for `oms admin reopen` and for the users, and the commands that follow."""

import os

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.config import RobotsConfig, SettingsError, load
from oms.datadir.folder import to_toml
from oms.datadir.saved_passwords import NEW_PASSWORDS_FILE, passwords_text
from oms.lab import Market
from oms.local.backup import new_credentials
from oms.local.backup.checking import verify
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.local.companions.robots import read_settings
from oms.messages.enums import Phase
from oms.venue.replication.journal_reader import no_progress
from oms.venue.timetable import reopening
from oms.venue.timetable.reopening import FormerPhase, Reopening
from oms.venue.timetable.timetable import Change
from tests.unit.local.backup.test_recovery import init_from

DATE, BACKUP_NS = 20260105, 100
FORMER = [FormerPhase(1, Phase.CONTINUOUS), FormerPhase(2, Phase.HALTED)]


@pytest.mark.parametrize("was_suspended", [False, True])
def test_a_schedule_is_resumed_only_if_the_restore_has_suspended_it(
    stopped, out, tmp_path, was_suspended
):
    (stopped.folder.path / "timetable.toml").touch()
    if was_suspended:
        (stopped.folder.path / "timetable.suspended").touch()
    stopped.back_up(out)
    open_backup(verify(out, no_progress), tmp_path / "new", RestoreOptions(), no_progress)
    init_from(out, tmp_path / "site")
    for home in (tmp_path / "new", tmp_path / "site/operator"):
        record = load(home / reopening.FILE, Reopening)
        assert (home / "timetable.suspended").exists()
        assert record.resumes_schedule != was_suspended
        assert [one.phase for one in record.instruments] == [Phase.CONTINUOUS] * 2


@pytest.mark.parametrize(
    ("latest", "expected"),
    [
        (Change(BACKUP_NS, DATE, Phase.CONTINUOUS), []),
        (Change(BACKUP_NS + 1, DATE, Phase.CLOSING_AUCTION), [(1, Phase.CLOSING_AUCTION)]),
        (Change(BACKUP_NS + 1, DATE, Phase.CONTINUOUS, keeps_phases=True), []),
        (Change(BACKUP_NS + 1, DATE, None), []),
        (Change(BACKUP_NS + 1, DATE + 1, Phase.PRE_OPEN), []),
    ],
)
def test_a_phase_that_was_scheduled_after_the_backup_is_not_skipped(latest, expected):
    record = Reopening(DATE, BACKUP_NS, resumes_schedule=True, instruments=FORMER)
    commands = reopening.overdue_commands(record, FORMER, dict.fromkeys((1, 2), latest))
    assert [(one.instrument_id, one.phase) for one in commands] == expected


@pytest.mark.parametrize(("options", "names"), [([], [2]), (["--keep-credentials"], [1])])
def test_the_secret_of_api_keys_is_kept_only_on_request(stopped, out, tmp_path, options, names):
    (stopped.folder.keys / "api-keys.1").write_bytes(secret := os.urandom(32))
    stopped.back_up(out)
    init_from(out, tmp_path / "site", *options)
    found = list((tmp_path / "site/operator/keys").glob("api-keys.*"))
    assert [one.name for one in found] == [f"api-keys.{number}" for number in names]
    assert (found[0].read_bytes() == secret) == bool(options)


def test_no_venue_is_created_if_a_credential_survives(stopped, out, tmp_path, monkeypatch):
    stopped.back_up(out)
    monkeypatch.setattr(new_credentials, "COMMAND_TTL_NS", -1)
    with pytest.raises(SettingsError, match="credentials of ADMIN cannot be replaced"):
        open_backup(verify(out, no_progress), tmp_path / "new", RestoreOptions(), no_progress)
    assert not (tmp_path / "new/venue.toml").exists()


def test_simulated_traders_use_the_passwords_that_a_restore_has_set(tmp_path):
    sample, settings = demo_config(1), tmp_path / "robots.toml"
    settings.write_text(to_toml(RobotsConfig(1, 1, sample.instruments, sample.users)))
    first, *others = sample.users
    assert read_settings(settings).users == sample.users
    (tmp_path / NEW_PASSWORDS_FILE).write_text(passwords_text({first.name: "NEW"}))
    renewed = msgspec.structs.replace(first, password="NEW")
    assert read_settings(settings).users == [renewed, *others]


@pytest.mark.parametrize(
    ("latest", "is_over"),
    [
        (None, False),
        (Change(1, DATE - 1, None), False),
        (Change(1, DATE, Phase.CLOSING_AUCTION), False),
        (Change(1, DATE, None), True),
        (Change(1, DATE + 1, Phase.CONTINUOUS, keeps_phases=True), True),
    ],
)
def test_a_day_that_is_over_is_not_opened_again(latest, is_over):
    directory = msgspec.structs.replace(Market().administrator.directory(), trading_date=DATE)
    assert reopening.is_day_over(directory, latest) == is_over
    phases = reopening.next_days_phases(directory, FORMER)
    assert (phases[1], phases[2]) == (Phase.CONTINUOUS, Phase.HALTED)

"""What is mistyped is answered with what was meant, and sends nothing."""

import pytest
from typer.testing import CliRunner

from oms.admin.suggestions import there_are
from oms.cli.main import app
from tests.unit.admin.test_session import FakeVenue
from tests.unit.cli.typed import refused


@pytest.mark.parametrize(
    "words",
    [
        ("deposit", "GST", "5", "--curency", "USD"),
        ("shares", "GST", "ALDER", "5", "--cots", "1"),
        ("transfer", "GST", "M1", "5", "--symbl", "ALDER"),
        ("cancel", "--acount", "GST"),
    ],
    ids=" ".join,
)
def test_an_option_that_nobody_knows_is_named(venue: FakeVenue, words: tuple[str, ...]) -> None:
    """Also where an amount may begin with a minus."""
    done = CliRunner().invoke(app, ["admin", *words, "--data", "x"])
    assert done.exit_code == 2
    assert f"No such option: {words[-2]}" in done.output
    assert venue.submitted == []


@pytest.mark.parametrize(
    "words",
    [
        ("limits", "GST"),
        ("instrument", "set", "ALDER"),
        ("session", "set", "GUEST"),
        ("set-risk", "--account", "GST"),
    ],
    ids=" ".join,
)
def test_a_change_of_nothing_is_refused(venue: FakeVenue, words: tuple[str, ...]) -> None:
    """The answer "applied" would look as if something had changed."""
    assert "no change was specified" in refused(*words)
    assert venue.submitted == []


@pytest.mark.parametrize("option", ["--cancel-reserve", "--rate-window-ms"])
def test_a_part_of_a_rate_limit_is_not_ignored(venue, option):
    words = "set-risk", "--account", "GST", "--max-open-orders", "5", option, "10"
    assert "require --order-rate" in refused(*words)
    assert venue.submitted == []


@pytest.mark.parametrize(
    ("words", "meant"),
    [
        (("deposit", "gst", "1"), "did you mean GST?"),
        (("phase", "ALDR", "HALTED"), "did you mean ALDER?"),
        (("phase", "maple", "HALTED"), "; did you mean MAPLE?"),
        (("kill", "user", "gest"), "did you mean GUEST?"),
        (("account", "add", "X", "--participant", "north"), "did you mean NORTH?"),
    ],
)
def test_a_name_that_is_almost_right_is_answered_with_the_right_one(
    venue: FakeVenue, words: tuple[str, ...], meant: str
) -> None:
    """Also if only its case is wrong."""
    assert meant in refused(*words)
    assert venue.submitted == []


def test_thousands_of_names_are_not_all_listed() -> None:
    """The answer would fill the terminal; the one that is meant stands in it all the same."""
    text = there_are([f"A{number}" for number in range(3_000)] + ["NORTH"], "NORHT")
    assert text.startswith("available: A0, A1, ")
    assert text.endswith("A19 and 2,981 others; did you mean NORTH?")
    assert there_are([], "X") == "available: none"


def test_a_missing_folder_is_asked_for_in_words(monkeypatch: pytest.MonkeyPatch) -> None:
    """It is what the first command of most people lacks."""
    monkeypatch.delenv("OMS_DATA", raising=False)
    monkeypatch.delenv("OMS_CLUSTER", raising=False)
    done = CliRunner().invoke(app, ["status"])
    assert done.exit_code == 2
    assert done.output.splitlines()[-1] == (
        "Error: Missing option '--data' / '--cluster'."
        " Add --data DIR, or set the environment variable OMS_DATA."
    )

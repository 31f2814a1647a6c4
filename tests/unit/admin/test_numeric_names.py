"""A field that takes a name or a number prefers the name (docs/administration.md)."""

import msgspec
import pytest

from oms.admin import InvalidField
from oms.admin.samples import demo_config
from oms.lab import Market


@pytest.fixture
def admin():
    """The participants named 1 and 2 have the numbers 2 and 3."""
    config = demo_config(1)
    names = ["1", "2", *config.participants]
    return Market(msgspec.structs.replace(config, participants=names)).administrator


@pytest.mark.parametrize(
    ("text", "number", "name"), [("1", 2, "1"), ("2", 3, "2"), ("3", 3, "2"), ("02", 2, "1")]
)
def test_a_participant_is_found_by_name_first_and_is_named_in_the_result(admin, text, number, name):
    results = (
        admin.add_user("RITA", role="risk", participant=text),
        admin.add_account("NEW", participant=text),
        admin.add_trader("NORA", participant=text),
    )
    directory = admin.directory()
    added = *directory.users[-2:], *directory.accounts[-2:]
    assert [one.participant_id for one in added] == [number] * 4
    assert all(f"of participant {name}" in repr(one) for one in results)


def test_a_trader_with_a_numeric_name_joins_the_participant_of_that_name(admin):
    assert admin.add_trader("1").participant_id == 2


@pytest.mark.parametrize("text", ["0", "99", "²", "9" * 5_000], ids=range(4))
def test_other_numbers_are_rejected(admin, text):
    with pytest.raises(InvalidField):
        admin.add_account("NEW", participant=text)


def test_the_name_of_a_user_does_not_select_the_session_of_another(admin):
    admin.add_user("2", accounts=["GST"])
    other = admin.directory().sessions[1]
    admin.set_session("2", name="MINE")
    assert admin.directory().sessions[1] == other
    assert admin.directory().sessions[-1].name == "MINE"
    admin.set_session("02", name="OTHER")
    assert admin.directory().sessions[1].name == "OTHER"

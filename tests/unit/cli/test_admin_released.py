"""The command line that follows from the operations still has everything of version 0.28.0."""

import json
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.admin import fields
from oms.admin.operations import COMMANDS_OF_THE_HOST, OPERATIONS, QUERIES
from oms.cli.admin import verbs
from oms.cli.main import app
from oms.lab import Market
from tests.unit.cli.command_tree import commands
from tests.unit.cli.typed import admin, refused

# This is the output of command_tree.py for version 0.28.0.
RELEASED = json.loads(Path(__file__).with_name("admin_commands_0_28.json").read_text())
RELAXED = {
    ("bands", "--for"): {"default": None},  # An omitted duration is kept.
    ("user add", "--account"): {"required": False},  # A user with a role needs no account.
    ("capacity", "--client-order-ids"): {"required": False},  # There are other sizes.
    ("set-risk", "--cancel-reserve"): {"default": None},  # The plan applies the same defaults.
    ("set-risk", "--rate-window-ms"): {"default": None},
    ("fees set", "--maker"): {"default": None},
    ("fees set", "--taker"): {"default": None},
    ("account add", "--max-order-qty"): {"default": None},
    ("account add", "--max-order-value"): {"default": None},
    ("account add", "--long-limit"): {"default": None},
    ("account add", "--short-limit"): {"default": None},
}


@pytest.fixture(scope="module")
def present():
    return json.loads(json.dumps(commands()))


@pytest.mark.parametrize("words", RELEASED)
def test_a_released_command_keeps_its_arguments_and_options(present, words):
    was, now = RELEASED[words], present[words]
    assert now["arguments"] == was["arguments"]
    for flag, option in was["options"].items():
        assert now["options"][flag] == option | RELAXED.get((words, flag), {}), flag
    added = now["options"].keys() - was["options"].keys()
    assert not [flag for flag in added if now["options"][flag]["required"]]


def test_every_command_is_defined_or_has_a_reason(present):
    defined = {kind.about.words for kind in (*OPERATIONS.values(), *QUERIES.values())}
    assert defined <= present.keys()
    others = present.keys() - defined
    listed = {words if words in COMMANDS_OF_THE_HOST else words.split()[0] for words in others}
    assert listed == COMMANDS_OF_THE_HOST.keys()


def test_the_help_of_the_group_repeats_the_summaries_of_the_definitions():
    assert {
        kind.about.words: fields.summary(kind)
        for kind in OPERATIONS.values()
        if " " not in kind.about.words and kind.about.words != "capacity"  # It is also a query.
    } == verbs._OPERATIONS


def test_a_user_without_account_and_role_is_a_usage_error(venue):
    done = CliRunner().invoke(app, ["admin", "user", "add", "ANNA", "--data", "nowhere"])
    assert done.exit_code == 2
    assert "--account" in done.output
    assert venue.submitted == []


def test_a_trader_is_added_with_shares_of_several_instruments(venue):
    line = ("trader", "add", "nora", "--shares", "ALDER=5", "--shares")
    assert "SYMBOL=QUANTITY" in refused(*line, "ELM")
    assert "SYMBOL=QUANTITY" in refused(*line, "ALDER=6")
    assert venue.submitted == []
    printed = admin(*line, "ELM=7", "--password-stdin", stdin="sesame\n")
    assert "deposited 5 ALDER into account NORA" in printed
    assert "deposited 7 ELM into account NORA" in printed
    assert "sesame" not in printed
    assert "password" not in printed


def test_the_released_json_keys_remain():
    admin = Market().admin
    directory = json.loads(admin("show", "directory", "--json"))
    assert directory["participants"][0] == {"participant_id": 1, "name": "VENUE"}
    assert {user["salt"] + user["key_hash"] for user in directory["users"]} == {""}
    assert json.loads(admin("show", "orders", "GUEST", "--json")).keys() == {
        "applied_index", "orders", "session",
    }  # fmt: skip

"""The command line of `oms admin` follows from the definitions of the operations."""

import json

from typer.core import TyperGroup
from typer.main import get_command
from typer.testing import CliRunner

from oms.admin import fields
from oms.admin.operations import COMMANDS_OF_THE_HOST, OPERATIONS, QUERIES
from oms.cli.admin import verbs
from oms.cli.later import resolved
from oms.cli.main import app
from oms.lab import Market
from tests.unit.cli.typed import admin, refused


def commands(command, words=()):
    """Yield the words of each command below `command`."""
    command = resolved(command)
    if isinstance(command, TyperGroup):
        for name, child in command.commands.items():
            yield from commands(child, (*words, name))
    else:
        yield " ".join(words)


def test_every_command_is_defined_or_has_a_reason():
    present = set(commands(get_command(app).commands["admin"]))
    defined = {kind.about.words for kind in (*OPERATIONS.values(), *QUERIES.values())}
    assert defined <= present
    others = present - defined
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
    printed = admin(*line, "ELM=7", "--password-stdin", stdin="opensesame\n")
    assert "deposited 5 ALDER into account NORA" in printed
    assert "deposited 7 ELM into account NORA" in printed
    assert "opensesame" not in printed
    assert "password" not in printed


def test_the_released_json_keys_remain():
    admin = Market().admin
    directory = json.loads(admin("show", "directory", "--json"))
    assert directory["participants"][0] == {"participant_id": 1, "name": "VENUE"}
    assert {user["salt"] + user["key_hash"] for user in directory["users"]} == {""}
    assert json.loads(admin("show", "orders", "GUEST", "--json")).keys() == {
        "applied_index", "orders", "session",
    }  # fmt: skip

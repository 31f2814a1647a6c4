"""The table of administrative commands is complete, and the build requires that."""

from typing import get_args

import pytest

from oms.gateways.dialects.alpaca import activity_rows
from oms.messages import admin_commands, admin_kinds, c_side
from oms.messages.enums import LaterKind


def test_each_administrative_message_has_a_row():
    tags = {message.__struct_config__.tag for message in get_args(admin_commands.AdminCommand)}
    assert tags == admin_kinds.KINDS.keys()


def test_a_kind_without_a_row_fails_the_build(monkeypatch):
    monkeypatch.delitem(admin_kinds.KINDS, LaterKind.SPLIT_SHARES)
    with pytest.raises(LookupError, match="has no row for SPLIT_SHARES"):
        c_side.declarations()


def test_alpaca_has_an_activity_type_for_each_cause_of_a_movement():
    causes = {cause.name for cause in admin_kinds.POSTED | admin_kinds.COMPUTED}
    # The reporting database stores a negative deposit as a withdrawal.
    assert activity_rows._MOVEMENT_TYPES.keys() == causes | {"WITHDRAWAL"}

"""Disabled users, and users who set their own passwords. Both engines apply every entry."""

import pytest
from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages.enums import CredentialKind, Entitlement, EventKind, KillScope, Protocol
from oms.messages.reasons import RejectReason
from tests.unit._core.test_acts import (
    ADMIN,
    AUDITOR,
    OFFICER,
    OWN,
    OWNER,
    TRADER,
    Both,
    credential,
    deposit,
)
from tests.unit._core.venue import FREE

TRADER_HTTP = 9


def venue(rule_version=10):
    both = Both(rule_version)
    both.as_owner(ac.OpenSession, TRADER_HTTP, TRADER, OWN, Protocol.HTTP)
    return both


def user(both, user_id=TRADER):
    compiled, reference = (one.directory().users[user_id - 1] for one in both.engines)
    assert compiled == reference
    return compiled


def order_reason(both):
    both.enter(OWN)
    outcomes = (EventKind.ORDER_ACCEPTED, EventKind.ORDER_REJECTED)
    return next(one.reason for one in both.events if one.kind in outcomes)


def unprivileged(both, session_id, *commands):
    act = replace(both.request(0, commands), unprivileged_session_id=session_id)
    return next(one.reason for one in both.apply(act) if one.kind == EventKind.ANSWERED)


def test_only_enabling_lets_a_disabled_user_trade_again():
    both = venue()
    both.as_owner(ac.SetUserStatus, TRADER, 1)
    assert order_reason(both) == RejectReason.ENTRY_OFF
    both.as_owner(ac.SetCredential, TRADER, 0, CredentialKind.PASSWORD, b"new", b"new")
    both.as_owner(ac.SetUser, TRADER, ADMIN)
    both.as_owner(ac.Grant, TRADER, OWN, Entitlement.ENTER | Entitlement.CANCEL)
    both.as_owner(ac.SetKill, KillScope.SESSION, TRADER, 0)
    both.restart()
    assert user(both).is_disabled
    assert order_reason(both) == RejectReason.ENTRY_OFF
    both.as_owner(ac.SetUserStatus, TRADER, 0)
    assert order_reason(both) == 0
    both.restart()
    assert (user(both).is_disabled, user(both).login_epoch) == (False, 1)


def test_enabling_leaves_a_kill_switch_on():
    both = venue()
    both.as_owner(ac.SetKill, KillScope.SESSION, TRADER, 1)
    for is_disabled in (1, 0):
        both.as_owner(ac.SetUserStatus, TRADER, is_disabled)
    assert order_reason(both) == RejectReason.ENTRY_OFF


@pytest.mark.parametrize(
    ("sender", "user_id", "value", "reason"),
    [
        (ADMIN, TRADER, 1, RejectReason.NONE),
        (ADMIN, TRADER, 2, RejectReason.BAD_VALUE),
        (ADMIN, 0, 1, RejectReason.UNKNOWN_ID),
        (ADMIN, 1 << 31, 1, RejectReason.UNKNOWN_ID),
        *((ADMIN, one, 1, RejectReason.NOT_ADMIN) for one in (OWNER, ADMIN, OFFICER, AUDITOR)),
        *((one, TRADER, 0, RejectReason.NOT_ADMIN) for one in (OFFICER, AUDITOR, TRADER_HTTP)),
    ],
)
def test_who_may_set_which_status(sender, user_id, value, reason):
    assert venue().act(sender, ac.SetUserStatus(*FREE, user_id, value)).reason == reason


def test_a_disabled_user_cannot_administer_or_set_a_password():
    both = venue()
    for user_id in (ADMIN, TRADER):
        both.as_owner(ac.SetUserStatus, user_id, 1)
    assert both.act(ADMIN, deposit(5)).reason == RejectReason.NOT_ADMIN
    assert unprivileged(both, TRADER_HTTP, credential(TRADER)) == RejectReason.NOT_ADMIN


def test_a_user_sets_only_own_passwords():
    both = venue()
    both.as_owner(ac.SetCredential, TRADER, 2, CredentialKind.ED25519, b"", b"key")
    for command in (
        credential(AUDITOR),
        credential(TRADER, CredentialKind.ED25519),
        replace(credential(TRADER), place=2),
        replace(credential(TRADER), place=8),
        deposit(5),
    ):
        assert unprivileged(both, TRADER_HTTP, command) == RejectReason.NOT_ADMIN
    assert unprivileged(both, TRADER_HTTP, credential(TRADER)) == 0
    assert user(both).credentials[1].verifier.startswith(b"verifier")
    assert unprivileged(both, AUDITOR, credential(AUDITOR)) == 0


@pytest.mark.parametrize("user_id", [ADMIN, OFFICER])
def test_a_privileged_password_requires_an_administering_gateway(user_id):
    both = venue()
    assert unprivileged(both, user_id, credential(user_id)) == RejectReason.NOT_ENTITLED
    assert both.act(user_id, credential(user_id)).reason == 0


def test_rule_version_9_has_neither():
    both = venue(9)
    for session_id in (TRADER_HTTP, ADMIN):
        assert unprivileged(both, session_id, credential(TRADER)) == RejectReason.NOT_ENTITLED
    assert both.act(TRADER_HTTP, credential(TRADER)).reason == RejectReason.NOT_ADMIN
    assert not both.apply(ac.SetUserStatus(*both.sign(OWNER), TRADER, 1))

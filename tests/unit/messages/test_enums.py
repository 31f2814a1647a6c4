"""The closed lists: values are part of the log's format and are only appended."""

import json
from enum import IntEnum, IntFlag
from pathlib import Path

import pytest

from oms.messages import enums, reasons
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason

GOLDEN = Path(__file__).resolve().parents[2] / "golden" / "records.json"
LISTS: list[type[IntEnum] | type[IntFlag]] = [
    enums.CommandKind, enums.EventKind, enums.Side, enums.OrdType, enums.TimeInForce, enums.Phase,
    enums.Protocol, enums.Entitlement, enums.Policy, enums.EventFlag, reasons.CancelReason,
    enums.Liquidity, reasons.RejectReason, enums.SessionOption,
    enums.SelfTrade, enums.PostOnly, enums.KillScope, reasons.RestatedReason,
    enums.Restriction, enums.LimitOption, enums.RiskScope, enums.RiskField, enums.ShortSale,
    enums.Trigger, enums.SessionSetting, enums.LoginOption, enums.LoginFlag, enums.NameRole,
    enums.NameOption, enums.OrdStatus, enums.StatusFlag, enums.CredentialKind, reasons.NameReject,
    enums.LaterKind, enums.FixVersion, enums.DayLimit, reasons.LinkFault, enums.DaySetting,
    enums.Table, enums.LogoutOption, enums.HeartbeatReason, enums.Opening, enums.LogoutReason,
    enums.HaltRank,
]  # fmt: skip


@pytest.mark.parametrize("kind", LISTS, ids=lambda kind: kind.__name__)
def test_codes_are_those_of_the_golden_file(kind: type[IntEnum] | type[IntFlag]) -> None:
    """A code that changes its meaning would change the meaning of old logs."""
    codes = {member.name: int(member) for member in kind}
    assert codes == json.loads(GOLDEN.read_text())["enums"][kind.__name__]


def test_every_list_is_pinned() -> None:
    """A list that is added later must be pinned here too."""
    defined = {
        name
        for module in (enums, reasons)
        for name, value in vars(module).items()
        if isinstance(value, type) and value.__module__ == module.__name__
    }
    assert defined == {kind.__name__ for kind in LISTS}


def test_reasons_are_told_apart_by_their_number() -> None:
    """One byte of an event has a code of either list, and an order's status one of three."""
    refusals = [*RejectReason, *reasons.NameReject]
    assert len({int(reason) for reason in refusals}) == len(refusals)
    of_cancels = range(min(reasons.CancelReason), max(reasons.CancelReason) + 1)
    assert not set(refusals) & set(of_cancels)
    assert max(*refusals, *of_cancels) + 50 <= 0xFF  # There is room for fifty more reasons.


def test_every_order_reject_has_its_ouch_code() -> None:
    """An OUCH client must get a code for each reason."""
    order_reasons = {r for r in RejectReason if 0 < r < RejectReason.NOT_ADMIN}
    assert set(OUCH_REJECT_CODE) == order_reasons
    assert all(0 < code <= 0xFFFF for code in OUCH_REJECT_CODE.values())

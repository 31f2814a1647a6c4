"""Makes new venues begin with an older rule version, and with the defaults that it supports."""

import msgspec

from oms.admin import genesis
from oms.messages.enums import DaySetting
from oms.messages.rule_versions import RULES_GUARANTEES, RULES_SHORT_COLLATERAL


def begin_with_rules(monkeypatch, version):
    monkeypatch.setattr(genesis, "RULE_VERSION", version)
    if version < RULES_SHORT_COLLATERAL:
        monkeypatch.setattr(genesis, "short_collateral", lambda *_: [])
    if version < RULES_GUARANTEES:
        day_limits = genesis.day_limits
        monkeypatch.setattr(genesis, "day_limits", lambda *given: _from_cost(day_limits(*given)))


def _from_cost(commands):
    return [
        msgspec.structs.replace(
            one, fields=one.fields & ~DaySetting.LOSS_FROM_CLOSE, day_loss_from_close=0
        )
        for one in commands
        if one.max_day_loss or one.max_day_value or one.max_day_fills
    ]

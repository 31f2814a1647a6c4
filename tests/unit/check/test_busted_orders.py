"""The check expects the OrdStatus that a busted order had under each response's rule version."""

from oms.check.fix_recorder import FixRecorder
from oms.check.history import SUFFIX
from oms.check.judge import check
from oms.messages import admin_commands as ac
from oms.messages.rule_versions import RULES_BUSTED_STATUS
from tests.support.fix_trader import FixTrader, order
from tests.support.older_rules import begin_with_rules
from tests.unit.check.recorded_days import kept_log
from tests.unit.gateways.fix.test_fix_lists import administer
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

CANCEL_TAGS = {b"11", b"38", b"54", b"55", b"60"}


def test_rejected_cancels_are_clean_before_and_after_the_upgrade(tmp_path, monkeypatch):
    begin_with_rules(monkeypatch, RULES_BUSTED_STATUS - 1)

    async def scenario(served):
        async def status_after_cancel(name):
            fields = [one for one in order(name, b"1", 100) if one[0] in CANCEL_TAGS]
            buyer.send(b"F", (b"41", b"a"), *fields)
            await served.until(lambda: buyer.messages[-1].get(b"11") == name)
            return buyer.messages[-1][b"39"]

        recorders = [FixRecorder(tmp_path / f"{name}{SUFFIX}", name) for name in ("U1", "U2")]
        buyer, seller = FixTrader(served, "u1", recorders[0]), FixTrader(served, "u2", recorders[1])
        for trader, side in ((buyer, b"1"), (seller, b"2")):
            await trader.log_on()
            trader.send(b"D", *order(b"a", side, 100))
        await served.until(lambda: buyer.messages[-1].get(b"39") == b"2")
        administer(served, 1, ac.BustTrade, 1)
        assert await status_after_cancel(b"c1") == b"2"
        administer(served, 2, ac.SetRules, RULES_BUSTED_STATUS)
        assert await status_after_cancel(b"c2") == b"4"
        for recorder in recorders:
            recorder.close()

    with kept_log(tmp_path / "log.raw"):
        play(scenario, FIX)
    verdict = check([tmp_path], tmp_path / "log.raw")
    assert verdict.is_clean, verdict

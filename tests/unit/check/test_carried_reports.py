"""The check accepts reports that a FIX client receives on the next day, but no unmarked repeat."""

import pytest

from oms.check.chaos.fix_session import Recovery
from oms.check.fix_evidence import FixEvidence, FixStories
from oms.check.fix_recorder import FixRecorder
from oms.check.history import SUFFIX, FrameKind
from oms.check.judge import check
from oms.check.verdict import Kind, Verdict
from oms.gateways.fix.venue_link import FixLink
from oms.messages import admin_commands as ac
from tests.support.fix_trader import FixTrader, order
from tests.unit.check.recorded_days import found, kept_log
from tests.unit.check.test_fix_histories import changed, told_otherwise
from tests.unit.gateways.fix.test_fix_absence import COMPLETE, Desk
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play


@pytest.fixture(autouse=True)
def fix_link(monkeypatch):
    monkeypatch.setattr("tests.support.link_venue.VenueLink", FixLink)


@pytest.mark.parametrize("is_rejected_first", [False, True])
@pytest.mark.parametrize("settings", [0, COMPLETE])
def test_carried_reports_are_clean(tmp_path, tmp_path_factory, settings, is_rejected_first):
    async def scenario(served):
        desk = Desk(served)
        session = desk.session
        terms = session.default_account_id, session.options, 0, 0, settings
        desk.administer(ac.SetSession, session.session_id, *terms)
        recorders = [FixRecorder(tmp_path / f"{name}{SUFFIX}", name) for name in ("U1", "U2")]
        buyer, seller = FixTrader(served, "u1", recorders[0]), FixTrader(served, "u2", recorders[1])
        await buyer.log_on()
        await seller.log_on()
        buyer.send(b"D", *order(b"a", b"1", 100))
        await buyer.answer()
        buyer.drop()
        await desk.wait_for_end()
        seller.send(b"D", *order(b"b", b"2", 30))
        await served.until(lambda: len(seller.messages) == 3)
        desk.night()
        if is_rejected_first:  # The client still has the previous day's numbers.
            assert (await buyer.log_on())[b"35"] == b"5"
            buyer.drop()
            await desk.wait_for_end()
        buyer.session.begin_anew()
        await buyer.log_on()
        await served.until(lambda: any(one.get(b"150") == b"C" for one in buyer.messages))
        types = b"".join(one.get(b"150", b"") for one in buyer.messages)
        assert types == (b"00FC" if settings else b"0FC")
        for recorder in recorders:
            recorder.close()

    with kept_log(tmp_path / "log.raw"):
        play(scenario, FIX)
    verdict = check([tmp_path], tmp_path / "log.raw")
    assert verdict.is_clean, verdict
    other = changed(b"32", b"29", _150=b"F", _11=b"a")
    folder = tmp_path_factory.mktemp("changed")
    assert Kind.LOST in found(told_otherwise(tmp_path, folder, other, FrameKind.RECEIVED))


def test_a_repeat_under_another_number_needs_poss_resend():
    verdict, evidence = Verdict(), FixEvidence("U1")
    stories = FixStories(verdict)
    stories.note_execution(evidence, {b"34": b"7", b"17": b"1-1"})
    stories.note_execution(evidence, {b"34": b"2", b"97": b"Y", b"17": b"1-1"})
    assert not found(verdict)
    stories.note_execution(evidence, {b"34": b"2", b"17": b"1-1"})
    assert found(verdict) == {Kind.CONTRADICTED}


@pytest.mark.parametrize("is_told", [True, False])
def test_a_reset_may_skip_a_fill_only_with_a_news(tmp_path, monkeypatch, is_told):
    if not is_told:  # The gateway wrongly takes every report as confirmed.
        monkeypatch.setattr("oms.gateways.fix.receipts.Receipts.has_unconfirmed_reports", False)

    async def scenario(served):
        recorders = [FixRecorder(tmp_path / f"{name}{SUFFIX}", name) for name in ("U1", "U2")]
        buyer, seller = FixTrader(served, "u1", recorders[0]), FixTrader(served, "u2", recorders[1])
        buyer.session.recovery = Recovery.RESET
        await buyer.log_on()
        await seller.log_on()
        buyer.send(b"D", *order(b"a", b"1", 100))
        await buyer.answer()
        served.lines.remove(buyer)  # It reads no more.
        seller.send(b"D", *order(b"b", b"2", 30))
        await served.until(lambda: len(seller.messages) == 3)
        buyer.drop()
        await Desk(served).wait_for_end()
        await buyer.log_on()
        buyer.send(b"D", *order(b"c", b"1", 100))
        await served.until(lambda: buyer.messages[-1].get(b"11") == b"c")
        for recorder in recorders:
            recorder.close()

    with kept_log(tmp_path / "log.raw"):
        play(scenario, FIX)
    assert found(check([tmp_path], tmp_path / "log.raw")) == (set() if is_told else {Kind.LOST})

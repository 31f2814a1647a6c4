"""Text (58) has new wording from rule version 9 on, and a resent message keeps its wording."""

import json
from pathlib import Path

import msgspec
import pytest

from oms.gateways.fix import reasons
from oms.gateways.fix.texts import CURRENT, wording_at
from oms.gateways.fix.texts_before_rules_9 import BEFORE_RULES_9
from oms.gateways.fix.wording import Wording
from oms.messages.admin_commands import SetRules
from oms.messages.commands import Login
from oms.messages.event_records import Figures
from oms.messages.reasons import NameReject, RejectReason
from oms.messages.refusals import refusal_of
from tests.support.link_venue import LinkVenue
from tests.support.older_rules import begin_with_rules
from tests.support.page_examples import shown_text
from tests.unit.gateways.fix.test_fix_orders import answer, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

GOLDEN = Path(__file__).parents[3] / "golden" / "fix_texts.json"
OLD = [
    b"BAD_PRICE: the price is between two ticks: 99.501, the tick is 0.01",
    b"IOC_REMAINDER: no more could be traded at once",
    b"ORDER_NOT_CANCELABLE: the order is over, or was never there",
]
NEW = [
    b"BAD_PRICE: the price is not a multiple of the tick size: price 99.501, tick size 0.01",
    b"IOC_REMAINDER: the remaining quantity could not be filled immediately",
    b"ORDER_NOT_CANCELABLE: the order is already done, or does not exist",
]
_OF_A_SENDING = (b"9", b"10", b"43", b"52", b"122")


async def provoke_texts(served: ServedVenue, line: FixLine, number: int) -> list[bytes]:
    """A rejection, a cancel that the compiled writer reports, and a rejected cancel."""
    had = len(line.messages)
    line.enter(number, _44="99.501")
    line.enter(number + 1, _59="3")
    line.cancel(number + 1)
    await served.until(lambda: len(line.messages) >= had + 4)
    return [message[b"58"] for message in line.messages[had:] if b"58" in message]


def reports(line: FixLine, start: int) -> list[list[tuple[bytes, bytes]]]:
    return [
        [field for field in fields if field[0] not in _OF_A_SENDING]
        for fields in line.fields[start:]
        if dict(fields)[b"35"] in {b"8", b"9"}
    ]


def test_a_resend_across_the_change_of_rules_is_identical(monkeypatch: pytest.MonkeyPatch) -> None:
    begin_with_rules(monkeypatch, 8)

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        assert await provoke_texts(served, line, 10) == OLD
        served.venue.apply([Login(1, 1, 1)])
        served.venue.apply([SetRules(1, 1, 1, 1 << 62, 9)])
        await served.until(lambda: served.listener.directory.views.rules_9_since_ns > 0)
        assert await provoke_texts(served, line, 20) == NEW
        assert await provoke_texts(served, line, 30) == NEW
        first, had = reports(line, 0), len(line.fields)
        line.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await served.until(lambda: len(reports(line, had)) == len(first))
        assert reports(line, had) == first

        later = await logged_on_after(served, line)
        later.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await served.until(lambda: len(reports(later, 0)) == len(first))
        assert reports(later, 0) == first

    play(scenario, FIX)


async def logged_on_after(served: ServedVenue, earlier: FixLine) -> FixLine:
    """A new connection that continues the session's sequence numbers."""
    line = await served.connect()
    assert isinstance(line, FixLine)
    line.next_number = earlier.next_number
    line.login()
    assert (await answer(served, line))[b"35"] == b"A"
    return line


@pytest.mark.parametrize(
    ("since_ns", "timestamp_ns", "wording"),
    [(0, 5, BEFORE_RULES_9), (5, 4, BEFORE_RULES_9), (5, 5, BEFORE_RULES_9), (5, 6, CURRENT)],
)
def test_new_wording_begins_strictly_after_the_change(
    since_ns: int, timestamp_ns: int, wording: Wording
) -> None:
    """Events with the time of the change may have been sent before it."""
    directory = msgspec.structs.replace(LinkVenue().engine.directory(), rules_9_since_ns=since_ns)
    assert wording_at(timestamp_ns, directory) is wording


def texts_of(wording: Wording) -> dict[str, list[str]]:
    """Every text that a wording generates."""
    found = {}
    for reason in filter(None, (*RejectReason, *NameReject)):
        measured = refusal_of(reason, Figures(12345, 2000, 300), (4, 0), wording.meanings)
        texts = [
            f"{measured.code}: {measured.text}".encode(),
            reasons.text_of(wording, reason),
            reasons.text_of(wording, reason, (4, 0)),
            *(
                reasons.text_of_change(
                    wording, reason, lives_as=lives_as, is_unnamed=False, asked_as=asked_as
                )
                for lives_as, asked_as in ((b"", b"A-0"), (b"A-1", b"A-0"), (b"A-1", b"A-1"))
            ),
        ]
        found[reason.name] = [text.decode() for text in dict.fromkeys(texts)]
    found["canceled"] = [text.decode() for _, text in sorted(wording.canceled.items())]
    others = wording.disconnected, wording.split, wording.triggered, wording.busted
    found["others"] = [*(text.decode() for text in others), wording.ouch_order, *wording.logon]
    if wording.protected:
        found["protected"] = [wording.protected.decode()]
        found["dormant"] = [wording.dormant.decode(), wording.released.decode()]
        found["dividend"] = [wording.dividend.decode()]
    return found


@pytest.mark.parametrize(("name", "wording"), [("before 9", BEFORE_RULES_9), ("since 9", CURRENT)])
def test_released_texts_do_not_change(name: str, wording: Wording) -> None:
    """A new reason may be added to the golden file. Any other change needs a rule version."""
    assert texts_of(wording) == json.loads(GOLDEN.read_text(encoding="utf-8"))[name]


def test_the_manual_shows_a_real_rejection():
    assert shown_text("docs/protocols/fix.md", "Reject reasons") == f"{NEW[0].decode()}\n"

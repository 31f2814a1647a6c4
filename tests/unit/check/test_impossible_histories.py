"""The checker finds what no venue can have answered, and refuses evidence that is none."""

from pathlib import Path

import pytest

from oms.check.history import HistoryError
from oms.check.judge import check
from oms.check.older_gateways import as_sent_by_0_28
from oms.check.verdict import Kind
from oms.config import SettingsError
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from tests.support.recorded_venue import SYMBOL
from tests.unit.check.recorded_days import (
    PRICE,
    acceptance,
    broken,
    canceled,
    change_price,
    executed,
    found,
    opened,
    traded,
    verdict_of,
)


def test_two_different_messages_under_one_number_are_found(tmp_path: Path) -> None:
    """After the next login the same number comes with another price."""
    venue = opened(tmp_path)
    client = venue.clients[0]
    client.enter(m.SIDE_SELL, 100, PRICE)
    venue.step()
    client.drop()
    change_price(client)
    client.login(1)
    client.listen()
    assert Kind.CONTRADICTED in found(verdict_of(venue))


def test_a_login_answered_with_another_number_is_found(tmp_path: Path) -> None:
    """A message between the number that was asked for and this one would never come."""
    venue = traded(tmp_path)
    client = venue.clients[0]
    client.drop()
    client.login(lies_about_number=1)
    verdict = verdict_of(venue)
    assert Kind.CONTRADICTED in found(verdict)
    assert "continued with" in verdict.examples[0]


@pytest.mark.parametrize(
    ("story", "kind", "words"),
    [
        ([acceptance(1), acceptance(1, order_id=7)], Kind.DUPLICATED, "already had a response"),
        ([acceptance(1), executed(1, 60), executed(1, 60)], Kind.IMPOSSIBLE, "exceeds the order"),
        ([acceptance(1), executed(1, 60), canceled(1, 50)], Kind.IMPOSSIBLE, "exceeds the order"),
        ([acceptance(1), canceled(1, 100), executed(1, 1)], Kind.IMPOSSIBLE, "no longer open"),
        ([acceptance(1), executed(1, 10, PRICE + 1)], Kind.IMPOSSIBLE, "beyond its limit"),
        ([acceptance(1), executed(1, 1), executed(1, 1)], Kind.DUPLICATED, "twice in match 77"),
        ([executed(1, 10)], Kind.IMPOSSIBLE, "never accepted"),
        ([acceptance(1), broken(1)], Kind.IMPOSSIBLE, "busted but never executed"),
        ([acceptance(1), executed(1, 9), broken(2)], Kind.IMPOSSIBLE, "busted but never executed"),
        ([acceptance(1), executed(1, 9), broken(1), broken(1)], Kind.DUPLICATED, "busted twice"),
        ([acceptance(1, qty=99)], Kind.CONTRADICTED, "other than those entered"),
        ([acceptance(1, price=PRICE + 100)], Kind.CONTRADICTED, "other than those entered"),
        ([acceptance(2)], Kind.INVENTED, "never entered"),
        ([executed(1, 1), acceptance(1)], Kind.REORDERED, "older than the previous"),
        (
            [acceptance(1), ouch.encode(m.Rejected((1 << 46) + 2_000_000_000, 1, 3, b""))],
            Kind.DUPLICATED,
            "already had a response",
        ),
        (
            [
                acceptance(1),
                ouch.encode(
                    m.Replaced(
                        (1 << 46) + 2_000_000_000, 9, 1, m.SIDE_BUY, 100, SYMBOL, PRICE,
                        m.TIF_DAY, m.DISPLAY_VISIBLE, 8, m.CAPACITY_PRINCIPAL, m.ISO_NO,
                        m.CROSS_CONTINUOUS, m.STATE_LIVE, b"",
                    )
                ),
            ],
            Kind.IMPOSSIBLE,
            "which never existed",
        ),
    ],
)  # fmt: skip
def test_a_life_that_no_order_can_have_is_found(
    tmp_path: Path, story: list[bytes], kind: Kind, words: str
) -> None:
    """Without any log: sums, ends, limits, and that an answer answers something."""
    venue = opened(tmp_path)
    client = venue.clients[0]
    venue.listen()
    client.write(m.EnterOrder(1, m.SIDE_BUY, 100, SYMBOL, PRICE))
    for message in story:
        client.hear(message)
    verdict = verdict_of(venue)
    assert kind in found(verdict), verdict
    assert any(words in text for text in verdict.examples), verdict.examples


def restated(reason: str, qty: int, price: int, more: Option) -> bytes:
    options = [Option(Tag.DISPLAY_QUANTITY, qty), Option(Tag.DISPLAY_PRICE, price), more]
    time_ns = (1 << 46) + 2_000_000_000
    return ouch.encode(m.Restated(time_ns, 1, ord(reason), build_appendage(options)))


@pytest.mark.parametrize(
    ("change", "qty", "price"),
    [
        (restated("S", 200, PRICE // 2, Option(Tag.EXECUTED_QUANTITY, 0)), 200, PRICE // 2),
        (restated("P", 100, PRICE * 2, Option(Tag.VENUE_REASON, ord("K"))), 100, PRICE * 2),
        (
            ouch.encode(m.PriorityUpdate((1 << 46) + 2_000_000_000, 1, PRICE * 2, 89, 7)),
            100,
            PRICE * 2,
        ),
    ],
    ids=["split", "protected", "triggered"],
)
@pytest.mark.parametrize(("more_qty", "more_price"), [(0, 0), (1, 0), (0, 1)])
def test_fills_are_checked_against_what_the_venue_has_restated(
    tmp_path: Path, change: bytes, qty: int, price: int, more_qty: int, more_price: int
) -> None:
    venue = opened(tmp_path)
    client = venue.clients[0]
    venue.listen()
    client.write(m.EnterOrder(1, m.SIDE_BUY, 100, SYMBOL, PRICE))
    for message in (acceptance(1), change, executed(1, qty + more_qty, price + more_price)):
        client.hear(message)
    assert (Kind.IMPOSSIBLE in found(verdict_of(venue))) == bool(more_qty or more_price)


def test_messages_of_release_0_28_lack_only_the_newer_optional_fields() -> None:
    cause = build_appendage([Option(Tag.REJECT_CODE, 0x1D)])
    new, old = (ouch.encode(m.Canceled(5, 1, 100, ord("Z"), one)) for one in (cause, None))
    assert as_sent_by_0_28(new) == old
    assert as_sent_by_0_28(acceptance(1)) == acceptance(1)


STOP = (Option(Tag.STOP_PRICE, PRICE), Option(Tag.STOP_TRIGGER, ord("B")))
ICEBERG = (Option(Tag.MAX_FLOOR, 20),)


@pytest.mark.parametrize(
    ("asked", "said", "is_found"),
    [
        (STOP, STOP, False),
        (STOP, (Option(Tag.STOP_PRICE, PRICE + 100), STOP[1]), True),
        (STOP, (STOP[0], Option(Tag.STOP_TRIGGER, ord("L"))), True),
        (STOP[:1], (STOP[0], Option(Tag.STOP_TRIGGER, ord("L"))), False),
        (STOP[:1], STOP, True),
        (ICEBERG, (Option(Tag.MAX_FLOOR, 30),), True),
        ((), ICEBERG, True),
        (ICEBERG, (Option(Tag.FIRM, b"A1  "), *ICEBERG), False),
        (STOP, (), False),
    ],
)
def test_terms_that_come_back_otherwise_than_sent_are_found(
    tmp_path: Path, asked: tuple[Option, ...], said: tuple[Option, ...], *, is_found: bool
) -> None:
    """An acceptance that changes or adds terms contradicts the order; an omission does not."""
    venue = opened(tmp_path)
    client = venue.clients[0]
    venue.listen()
    terms = build_appendage(list(asked))
    client.write(m.EnterOrder(1, m.SIDE_BUY, 100, SYMBOL, PRICE, appendage=terms))
    client.hear(acceptance(1, terms=build_appendage(list(said))))
    assert (Kind.CONTRADICTED in found(verdict_of(venue))) == is_found


def test_two_sides_of_a_match_that_do_not_agree_are_found(tmp_path: Path) -> None:
    """Shares that one side sold and the other did not buy."""
    venue = opened(tmp_path, names=3)
    first, second, third = venue.clients
    venue.listen()
    for client, qty in ((first, 50), (second, 40), (third, 40)):
        client.write(m.EnterOrder(1, m.SIDE_BUY, 100, SYMBOL, PRICE))
        client.hear(acceptance(1, order_id=100 + client.session_id))
        client.hear(executed(1, qty))
    verdict = verdict_of(venue)
    assert verdict.unbalanced == 1, "another quantity"
    assert any("more than two sides" in text for text in verdict.examples)


def test_two_buyers_of_one_match_are_found(tmp_path: Path) -> None:
    """Two clients buy in one match, and no one sells."""
    venue = opened(tmp_path)
    venue.listen()
    for client in venue.clients:
        client.write(m.EnterOrder(1, m.SIDE_BUY, 100, SYMBOL, PRICE))
        client.hear(acceptance(1, order_id=100 + client.session_id))
        client.hear(executed(1, 40))
    verdict = verdict_of(venue)
    assert verdict.unbalanced == 1
    assert any("on the same side" in text for text in verdict.examples)


def test_damaged_evidence_is_refused(tmp_path: Path) -> None:
    """Nothing is concluded from a history or a log that is not whole."""
    venue = traded(tmp_path)
    log = venue.close()
    data = log.read_bytes()
    (tmp_path / "cut.raw").write_bytes(data[:-20] + b"\1" * 40)
    with pytest.raises(SettingsError, match="not a valid batch"):
        check([tmp_path], tmp_path / "cut.raw")
    with pytest.raises(SettingsError, match="cannot read the log"):
        check([tmp_path], tmp_path / "absent.raw")
    (tmp_path / "nothing").mkdir()
    with pytest.raises(HistoryError, match="contains no"):
        check([tmp_path / "nothing"], log)
    path = venue.clients[0].path
    history = bytearray(path.read_bytes())
    history[200] ^= 1
    path.write_bytes(history)
    with pytest.raises(HistoryError, match="damaged at offset"):
        check([tmp_path], log)

"""A gateway's own session: many users' requests, each decided once, whatever ends the session."""

import itertools

import pytest

from oms.bounds import SESSION_IN_FLIGHT_MAX
from oms.messages.admin_commands import OpenSession, SetPhase
from oms.messages.commands import CancelOrder, GatewayLost, Login, Named, NewOrder
from oms.messages.enums import EventKind, Phase, Protocol, SessionOption
from oms.messages.event_records import pick
from oms.messages.reasons import NameReject, RejectReason
from oms.runtime.process_log import Log
from oms.venue.link.asking import Answer, AskingSession, NoRoom
from tests.support.link_venue import GATEWAY_ID, LinkVenue

_SESSION = pick("session_id")


class Asked:
    """A venue, a session that asks, and the answers it got."""

    def __init__(self) -> None:
        self.venue = LinkVenue()
        self.venue.start()
        self.venue.apply([Login(1, 4711, 1)])
        signed = ((1, 1, number, 1 << 62) for number in itertools.count(1))
        self.asker = len(self.venue.engine.directory().sessions) + 1
        own = self.asker + 1
        self.venue.apply(
            [
                SetPhase(*next(signed), 0, Phase.CONTINUOUS),
                OpenSession(*next(signed), self.asker, 2, 1, Protocol.HTTP),
                OpenSession(
                    *next(signed), own, 1, 0, Protocol.HTTP, int(SessionOption.ASKS_FOR_OTHERS)
                ),
            ]
        )
        log = Log("h1", self.venue.log_text)
        self.session = AskingSession(self.venue.link, own, self.venue.clock, log)
        self.answers: list[tuple[str, Answer]] = []
        self.venue.link.read_events(self._read)
        self.session.open()

    def _read(self, data: bytes) -> None:
        for offset in range(0, len(data), 128):
            is_answer = data[offset] == EventKind.ANSWERED
            if is_answer and _SESSION.unpack_from(data, offset)[0] == self.session.session_id:
                self.session.answered(data, offset)

    def enter(self, name: str, *, asker: int = 0, enter_before_ns: int = 0) -> None:
        """A resting buy of 1 OAK."""
        request = NewOrder(
            0, 0, 0, 0, 0, 0, 1, 1, 1, 2, 1, 1, 990_000, b"", b"", ord("Y"), ord("A"), ord("N"),
            ord("N"),
        )  # fmt: skip
        named = Named(
            0, 0, 0, 0, request, name.encode(), 1, asker_session_id=asker or self.asker,
            enter_before_ns=enter_before_ns,
        )  # fmt: skip
        self.session.ask(named, lambda answer: self.answers.append((name, answer)))

    @property
    def live(self) -> int:
        """How many orders the user has."""
        return self.venue.engine.directory().sessions[self.asker - 1].live_orders


def test_requests_before_the_login_wait_for_it() -> None:
    """In their order."""
    asked = Asked()
    for name in "abc":
        asked.enter(name)
    asked.venue.pass_time(0.1)
    for _ in range(3):
        asked.venue.step()
    assert [name for name, _ in asked.answers] == list("abc")
    assert [answer.order_id for _, answer in asked.answers] == [1, 2, 3]


@pytest.mark.parametrize("is_committed", [True, False], ids=["entered", "lost"])
@pytest.mark.parametrize("how", ["lease", "taken over"])
def test_what_was_not_decided_is_sent_again(how: str, *, is_committed: bool) -> None:
    """The log has ended the session: it logs in again, and each order is there once."""
    asked = Asked()
    asked.venue.step()
    asked.enter("a")
    asked.venue.step()
    asked.enter("b")
    asked.enter("c")
    asked.venue.run()
    pushed, asked.venue.pushed = asked.venue.pushed, []
    own = asked.session.session_id
    end = GatewayLost(GATEWAY_ID) if how == "lease" else Login(own, 99, 5)
    asked.venue.apply([*pushed, end] if is_committed else [end, *pushed])
    for _ in range(8):
        asked.venue.pass_time(0.1)
        asked.session.tick()
        asked.venue.step()
    assert [name for name, _ in asked.answers] == list("abc")
    assert [answer.reason for _, answer in asked.answers] == [0, 0, 0]
    assert asked.live == 3
    assert asked.session.undecided == 0


def test_a_request_for_nobody_is_refused() -> None:
    """Its answer stands in the session's own stream."""
    asked = Asked()
    asked.venue.step()
    asked.enter("a", asker=1)
    asked.enter("b")
    asked.venue.step()
    reasons = {name: answer.reason for name, answer in asked.answers}
    assert reasons == {"a": RejectReason.NOT_ENTITLED, "b": 0}


def test_an_answer_that_cannot_be_told_harms_no_other() -> None:
    """All requests of a gateway's clients go through this one session."""
    asked = Asked()
    asked.venue.step()

    class Answers(list[tuple[str, Answer]]):
        def append(self, told: tuple[str, Answer]) -> None:
            assert told[0] != "bad"
            super().append(told)

    asked.answers = Answers()
    for name in ("a", "bad", "c"):
        asked.enter(name)
    asked.venue.step()
    assert [name for name, _ in asked.answers] == ["a", "c"]
    assert asked.venue.log_text.getvalue().count("answer_fault") == 1
    assert asked.session.undecided == 0


def test_what_comes_too_late_never_enters() -> None:
    """However often it is sent."""
    asked = Asked()
    asked.venue.step()
    asked.enter("a", enter_before_ns=asked.venue.clock.wall_ns() - 1)
    asked.venue.step()
    asked.enter("a", enter_before_ns=asked.venue.clock.wall_ns() - 1)
    asked.venue.step()
    assert [answer.reason for _, answer in asked.answers] == [NameReject.TOO_LATE] * 2
    assert asked.live == 0


def test_the_session_has_room_for_so_many() -> None:
    """Beyond, nothing is sent."""
    asked = Asked()
    cancel = Named(0, 0, 0, 0, CancelOrder(0, 0, 0, 0, 0, 0, 0), b"x", asker_session_id=asked.asker)
    for _ in range(SESSION_IN_FLIGHT_MAX):
        asked.session.ask(cancel, lambda _: None)
    with pytest.raises(NoRoom):
        asked.session.ask(cancel, lambda _: None)

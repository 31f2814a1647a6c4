"""The decisions about failed logins, with the figures of docs/reference/credentials.md."""

import io
import json

import pytest

from oms.gateways.login_guard import Attempt, FailedLogins, PasswordGuard
from oms.gateways.login_throttle import API_PASSWORDS, KEYS, SESSION_PASSWORDS, Source, Throttle
from oms.runtime.process_log import Log
from tests.support.link_venue import FakeClock

SECOND = 1_000_000_000
ANNA = Source.of("anna", "127.0.0.1")


@pytest.mark.parametrize(
    ("policy", "waits", "forgotten_s"),
    [
        (API_PASSWORDS, [0] * 4 + [1, 2, 4, 8, 16, 32, 60, 60], 900),
        (SESSION_PASSWORDS, [0] * 4 + [1, 2, 4, 4], 900),
        (KEYS, [0] * 19 + [1, 2, 4, 4], 60),
    ],
)
def test_the_wait_doubles_and_the_count_expires(policy, waits, forgotten_s):
    throttle = Throttle(policy)
    for wait_s in waits:
        throttle.fail(ANNA, 0)
        assert throttle.wait_s(Source.of(" Anna ", "127.0.0.1"), 0) == wait_s
    assert throttle.wait_s(Source.of("bert", "127.0.0.1"), 0) == 0
    assert throttle.wait_s(Source.of("anna", "127.0.0.2"), 0) == 0
    assert not throttle.may_check(ANNA, waits[-1] * SECOND - 1, in_progress=0)
    assert throttle.may_check(ANNA, waits[-1] * SECOND, in_progress=0)
    assert not throttle.may_check(ANNA, forgotten_s * SECOND - 1, in_progress=1)
    assert throttle.may_check(ANNA, forgotten_s * SECOND, in_progress=4)


@pytest.mark.parametrize(("others", "wait_s"), [(9_999, 1), (10_000, 0)])
def test_only_the_latest_sources_are_kept(others, wait_s):
    throttle = Throttle(API_PASSWORDS)
    for source in [ANNA] * 5 + [Source.of(str(one), "") for one in range(others)]:
        throttle.fail(source, 0)
    assert throttle.wait_s(ANNA, 0) == wait_s


def test_the_log_is_bounded_and_accounts_for_every_failure():
    clock, text = FakeClock(), io.StringIO()
    failed = FailedLogins(KEYS, clock, Log("g1", text))
    assert sum(failed.add(ANNA, "wrong") for _ in range(500)) == 20
    assert sum(failed.add(Source.of(str(one), ""), "wrong") for one in range(500)) == 180
    clock.now_ns += 60 * SECOND
    failed.tick()
    *lines, last = map(json.loads, text.getvalue().splitlines())
    assert (len(lines), last["event"], last["count"]) == (200, "login_refusals_omitted", 800)
    assert failed.add(ANNA, "wrong")


def test_a_name_stays_text_in_the_log():
    text = io.StringIO()
    name = 'A"\n\x1b\x9b\u2028\u202e\ud800' + "B" * 9_000
    FailedLogins(KEYS, FakeClock(), Log("g1", text)).add(Source.of(name, ""), "wrong")
    assert json.loads(text.getvalue())["user"] == r'A"\n\x1b\x9b\u2028\u202e\ud800' + "B" * 56


def test_leaving_during_a_check_uses_up_a_try():
    guard = PasswordGuard(SESSION_PASSWORDS, FakeClock(), Log("g1", io.StringIO()))
    attempts = [Attempt(ANNA, lambda: None) for _ in range(8)]
    for attempt in attempts:
        guard.enter(attempt)
        guard.abandon(attempt)
    assert [one.has_begun for one in attempts] == [True] * 5 + [False] * 3
    assert not guard._queues


def test_correct_logins_follow_each_other_while_no_time_passes():
    guard = PasswordGuard(API_PASSWORDS, FakeClock(), Log("g1", io.StringIO()))
    hashed = [Attempt(ANNA, lambda: None) for _ in range(5)]
    known = [Attempt(ANNA, lambda at=at: guard.succeed(known[at])) for at in range(2_000)]
    for attempt in hashed + known:
        guard.enter(attempt)
    guard.succeed(hashed[0])
    assert all(one.has_begun for one in known)

"""A socket is replaced after five seconds of waiting, and less often while its peer stays away."""

from oms.wire.transport.watchdog import Watchdog

SECOND = 10**9


def expiries(watchdog, seconds):
    found = []
    for second in seconds:
        watchdog.expect(second * SECOND)
        if watchdog.expire(second * SECOND):
            found.append(second)
    return found


def test_an_unused_socket_is_never_replaced():
    assert not Watchdog().expire(1_000 * SECOND)


def test_the_limit_doubles_until_a_message_arrives():
    watchdog = Watchdog()
    assert expiries(watchdog, range(60)) == [6, 18, 40]
    watchdog.received()
    assert expiries(watchdog, range(60, 70)) == [66]

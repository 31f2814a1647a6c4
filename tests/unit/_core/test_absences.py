"""Both engines keep the same marks and grace periods, through logins, days and snapshots."""

from random import Random

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Protocol, SessionOption, SessionSetting
from tests.properties.test_bounds import ADMIN, MODULES, NEVER, Venue
from tests.support.seeds import seed_of_this_run

OPTIONS = int(SessionOption.NUMBERS_LOGINS | SessionOption.CANCEL_ON_DISCONNECT)
GATEWAY = 77
LOGINS = 0, 0, 0, 0, 0, 0, 1, 2, 3, 16, 32, 1 << 32, 9 << 32


def next_command(rng, directory, step):
    admin, session = directory.sessions[ADMIN - 1], directory.sessions[-1]
    by_admin = ADMIN, admin.conn_epoch, admin.client_seq + 1, NEVER
    login = session.session_id, session.conn_epoch
    signed = *login, session.client_seq + 1, NEVER
    marks = [rng.randint(0, session.out_seq + 1) for _ in range(4)]
    setting = int(rng.choice((0, 0, *SessionSetting)))
    options = OPTIONS | rng.choice((0, 0, int(SessionOption.READS_COPIES)))
    number = rng.choice((1, 1, 2, 3, 4, 5, 6, 60, 90, 91, 200))
    farewell = rng.choice((0, 1, 1, 1, 3, 4, 4, 9, 20, 36))
    nonce = (1 << 64) - 1 - step // 2  # A gateway sends some logins twice.
    day = ac.StartDay(*by_admin, directory.trading_date + 1, 1)
    weights = {
        c.Login(session.session_id, nonce, GATEWAY, 0, number, rng.choice(LOGINS)): 12,
        c.Logout(*login, 0, farewell, rng.choice((0, 3)), *marks): 6,
        c.SessionMessage(*signed, rng.choice(b"015"), rng.randint(0, 1), number, marks[0]): 6,
        c.NewOrder(*signed, 0, step, 1, 1, 1, 2, 2, 1, 99_000, b"", b"", *b"YANN"): 6,
        c.GatewayLost(GATEWAY): 1,
        ac.EndDay(*by_admin) if directory.is_day_open else day: 6,
        ac.SetSession(*by_admin, session.session_id, 1, options, 0, 0, setting): 1,
        ac.ForgetNames(*by_admin, 1): 0.3,
    }
    if step > 1_500:
        weights[ac.SetRules(*by_admin, directory.rule_version + 1)] = 0.3
    return rng.choices(list(weights), list(weights.values()))[0]


@pytest.mark.parametrize("rule_version", [12, 13, 14])
def test_the_engines_agree(rule_version):
    seed = seed_of_this_run()
    rng, seen = Random(seed), set()
    venues = [Venue(module, rule_version=rule_version) for module in MODULES]
    one, other = (venue.engine for venue in venues)
    sessions = one.directory().sessions
    signed = ADMIN, 1, sessions[ADMIN - 1].client_seq + 1, NEVER
    command = ac.OpenSession(*signed, len(sessions) + 1, 2, 1, Protocol.FIX, OPTIONS)
    for step in range(1, 2_000):
        pause_ns = 7 * 3600 * 10**9 if rng.random() < 0.05 else 1_000_000
        for venue in venues:
            venue.now_ns += pause_ns
            seen.update(venue.apply([command]))
            if step % 50 == 0:
                venue.engine.restore(venue.engine.snapshot())
        assert one.events() == other.events(), (seed, step)
        assert one.next_due_ns == other.next_due_ns, (seed, step)
        assert one.state_digest() == other.state_digest(), (seed, step)
        command = next_command(rng, one.directory(), step)
    assert {EventKind.CARRIED, EventKind.ORDER_CANCELED} <= seen, seed
    assert rule_version < 14 or EventKind.LOGON_REJECTED in seen, seed

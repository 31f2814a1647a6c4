"""Both engines keep the same marks and grace periods, through logins, days and snapshots."""

from random import Random

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Protocol, SessionOption, SessionSetting
from tests.properties.test_bounds import ADMIN, MODULES, NEVER, Venue
from tests.support.seeds import seed_of_this_run

OPTIONS = int(SessionOption.NUMBERS_LOGINS | SessionOption.CANCEL_ON_DISCONNECT)
GATEWAY = 77


def next_command(rng, directory, step):
    admin, session = directory.sessions[ADMIN - 1], directory.sessions[-1]
    by_admin = ADMIN, admin.conn_epoch, admin.client_seq + 1, NEVER
    login = session.session_id, session.conn_epoch
    signed = *login, session.client_seq + 1, NEVER
    marks = [rng.randint(0, session.out_seq + 1) for _ in range(4)]
    setting = rng.choice((0, int(SessionSetting.COMPLETE_REPORTS)))
    day = ac.StartDay(*by_admin, directory.trading_date + 1, 1)
    weights = {
        c.Login(session.session_id, step, GATEWAY, 0, 1, rng.choice((0, 0, 1))): 6,
        c.Logout(*login, 0, rng.choice((0, 1, 1, 1, 3, 4)), rng.choice((0, 3)), *marks): 6,
        c.SessionMessage(*signed, rng.choice(b"015"), rng.randint(0, 1), 0, marks[0]): 6,
        c.NewOrder(*signed, 0, step, 1, 1, 1, 2, 2, 1, 99_000, b"", b"", *b"YANN"): 6,
        c.GatewayLost(GATEWAY): 1,
        ac.EndDay(*by_admin) if directory.is_day_open else day: 6,
        ac.SetSession(*by_admin, session.session_id, 1, OPTIONS, 0, 0, setting): 1,
        ac.ForgetNames(*by_admin, 1): 0.3,
    }
    return rng.choices(list(weights), list(weights.values()))[0]


def test_the_engines_agree():
    seed = seed_of_this_run()
    rng, venues, seen = Random(seed), [Venue(module) for module in MODULES], set()
    one, other = (venue.engine for venue in venues)
    sessions = one.directory().sessions
    signed = ADMIN, 1, sessions[ADMIN - 1].client_seq + 1, NEVER
    command = ac.OpenSession(*signed, len(sessions) + 1, 2, 1, Protocol.FIX, OPTIONS)
    for step in range(1, 1_000):
        for venue in venues:
            venue.now_ns += 1_000_000
            seen.update(venue.apply([command]))
            if step % 50 == 0:
                venue.engine.restore(venue.engine.snapshot())
        assert one.events() == other.events(), (seed, step)
        assert one.next_due_ns == other.next_due_ns, (seed, step)
        assert one.state_digest() == other.state_digest(), (seed, step)
        command = next_command(rng, one.directory(), step)
    assert {EventKind.CARRIED, EventKind.ORDER_CANCELED} <= seen, seed

"""Both engines agree on requests that name rejected changes, and on repeated cancel keys.

The general generator seldom reaches these cases. A few IDs and keys in a small table also make the
engines reuse the places that a rejected change refers to.
"""

from random import Random

import pytest
from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, NameOption, Phase, TimeInForce
from oms.messages.reasons import RejectReason
from tests.properties.compare import engine_factory
from tests.scenarios import world
from tests.unit._core.test_ids_of_days import ADMIN, ALICE, BID, CORE, REFERENCE, Venue

DAYS, REQUESTS_PER_DAY = 5, 80
CANCEL = c.CancelOrder(0, 0, 0, 0, 0, 0, 0)
MASS_CANCEL = c.MassCancel(0, 0, 0, 0, 0, 0, 1, 0, 0, b"")
BAD_REPLACE = c.ReplaceOrder(0, 0, 0, 0, 0, 0, 0, TimeInForce.GTC, 1, 90_001, b"", 89, 78)
REQUESTS = (
    replace(BID, time_in_force=TimeInForce.GTC), BAD_REPLACE, BAD_REPLACE, CANCEL, CANCEL,
    MASS_CANCEL, c.OrderStatusQuery(0, 0, 0, 0),
)  # fmt: skip


def draw(rng: Random, names: list[bytes]) -> tuple[c.Command, bytes, int, int, int, int, c.Meant]:
    """Return the fields of a request that names one of the last IDs, and add the request's ID."""
    request, meant = rng.choice(REQUESTS), c.Meant(rng.choice(names[-3:]))
    if isinstance(request, c.NewOrder):
        meant = c.Meant()
    if request is MASS_CANCEL or (request is CANCEL and rng.random() < 0.2):
        meant = replace(meant, options=NameOption.HAS_CANCEL_KEY, of_user_ref_num=rng.randrange(6))
    names.append(b"%d" % rng.randrange(200))
    return request, names[-1], rng.randrange(2), rng.randrange(4), 0, 0, meant


@pytest.mark.property
def test_the_engines_agree() -> None:
    rng, names, reasons = Random(1), [b"0"], set()
    core, reference = venues = [
        Venue(engine_factory(module), client_order_ids_max=100) for module in (CORE, REFERENCE)
    ]
    for day in range(1, DAYS + 1):
        for _ in range(REQUESTS_PER_DAY):
            fields = draw(rng, names)
            events = core.do(ALICE, c.Named, *fields)
            reference.do(ALICE, c.Named, *fields)
            assert core.engine.events() == reference.engine.events()
            reasons |= {one.reason for one in events if one.kind == EventKind.ORDER_REJECTED}
        assert core.engine.state_digest() == reference.engine.state_digest()
        for venue in venues:
            venue.restart()
            venue.end_day()
            venue.do(ADMIN, ac.StartDay, world.TRADING_DATE + day, world.MIDNIGHT_NS)
            venue.do(ADMIN, ac.SetPhase, 0, Phase.CONTINUOUS)
    assert {RejectReason.DUPLICATE_ORDER, RejectReason.CAPACITY} <= reasons

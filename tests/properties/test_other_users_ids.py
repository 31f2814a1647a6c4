"""A client order ID shows another user's order only while its user may read the account."""

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, NameOption, Protocol, Side
from oms.messages.rule_versions import RULES_KNOWN, RULES_OWN_ORDERS
from tests.properties.test_bounds import ADMIN, ALICE
from tests.properties.test_order_lists import ALICES_ACCOUNT, BOB, READERS, Engines

pytestmark = pytest.mark.property

BOBS_FIX = READERS.stop
FIRST_QTY, LATER_QTY = 7_777, 6_543
ENTER, CANCEL, READ = Entitlement.ENTER, Entitlement.CANCEL, Entitlement.READ
NOBODY = 0, 0, 0, 0
FLAGS = ord("Y"), ord("A"), ord("N"), ord("N")
ENTRY = c.NewOrder(*NOBODY, 0, 0, ALICES_ACCOUNT, 1, Side.BUY, 2, 2, 5, 99_000, b"", b"", *FLAGS)


def replace(qty):
    return c.ReplaceOrder(*NOBODY, 0, 0, 0, 2, qty, 99_000, b"", ord("Y"), ord("N"))


def grant(engines, rights):
    engines.apply(ac.Grant(*engines.sign(ADMIN), BOB, ALICES_ACCOUNT, int(rights)))


def send(engines, session_id, request, name, meant=None):
    options = int(NameOption.ANSWERS_REPEAT)
    return engines.apply(c.Named(*engines.sign(session_id), request, name, options, meant=meant))


@pytest.mark.parametrize("has_ended", [False, True])
@pytest.mark.parametrize(
    ("rights", "rule_version", "is_shown"),
    [
        (ENTER, RULES_KNOWN, False),
        (CANCEL, RULES_KNOWN, False),
        (ENTER | CANCEL, RULES_KNOWN, True),
        (READ, RULES_KNOWN, True),
        (ENTER, RULES_OWN_ORDERS - 1, True),
    ],
)
def test_a_query_a_repeat_and_a_duplicate_after_a_replace(
    rights, rule_version, is_shown, has_ended
):
    engines = Engines(0, rule_version)
    opening = ac.OpenSession(*engines.sign(ADMIN), BOBS_FIX, BOB, ALICES_ACCOUNT, Protocol.FIX)
    engines.apply(opening, c.Login(BOBS_FIX, nonce=BOBS_FIX, gateway_id=7))
    grant(engines, ENTER | READ)
    events = send(engines, READERS[0], ENTRY, b"alice-1")
    [accepted] = [one for one in events if one.kind == EventKind.ORDER_ACCEPTED]
    meant = c.Meant(
        of_session_id=READERS[0], of_user_ref_num=accepted.user_ref_num, order_id=accepted.order_id
    )
    events = send(engines, BOBS_FIX, replace(FIRST_QTY), b"bob-1", meant)
    assert EventKind.ORDER_REPLACED in [one.kind for one in events]
    grant(engines, rights)
    by_name = c.Meant(b"alice-1", int(NameOption.ANY_NAME))
    send(engines, READERS[0], replace(LATER_QTY), b"alice-2", by_name)
    if has_ended:
        engines.apply(engines.mass_cancel(ALICE), ac.AdminMassCancel(*engines.sign(ADMIN)))
    requests = (
        (c.OrderStatusQuery(*NOBODY), b"", c.Meant(b"bob-1", int(NameOption.ANY_NAME))),
        (replace(FIRST_QTY), b"bob-1", meant),
        (ENTRY, b"bob-1", None),
    )
    for request in requests:
        send(engines, BOBS_FIX, *request)
        assert (LATER_QTY.to_bytes(4, "little") in engines.last_bytes) == is_shown, request

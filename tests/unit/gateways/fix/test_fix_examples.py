"""docs/protocols/fix.md: its examples are a session's messages, its figures those of the code."""

import re

from oms import bounds
from oms.gateways.fix import conversation, head, inbound, outbound, proposal, session, translate
from oms.gateways.fix.dictionary import read_table
from tests.unit.gateways.fix.fix_examples import EXAMPLE, PAGE, examples

S = 1_000_000_000


def test_the_examples_are_what_the_session_says() -> None:
    """`python -m tests.unit.gateways.fix.fix_examples` brings the page up to date."""
    shown = {title: text for _, title, text in EXAMPLE.findall(PAGE.read_text(encoding="utf-8"))}
    made = examples()
    assert list(shown) == list(made)
    for title, text in made.items():
        assert shown[title] == text, title
    kinds = set(re.findall(r"\|35=(\w+)\|", "".join(made.values())))
    taken = {kind for kind, one in read_table("fix44").messages.items() if not one.is_market_data}
    assert kinds >= taken - {"B"}, "each message that is taken or sent, except News"


def test_bounds_on_the_page_are_the_bounds() -> None:
    """A number that is written twice is compared."""
    page = PAGE.read_text(encoding="utf-8")
    for text in (
        f"| Message size | {session.MESSAGE_BYTES_MAX:,} bytes |",
        f"| ClOrdID (11) and TestReqID (112) | {translate.TEXT_BYTES_MAX} characters |",
        f"| MsgSeqNum (34) | {inbound.NUMBER_MAX:,} |",
        f"| Unsent data for one client | {bounds.SEND_BUFFER_BYTES_MAX >> 20} MiB |",
        f"| Pending ResendRequests | {outbound.WISHES_MAX} |",
        f"from 0 to {proposal.HEARTBEAT_MAX_S:,}.",
        f"within {head.CLOCKS_APART_NS // S} seconds of the venue's clock",
        f"gateway fails, the orders are canceled after {bounds.GATEWAY_LEASE_NS // S} seconds",
    ):
        assert text in page, text
    assert session.LOGON_BEFORE_NS == conversation.ASK_AGAIN_NS == 10 * S, "ten seconds"
    assert session.LEAVE_WITHIN_NS == 2 * S, "two seconds"

"""A restart changes no response, whatever the state of the reporting database (README.md here)."""

import pytest

from tests.readers.generator import RESTARTS
from tests.readers.run import play_lines
from tests.readers.test_findings import THREE_DAYS

LATER = f"{THREE_DAYS}\nadmin phase all CONTINUOUS"


def scales(digits):
    return f"""admin phase AAPL HALTED
        admin mass cancels symbol=AAPL
        admin scales AAPL price={4 - digits} quantity={digits}
        admin phase AAPL CONTINUOUS"""


SEQUENCES = {
    "orders and trades keep their amounts through two changes of scales": f"""
        bob buy 10 AAPL @ 10.00 #1
        carol sell 3 AAPL @ 10.00 named c2
        restart
        {scales(1)}
        bob buy 20 AAPL @ 1.01 #3
        carol sell 30 AAPL @ 1.01 named c4
        {scales(0)}
    """,
    "an old order and an old trade keep their amounts after a change of scales": f"""
        bob buy 10 AAPL @ 10.00 #1 gtc
        carol sell 3 AAPL @ 10.00 named c2
        {LATER}
        {scales(1)}
    """,
    "old orders keep the prices that a dividend has lowered": f"""
        alice buy 10 AAPL @ 9.90 #1 gtt for=900000
        bob buy 10 AAPL @ 9.95 #2 gtc
        carol sell 3 AAPL @ 9.95 named c3
        carol sell 5 AAPL @ 9.40 gtc stop=9.50 named c4 by=rest
        carol sell 5 AAPL @ 9.40 gtc stop=9.50 trail=0.50 named c5 by=rest
        bob sell 5 AAPL @ 9.40 #6 gtc stop=9.50
        admin phase AAPL HALTED
        admin pays AAPL 0.485 key=1
        {LATER}
        restart
        carol repeats c4 as c7 by=rest
        admin phase AAPL HALTED
        admin pays AAPL 0.10 key=2
    """,
    "two splits cancel each other, with a trade in between": f"""
        bob buy 10 AAPL @ 10.00 #1
        alice sell 10 AAPL @ 10.00 #2
        {LATER}
        restart
        admin phase AAPL HALTED
        admin splits AAPL 2:1
        admin phase AAPL CONTINUOUS
        bob buy 10 AAPL @ 5.00 #3
        alice sell 10 AAPL @ 5.00 #4
        admin ends day
        admin splits AAPL 1:2
        admin starts day 20260109
    """,
    "old orders have fills that the database lacks": f"""
        bob buy 10 AAPL @ 10.00 #1 gtc
        bob buy 10 AAPL @ 10.00 #2 gtc
        carol buy 10 AAPL @ 10.00 gtc named c3
        carol sell 3 AAPL @ 10.00 named c4
        restart
        {LATER}
        carol sell 17 AAPL @ 10.00 named c5
        bob sell 2 AAPL @ 10.00 #6
    """,
    "old orders have replaces that the database lacks": f"""
        bob buy 10 AAPL @ 10.00 #1 gtc
        carol buy 10 AAPL @ 9.90 gtc named c2 by=alpaca
        alice sell 3 AAPL @ 10.00 #3
        restart
        {LATER}
        alice sell 1 AAPL @ 10.00 #4
        bob replace #1 by #5 12 @ 9.99 gtc
        carol replace c2 12 @ 9.91 named c6 by=alpaca
    """,
    "an old order has fills before and after a split": f"""
        bob buy 10 AAPL @ 10.00 #1 gtc
        alice sell 3 AAPL @ 10.00 #2
        admin phase AAPL HALTED
        admin splits AAPL 2:1
        {LATER}
        alice sell 1 AAPL @ 5.00 #3
    """,
}


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("name", SEQUENCES)
def test_a_restart_changes_no_response(name, restart):
    lines = [line.strip() for line in SEQUENCES[name].strip().splitlines()]
    assert play_lines([*lines, restart]).message == ""

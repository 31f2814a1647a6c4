"""Sequences in which a reader once disagreed with the engine (README.md here, The lines)."""

import pytest

from tests.readers.run import play_lines

THREE_DAYS = "\n".join(f"admin ends day\nadmin starts day {20260106 + day}" for day in range(3))
UNPROTECTED_LEG = "sell 30 AAPL @ 10.04 named c2 protects=0"
EXPIRING_LEG = "buy 9 AAPL @ 10.06 #2 gtt for=3 stop=10.04"
FINDINGS = {
    "a bot finds an order by its new ID three days after a replace": f"""
        carol buy 10 AAPL @ 9.90 gtc named c1 by=alpaca
        carol replace c1 12 @ 9.91 named c2 by=alpaca
        {THREE_DAYS}
        admin mass cancels symbol=AAPL
    """,
    "an old order keeps its expiry after a split and a restart, even one in a century": f"""
        bob buy 10 AAPL @ 9.90 #1 gtt for=900000
        alice buy 10 AAPL @ 9.90 #2 gtt for=4000000000000
        {THREE_DAYS}
        admin ends day
        admin splits AAPL 2:1
    """,
    "an old stop order keeps its times after a restart": f"""
        bob sell 2 AAPL @ market #1 gtc stop=9.96
        {THREE_DAYS}
    """,
    "the statistics keep the trades of several short days after a restart": f"""
        bob buy 10 AAPL @ 10.00 #1
        alice sell 10 AAPL @ 10.00 #2
        {THREE_DAYS}
    """,
    "an ended trailing stop does not depend on when it was queried": """
        bob sell 5 AAPL @ market #1 trail=0.05
        bob buy 10 AAPL @ 10.10 #2
        alice sell 10 AAPL @ 10.10 #3
        bob cancel #1
    """,
    "a leg that a trade has ended stays EXPIRED at Binance after a bust and a cancel": """
        bob links sell 3 AAPL @ 10.04 #1 or sell 3 AAPL @ market #2 stop=9.90
        alice buy 1 AAPL @ 10.04 #3
        admin busts 1
        bob cancel #1
    """,
    "an estimate of Binance's updateTime gives way to the reporting database": "restart",
    "a bust restores the last price": """
        alice buy 3 AAPL @ 9.97 #1
        bob sell 3 AAPL @ 9.97 #2
        admin busts 1
    """,
    "a replace with its own terms keeps the distance that a trailing stop has gained": """
        alice sell 2 AAPL @ market #1 stop=9.90 trail=0.10
        alice sell 2 AAPL @ 9.85 #2 stop=9.90 trail=0.10
        bob buy 1 AAPL @ 10.08 #3
        carol sell 1 AAPL @ 10.08 named c4
        bob buy 1 AAPL @ 10.02 #5
        carol sell 1 AAPL @ 10.02 named c6
        alice repeats #1 as #7
        alice repeats #2 as #8
        alice repeats #8 as #9
    """,
    "a triggered stop order can be replaced with its own terms": """
        alice sell 12 AAPL @ 9.90 #1 stop=9.90
        alice sell 12 AAPL @ market #2 stop=9.90
        bob buy 1 AAPL @ 9.90 #3
        carol sell 1 AAPL @ 9.90 named c4
        alice repeats #1 as #5
        alice repeats #2 as #6
        alice repeats #5 as #7
    """,
    "a replace keeps the quantity that self-trade prevention has subtracted": """
        alice sell 30 AAPL @ 10.00 #1
        alice buy 10 AAPL @ 10.00 #2 self=decrement
        alice repeats #1 as #3
        alice reduce #3 to 25
        alice repeats #3 as #4
    """,
    "a partial cancel by the venue lowers the total quantity": """
        alice sell 30 AAPL @ 10.00 #1
        raw CutOrder session_id=2 user_ref_num=1 order_id=1 left=20 is_expiry=0
        alice repeats #1 as #2
    """,
    "the client recognizes the replacement of a stop order with a new protection price": """
        alice sell 10 AAPL @ market #1 stop=9.90
        alice replace #1 by #2 10 @ 9.41 stop=9.50
    """,
    "the rest of a triggered stop order has its protection price": """
        bob buy 1 AAPL @ 9.90 #1
        carol sell 12 AAPL @ market stop=9.95 named c2
        alice sell 1 AAPL @ 9.90 #3
    """,
    "an amended order with less than a second left still has a lifetime": """
        alice buy 6 AAPL @ 9.00 #1 gtt for=1000
        alice repeats #1 as #3
    """,
    "a dividend moves the best prices of a crossed book, and publishes no order for an auction": """
        admin phase AAPL OPENING_AUCTION
        bob buy 10 AAPL @ 10.02 #1 at_the_open
        carol sell 10 AAPL @ 9.99 named c2
        admin phase AAPL HALTED
        admin pays AAPL 0.25 key=1
        restart
    """,
    "a delisted instrument is missing from the next day's market data": """
        bob buy 10 AAPL @ 9.90 #1 gtc
        admin phase AAPL HALTED
        admin delists AAPL 12.50 key=1
        admin ends day
        admin starts day 20260106
    """,
    "an order is explained in the units after a split": """
        bob sell 6 AAPL @ 9.99 #1
        admin phase AAPL HALTED
        admin splits AAPL 3:1
        admin phase AAPL CONTINUOUS
        carol buy 10 AAPL @ 3.33 named c2
    """,
    "an order that a replace has ended is not explained as filled": """
        bob sell 10 AAPL @ 10.00 #1
        carol buy 6 AAPL @ 10.00 named c2
        bob replace #1 by #3 5 @ 10.00
    """,
    "an OUCH order keeps its average price when another protocol cancels it": """
        bob sell 30 AAPL @ 10.00 #1
        bob sell 30 AAPL @ 10.01 #2
        alice buy 10 AAPL @ 10.00 #3
        carol cancel bob:1:1 named - by=rest
        alice buy 10 AAPL @ 10.01 #4
        carol reduce bob:2:2 to 25 named c5
        carol cancel bob:2:2 named c6
    """,
    "a busted auction trade leaves the bars and the last price": """
        bob sell 1 AAPL @ 10.00 #1
        carol buy 1 AAPL @ 10.00 named c2
        bob sell 1 AAPL @ 10.02 #3
        carol buy 1 AAPL @ 10.02 named c4
        admin phase AAPL OPENING_AUCTION
        alice sell 2 AAPL @ 10.00 #5
        bob sell 3 AAPL @ 10.00 #6
        carol buy 5 AAPL @ 10.00 named c7
        admin phase AAPL CONTINUOUS
        admin busts 3
        admin busts 4
    """,
    "the bust of an earlier day is not subtracted from an auction": """
        alice sell 1 AAPL @ 10.00 #1
        bob buy 1 AAPL @ 10.00 #2
        admin busts 1
        admin ends day
        admin starts day 20260106
        admin ends day
        admin starts day 20260107
        alice sell 3 AAPL @ 10.00 #3
        bob buy 3 AAPL @ 10.00 #4
        admin phase AAPL CONTINUOUS
        admin busts 2
    """,
    "a gateway that starts late follows the replace of an older OUCH order": """
        bob buy 5 AAPL @ 9.98 #1 gtc
        admin ends day
        admin starts day 20260106
        bob replace #1 by #2 3 @ 9.99 gtc
        admin ends day
        admin starts day 20260107
    """,
    "a client that starts on a later day finds the open orders of earlier days": """
        alice sell 10 AAPL @ market #1 stop=9.50 gtt for=900000000
        alice sell 10 AAPL @ 9.40 #2 stop=9.50 trail=0.60 gtt for=900000000
        alice sell 30 AAPL @ 10.05 #3 show=10 gtt for=900000000
        alice buy 10 AAPL @ 9.90 #4 hidden=1 gtt for=900000000
        alice buy 10 AAPL @ 9.91 #5 gtt for=900000000
        alice buy 10 AAPL @ 9.80 #6 gtt for=900000000
        alice buy 10 MSFT @ 9.80 #7 gtt for=900000000
        bob buy 4 AAPL @ 10.05 #8
        bob sell 4 MSFT @ 9.80 #9
        admin ends day
        admin starts day 20260106
        admin phase AAPL CONTINUOUS
        bob sell 12 AAPL @ 9.90 #10
        alice cancel #6
        alice replace #7 by #11 12 @ 9.70 gtt for=900000000
    """,
    "the limit of a trailing stop moves with its stop price, also after changes": """
        carol sell 10 AAPL @ 9.80 stop=9.90 trail=0.10 named c1 by=rest
        bob buy 1 AAPL @ 10.08 #2
        alice sell 1 AAPL @ 10.08 #3
        carol repeats c1 as c4 by=rest
        carol replace c4 10 @ 9.95 named c5 by=rest
        bob buy 1 AAPL @ 10.10 #6
        alice sell 1 AAPL @ 10.10 #7
        carol repeats c5 as c8 by=grpc
    """,
    "a busted fill leaves the average price and is explained": """
        bob sell 4 AAPL @ 10.00 #1
        bob sell 6 AAPL @ 10.05 #2
        alice buy 10 AAPL @ 10.05 #3
        admin busts 2
    """,
    "a stop order is explained as triggered before its fills": """
        bob buy 12 AAPL @ 9.90 #1
        alice sell 5 AAPL @ market #2 stop=9.90
        alice sell 9 AAPL @ market #3 stop=9.90
        carol sell 1 AAPL @ 9.90 named c4
    """,
    "the last price of statistics follows a split": """
        bob sell 6 AAPL @ 9.99 #1
        alice buy 6 AAPL @ 9.99 #2
        admin phase AAPL HALTED
        admin splits AAPL 3:1
    """,
    "an iceberg that was reduced below its display quantity can be changed": """
        carol buy 20 AAPL @ 9.90 show=9 named c1 by=rest
        carol reduce c1 to 8 named c2
        carol repeats c1 as c3 by=grpc
    """,
    "a market-to-limit order that rests without a fill has a price": """
        carol buy 60 AAPL @ 10.02 named c1
        carol sell 20 AAPL @ best self=oldest named c2
        carol repeats c2 as c3 by=rest
    """,
    "a market order at Binance spends more than the account could pay at the collar": """
        admin deposit carol cash -998990.00
        bob sell 100 AAPL @ 10.00 #1
        carol buy 100 AAPL @ market ioc named c1 by=binance
    """,
    "a post-only order that a replace has ended still exists at Binance": """
        bob sell 10 AAPL @ 10.05 #1
        carol buy 10 AAPL @ 10.00 post=cancel named c2 by=rest
        bob sell 4 AAPL @ 10.00 #3
        carol replace c2 10 @ 10.05 named c4 by=rest
        carol buy 10 AAPL @ 10.05 post=cancel named c5 by=rest
    """,
    "the bots' best prices lack the undisplayed orders that wait for an auction": """
        admin phase AAPL OPENING_AUCTION
        bob buy 5 AAPL @ 9.90 #1
        bob buy 10 AAPL @ market #2 at_the_open
        alice sell 10 AAPL @ 10.05 #3 at_the_open
    """,
    "without a reporting database, candles and tickers have the oldest trade of the nodes": """
        bob buy 6 AAPL @ 9.99 #1 gtc
        admin ends day
        admin starts day 20260106
        admin ends day
        admin starts day 20260107
        admin phase all CONTINUOUS
        alice sell 1 AAPL @ 9.99 #2
        alice sell 2 AAPL @ 9.99 #3
        admin busts 1
    """,
    "the market data of the bots follows an auction, a bust of its part and a split": """
        admin phase AAPL OPENING_AUCTION
        carol buy 10 AAPL @ 10.00 gtc show=2 named c1 by=binance
        alice sell 3 AAPL @ 10.00 #2
        bob sell 4 AAPL @ 10.00 #3
        admin phase AAPL CONTINUOUS
        admin busts 1
        admin phase AAPL HALTED
        admin splits AAPL 2:1
        admin phase AAPL CONTINUOUS
        bob sell 1 AAPL @ 5.00 #4
        carol mass cancel named c5 symbol=AAPL by=binance
    """,
    "FIX restates an if-touched order for a dividend, without an OrdType": """
        alice buy 12 AAPL @ 10.03 #1 stop=9.99 trigger=touched
        admin phase AAPL CLOSED
        admin pays AAPL 0.123456 key=1
    """,
    "Alpaca's adjusted volume has today's unit, although the unit was once smaller": """
        alice buy 10 AAPL @ 9.96 #1
        bob sell 10 AAPL @ 9.96 #2
        admin phase AAPL HALTED
        admin scales AAPL price=3 quantity=1
        admin scales AAPL price=4 quantity=0
        admin splits AAPL 2:3
    """,
    "oms why names a volatility auction that began after the order's last event": """
        alice buy 10 AAPL @ 9.90 #1
        admin phase AAPL VOLATILITY_AUCTION
    """,
    "oms why omits a volatility auction that ended after the order's last event": """
        admin phase AAPL VOLATILITY_AUCTION
        alice buy 10 AAPL @ 9.90 #1
        admin phase AAPL CONTINUOUS
    """,
    "a new client finds a trailing stop that was replaced after it had moved": """
        alice buy 12 AAPL @ 10.03 #1 gtt for=900000 stop=10.03 trail=0.03
        bob buy 1 AAPL @ 9.97 #2
        carol sell 1 AAPL @ 9.97 named c3
        alice repeats #1 as #4
        admin ends day
        admin starts day 20260106
    """,
    "Alpaca counts the day trades between a bust and a delisting from the true positions": """
        alice sell 20 AAPL @ 10.00 #1
        bob buy 1 AAPL @ 10.00 #2
        bob buy 2 AAPL @ 10.00 #3
        admin busts 1
        bob buy 5 AAPL @ 10.00 #4
        admin phase AAPL HALTED
        admin delists AAPL 10 key=1
    """,
    "REST's best prices follow a cancel in an auction that has been halted": """
        admin phase AAPL OPENING_AUCTION
        bob buy 2 AAPL @ 10.02 #1
        bob buy 2 AAPL @ 10.01 #2
        alice sell 1 AAPL @ 9.99 #3
        admin phase AAPL HALTED
        bob cancel #1
    """,
    "Alpaca's last equity counts a delisted position in the scales of its time": """
        admin phase AAPL CLOSED
        admin delists AAPL 9.999999 key=61
        admin scales AAPL price=3 quantity=1
    """,
    "Alpaca's legs stay expired after a bust of their expired entry": f"""
        alice sell 6 AAPL @ 10.03 #1
        carol links buy 30 AAPL @ 10.04 gtd until=25 named c1 then {UNPROTECTED_LEG}
        restart stalled
        admin busts 1
    """,
    "Alpaca lists a replaced order that had no event for days": f"""
        carol buy 1 AAPL @ 10.04 gtc peg=mid hidden=1 named c1 by=rest
        {THREE_DAYS}
        carol replace c1 2 @ 10.03 named c2 by=alpaca
    """,
    "a split and a delisting between two days belong to Alpaca's earlier day": """
        bob sell 3 AAPL @ 10.00 #1
        alice buy 3 AAPL @ 10.00 #2
        admin last price AAPL 9.50
        admin ends day
        admin splits AAPL 1:2
        admin delists AAPL 12.50 key=1
        restart
        admin starts day 20260106
    """,
    "the fills of old OUCH orders keep their client order IDs": f"""
        bob sell 3 AAPL @ 10.00 #1 gtc hidden=1 name=MINE
        bob sell 30 AAPL @ 10.01 #2 gtc hidden=1
        {THREE_DAYS}
        admin phase all CONTINUOUS
        carol reduce bob:2:2 to 29 named c3
        alice buy 10 AAPL @ 10.01 #4
        restart stalled
    """,
    "the fills of an old OUCH order keep their client order IDs through its replaces": f"""
        bob sell 30 AAPL @ 10.00 #1 gtc hidden=1 name=FIRST
        {THREE_DAYS}
        admin phase all CONTINUOUS
        alice buy 1 AAPL @ 10.00 #2
        restart
        bob replace #1 by #3 30 @ 10.01 gtc name=SECOND
        alice buy 1 AAPL @ 10.01 #4
        bob replace #3 by #5 30 @ 10.02 gtc name=THIRD
        restart stalled
    """,
    "a dividend adjusts a split's fraction in an instrument that has never traded": """
        admin phase AAPL HALTED
        admin splits AAPL 1:3
        admin pays AAPL 0.05 key=1
        restart
    """,
    "after a dividend, a replace starts a trailing purchase at the distance of its trail": """
        carol buy 12 MSFT @ 10.04 gtc stop=10.02 trail=0.2000% named c1
        admin phase MSFT CLOSED
        admin pays MSFT 0.01 key=1
        admin phase MSFT OPENING_AUCTION
        carol repeats c1 as c2 by=rest
    """,
    "a leg expires together with a dividend, and the other leg keeps the filled quantity": f"""
        bob links sell 9 AAPL @ 9.98 #1 then {EXPIRING_LEG} or buy 9 AAPL @ 9.95 #3
        alice buy 5 AAPL @ 9.98 #4
        admin phase AAPL HALTED
        admin pays AAPL 0.01 key=1
    """,
    "an entry with a busted fill expires together with a dividend": """
        bob links sell 9 AAPL @ 9.98 #1 gtt for=5 then buy 9 AAPL @ 9.95 #2
        alice buy 2 AAPL @ 9.98 #3
        alice buy 3 AAPL @ 9.98 #4
        admin busts 1
        admin phase AAPL HALTED
        admin pays AAPL 0.01 key=1
    """,
    "an instrument has a last price, but has never traded": """
        act admin last price AAPL 9.97
        restart behind
        restart stalled
    """,
    "an iceberg is replaced with less than its display quantity, and grows again": """
        alice buy 10 AAPL @ 9.48 #1 show=5
        alice replace #1 by #2 3 @ 9.48 terms=own
        restart
        alice replace #2 by #3 20 @ 9.48 terms=own
    """,
    "a bot's old stop order keeps its ID after a replace by REST and a restart": """
        carol sell 1 AAPL @ 9.95 gtd until=900229 stop=9.99 trigger=touched named c18 by=rest
        carol replace c18 1 @ 8.76 named c26 by=alpaca
        act admin ends day
        act admin starts day 20260108
        act admin ends day
        admin starts day 20260109
        carol repeats c26 as c36 by=rest
    """,
    "a bot's old stop order keeps its ID after replaces by another protocol and by REST": """
        carol sell 1 AAPL @ 9.95 gtd until=900229 stop=9.99 trigger=touched named c18 by=rest
        carol replace c18 1 @ 8.76 named c26 by=alpaca
        act admin ends day
        act admin starts day 20260108
        act admin ends day
        admin starts day 20260109
        carol replace c26 1 @ 8.70 named c30
        carol repeats c30 as c36 by=rest
    """,
    "a bot's replaced stop order keeps the time of its entry after a restart": """
        carol sell 1 AAPL @ 9.95 gtd until=900229 stop=9.99 trigger=touched named c1 by=rest
        carol repeats c1 as c2 by=rest
        act admin ends day
        act admin starts day 20260108
        act admin ends day
        admin starts day 20260109
        carol replace c2 1 @ 8.76 named c3 by=alpaca
    """,
    **{
        f"a bot's old replacement keeps its time after a {restart}": f"""
            carol buy 1 AAPL @ 8.95 gtc named c1 by=alpaca
            carol replace c1 1 @ 8.69 named c2 by=alpaca
            act admin ends day
            act admin starts day 20260108
            act admin ends day
            admin starts day 20260109
            carol replace c2 1 @ 8.68 named c3 by=alpaca
            {restart}
        """
        for restart in ("restart", "restart behind", "restart stalled")
    },
    "a bot's replace of an old stop order is listed after a restart": f"""
        carol sell 1 AAPL @ 9.95 gtc stop=9.90 named c1 by=rest
        carol repeats c1 as c2 by=rest
        {THREE_DAYS}
        carol replace c2 1 @ 8.76 named c3 by=alpaca
    """,
    "a leg that was reduced to an odd close-only position is replaced with its own terms": """
        alice short 12 AAPL @ 10.00 #24
        bob buy 1 AAPL @ 10.01 #27
        act admin ends day
        act admin splits AAPL 1:2
        act admin starts day 20260107
        admin phase all CONTINUOUS
        act admin instrument AAPL lot=10 tick=0.01 reference=19.8185 market_collar=20
        alice links short 5040 AAPL @ 18.64 #79 or short 5040 AAPL @ market #80 stop=18.55
        admin restricts AAPL alice bits=close_only
        bob buy 300 AAPL @ 18.64 #81 ioc
        alice repeats #79 as #82
    """,
}


@pytest.mark.parametrize("name", FINDINGS)
def test_the_readers_agree_with_the_engine(name):
    result = play_lines([line.strip() for line in FINDINGS[name].strip().splitlines()])
    assert result.message == ""

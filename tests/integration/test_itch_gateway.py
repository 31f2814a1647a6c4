"""Market data from a real venue: each publisher sends the same, whenever it starts, whoever dies,
and a day ends with its last message; a client of others reads it. Books, topics, `oms book`.
"""

import asyncio
import json
import re
import socket
from decimal import Decimal
from pathlib import Path

import msgspec
import pytest
import zmq
from websockets.sync.client import connect

from oms.admin.samples import GUEST
from oms.client import Client, FeedForbidden, FeedReader, MarketData, PriceUnits, Terms
from oms.messages.link import FollowTopic, Frames, Refusal
from oms.wire import soupbin
from oms.wire.transport import keys, sockets
from tests.support.days import roll
from tests.support.http_client import fetch
from tests.support.itch_book import messages
from tests.support.oms_command import oms_here
from tests.support.shared_venue import PASSWORD, more_gateways

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


@pytest.fixture(scope="module")
def market(venue):
    """The shared venue on a new day, with two publishers."""
    with more_gateways(venue, "itch", 2):
        roll(venue)
        yield venue


class Reader:
    """Reads packets, blocking."""

    def __init__(self, address, number=1, session=b"", password=PASSWORD, user=GUEST):
        self.socket = socket.create_connection(address, timeout=30)
        request = soupbin.LoginRequest(user.encode(), password.encode(), session, number)
        self.socket.sendall(soupbin.login_request(request))
        self.is_cut_off = False
        self.frames = self._frames()
        self.answer = next(self.frames)

    def _frames(self):
        splitter = soupbin.FrameSplitter()
        while data := self.socket.recv(1 << 16):
            yield from (frame for frame in splitter.feed(data) if frame != b"H")

    def until(self, *end):
        """The messages up to one that begins so, as in a file; or to the end of the session."""
        found = b""
        for frame in self.frames:
            if frame == b"Z":
                break
            found += (len(frame) - 1).to_bytes(2, "big") + frame[1:]
            ((kind, _, _, body),) = messages(found[1 - len(frame) - 2 :])
            if end and (kind, *body)[: len(end)] == end:
                break
        else:
            self.is_cut_off = True
        return found

    def close(self):
        self.socket.close()


@pytest.fixture
def reader():
    """Makes readers, and closes them."""
    made = []

    def make(*words, **named):
        made.append(Reader(*words, **named))
        return made[-1]

    yield make
    for one in made:
        one.close()


def trade(market, price):
    """A bid that rests; its number in the stream."""
    with Client.connect(market.gateway_addresses, GUEST, PASSWORD) as client:
        order = client.enter("ALDER", "BUY", 10, price)
        order.outcome()
        return order.order_id


def oms(market, *words):
    done = oms_here(*words, environment={"OMS_DATA": str(market.folder.path)})
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_same_from_each_whatever_dies(market, reader, tmp_path):
    first, second = market.addresses_of("itch")
    live = reader(first)
    one = trade(market, "80.00")
    said = live.until("A", one)
    leader = market.leader()
    market.kill(leader)
    two = trade(market, "80.01")
    said += live.until("A", two)
    assert reader(second).until("A", two) == said
    market.kill("i2")
    market.start()
    assert reader(second).until("A", two) == said
    count = len(list(messages(said)))
    assert soupbin.parse_login_accepted(reader(second, 0).answer).sequence == count + 1
    assert reader(second, count).until("A", two) == said[-38:]
    oms(market, "report", "itch", "--out", str(tmp_path / "day.itch"))
    assert (tmp_path / "day.itch").read_bytes()[:-14] == said


def test_a_day_ends_and_another_begins(market, reader, tmp_path):
    first, _ = market.addresses_of("itch")
    live = reader(first)
    name = soupbin.parse_login_accepted(live.answer).session
    trade(market, "80.02")
    oms(market, "admin", "day", "end")
    oms(market, "admin", "day", "start")
    day = live.until()
    assert not live.is_cut_off, "the day must end with an End of Session packet"
    assert [body for kind, _, _, body in messages(day) if kind == "S"][-1] == (b"C",)
    assert reader(first, 1, name).until() == day
    date = f"{name[:4].decode()}-{name[4:6].decode()}-{name[6:8].decode()}"
    oms(market, "report", "itch", "--date", date, "--out", str(tmp_path / "day.itch"))
    *saved, last = messages((tmp_path / "day.itch").read_bytes())
    assert saved == list(messages(day))[: len(saved)]
    assert (saved[-1][3], last[3]) == ((b"E",), (b"C",)), "the file must end with the day"
    later = reader(first)
    assert soupbin.parse_login_accepted(later.answer).session > name
    assert next(messages(later.until("S", b"O")))[0] == "S"


def test_readers_of_books_and_feeds_go_on_from_day_to_day(market):
    """A reader that begins then with all that there is gets what the nodes keep: two days."""
    with MarketData.connect(market.addresses_of("itch"), market.keys, ["ALDER"]) as data:
        for price in (820_000, 820_100, 820_200):
            trade(market, PriceUnits(price))
            while price not in levels(data["ALDER"].bids):
                assert data.next(30)
            oms(market, "admin", "day", "end")
            oms(market, "admin", "day", "start")
            oms(market, "admin", "phase", "ALDER", "CONTINUOUS")
            while len(data["ALDER"].bids) or data["ALDER"].phase != "CONT":
                assert data.next(30)
        trade(market, PriceUnits(820_300))
    for topic in ("md.ALDER|", "exec.9|"):
        with FeedReader(market.nodes, market.keys, topic, from_seq=1) as feed:
            first = feed.next(30)
            assert first.topic_seq > 1
            assert feed.next(30).topic_seq == first.topic_seq + 1


def test_who_is_refused(market, reader):
    first, _ = market.addresses_of("itch")
    assert reader(first, password="wrong").answer == b"JA"
    assert reader(first, 1_000_000).answer == b"JS"
    assert reader(first, 1, b"2020010101").answer == b"JS"
    orders = reader(first)
    orders.socket.sendall(soupbin.unsequenced(b"O"))
    orders.until()


def test_a_client_of_others_goes_on_in_the_middle(market, reader):
    soup = pytest.importorskip("nasdaq_protocols.soup")
    first, _ = market.addresses_of("itch")
    number = trade(market, "80.03")
    day = list(messages(reader(first).until("A", number)))

    async def read(sequence):
        session = await soup.connect_async(first, GUEST, PASSWORD, sequence=sequence)
        found = [await session.receive_msg() for _ in day[sequence - 1 :]]
        await session.close()
        return [len(one.data).to_bytes(2, "big") + one.data for one in found]

    middle = len(day) // 2
    found = asyncio.run(read(middle))
    assert [next(messages(one)) for one in found] == day[middle - 1 :]


def levels(records):
    return {price: qty for price, qty, _ in records.tolist()}


def test_books_go_on_whoever_dies(market):
    publishers = market.addresses_of("itch")
    with (
        MarketData.connect(publishers, market.keys, ["ALDER"]) as data,
        Client.connect(market.gateway_addresses, GUEST, PASSWORD) as client,
    ):
        book = data["ALDER"]
        before = levels(book.bids)
        for price, victim in ((700_000, "i1"), (700_100, market.leader()), (700_200, "i2")):
            market.kill(victim)
            client.enter("ALDER", "BUY", 10, PriceUnits(price)).outcome(timeout=60)
            while price not in levels(book.bids):
                assert data.next(30) is book
            market.start()
        assert levels(book.bids) == before | {700_000: 10, 700_100: 10, 700_200: 10}
        client.cancel_all()
        client.settle()
        while len(book.orders):
            assert data.next(30) is book
        assert data.is_current
    with MarketData.connect(publishers, market.keys, ["ALDER"]) as later:
        assert later["ALDER"].number == book.number
        assert later["ALDER"].best == (0, 0, 0, 0)


def test_changes_of_a_topic_join_what_stood(market, tmp_path):
    """With a login's key, which has nothing but market data."""
    oms(market, "admin", "feed-key", GUEST, "--out", str(tmp_path / "key"))
    topics = ["depth.BIRCH|", "best.BIRCH|", "trades.BIRCH|", "statistics.BIRCH|"]
    with (
        FeedReader(market.addresses_of("itch"), tmp_path / "key", topics) as feed,
        Client.connect(market.gateway_addresses, GUEST, PASSWORD) as client,
    ):
        client.enter("BIRCH", "BUY", 10, "60.00").outcome()
        client.enter("BIRCH", "BUY", 5, "59.00").outcome()
        client.cancel(client.enter("BIRCH", "BUY", 7, "60.00"), 3)
        client.settle()
        bids, said = {}, {}
        while bids != {600_000: 13, 590_000: 5}:
            message = feed.next(30)
            said[type(message).__name__] = message
            if type(message).__name__ == "Depth":
                bids = {} if message.is_whole else bids
                bids |= {price: qty for price, qty, _ in message.bids}
        while len(said) < len(topics) or said["Best"].bid_qty != 13:
            message = feed.next(30)
            said[type(message).__name__] = message
        assert (said["Best"].bid_price, said["Best"].ask_price) == (600_000, 0)
        assert said["Statistics"].volume == 0
        client.cancel_all()
        client.settle()
    with (
        FeedReader(market.addresses_of("itch"), tmp_path / "key", "best.NOSUCH|") as feed,
        pytest.raises(FeedForbidden, match="there is no instrument 'NOSUCH'"),
    ):
        feed.next(30)
    publishers = market.addresses_of("itch")
    with MarketData.connect(publishers, tmp_path / "key", "ALDER") as data:
        assert data["ALDER"].symbol == "ALDER"
    with pytest.raises(FeedForbidden, match="there is no instrument 'NOSUCH'"):
        MarketData.connect(publishers, tmp_path / "key", ["ALDER", "NOSUCH"])
    with pytest.raises(FeedForbidden, match="there is no instrument 'NOSUCH'"):
        asyncio.run(MarketData.open(publishers, tmp_path / "key", "NOSUCH"))


def test_browsers_see_the_publishers_depth(market):
    host, port = market.addresses_of("http")[0]
    body = json.dumps({"user": GUEST, "password": PASSWORD}).encode()
    token = fetch(f"http://{host}:{port}/v1/tokens", body).ok().json()["token"]
    headers = {"Authorization": f"Bearer {token}"}
    with (
        MarketData.connect(market.addresses_of("itch"), market.keys, ["CEDAR"]) as data,
        Client.connect(market.gateway_addresses, GUEST, PASSWORD) as client,
        connect(f"ws://{host}:{port}/v1/stream", additional_headers=headers) as browser,
    ):
        for price in ("20.00", "20.01", "20.00"):
            client.enter("CEDAR", "BUY", 10, price).outcome()
        browser.send(json.dumps({"op": "subscribe", "channel": "depth", "symbol": "CEDAR"}))
        client.enter("CEDAR", "BUY", 10, "20.02", terms=Terms(is_hidden=True)).outcome()
        client.enter("CEDAR", "BUY", 5, "20.02").outcome()
        while levels(data["CEDAR"].bids) != {200_000: 20, 200_100: 10, 200_200: 5}:
            assert data.next(30)
        seen = {}
        while seen != levels(data["CEDAR"].bids):
            said = json.loads(browser.recv(timeout=30))
            seen = {int(Decimal(price) * 10_000): int(qty) for price, qty in said.get("bids", [])}
        client.cancel_all()
        client.settle()


def test_what_is_no_question_gets_an_answer(market):
    host, port = market.addresses_of("itch")[0]
    known, context = keys.KeyFolder(market.keys), sockets.context()
    dealer = sockets.dealer(
        context,
        f"{host}:{port + 1}",
        pair=known.pair("feed"),
        server_public=known.public("gateway"),
    )

    def ask(number, body):
        assert dealer.poll(20_000, zmq.POLLOUT)
        dealer.send_multipart([number, body])
        assert dealer.poll(20_000)
        return dealer.recv_multipart()

    encode = msgspec.msgpack.encode
    topic = encode(FollowTopic("md.ALDER|", 1))
    no_text, no_end = topic.replace(b"md", b"m\xff"), b"\x94" + topic[1:] + b"\x91" * 10_000
    for number, body in enumerate((b"", b"\xff", encode([1]), topic, no_text, no_end)):
        request_id, code, why = ask(b"%d" % number, body)
        assert (request_id, code) == (b"%d" % number, b"F")
        assert msgspec.msgpack.decode(why, type=Refusal).reason
    first = encode(FollowTopic("itch|", 1))
    session = msgspec.msgpack.decode(ask(b"session", first)[2], type=Frames).topic_seq // 10**9
    beyond = encode(FollowTopic("itch|", session * 10**9 + 10**9 - 1))
    dealer.send_multipart([b"waits", beyond])
    request_id, code, body = ask(b"now", first)
    if request_id == b"waits":  # On a busy host, the wait can end before it is replaced.
        assert dealer.poll(20_000)
        request_id, code, body = dealer.recv_multipart()
    assert request_id == b"now"
    assert code == b"1"
    assert msgspec.msgpack.decode(body, type=Frames).frames
    dealer.close(0)
    context.term()


def test_the_page_and_the_terminal(market, capsys):
    """The example of docs/protocols/market_data.md, also with asyncio, and `oms book`."""
    page = Path(__file__).parents[2] / "docs/protocols/market_data.md"
    (code,) = re.findall(r"```python\n(.*?MarketData.*?)```", page.read_text("utf-8"), re.DOTALL)
    with Client.connect(market.gateway_addresses, GUEST, PASSWORD) as client:
        client.enter("ALDER", "BUY", 10, "70.00").outcome()
        names = {"folder": str(market.folder.path)}
        exec(compile(code, page.name, "exec"), names)
        printed = capsys.readouterr().out
        best = "(price_units('70.00'), 10, price_units('0.00'), 0)"
        assert printed == f"{best} [(700000, 10, 1)] [] 1\n"
        assert f"{code}```\n\n```text\n{printed}```" in page.read_text("utf-8")

        async def look():
            data = await MarketData.open(names["publishers"], names["keys"])
            client.enter("ALDER", "BUY", 5, "70.00").outcome()
            changed = await data.wait(30)
            data.close()
            return changed.best

        assert asyncio.run(look()) == (700_000, 15, 0, 0)
        environment = {"OMS_DATA": str(market.folder.path)}
        (line,) = oms_here(
            "book", "ALDER", "--once", "--json", environment=environment
        ).stdout.splitlines()
        assert json.loads(line)["bids"] == [["70.0000", "15", 2]]
        picture = oms_here("book", "ALDER", "--once", environment=environment).stdout
        assert "2          15         70.00" in picture
        client.cancel_all()
        client.settle()

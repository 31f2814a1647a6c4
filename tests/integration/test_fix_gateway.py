"""FIX against a running venue: what becomes of orders and numbers when leader and gateway die."""

import pytest

from oms.admin.session import AdminSession
from oms.client.blocking import Client
from oms.messages import admin_commands as ac
from oms.messages.enums import Protocol, SessionOption
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from tests.support.fix_client import FixClient

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

NOW = b"20261221-04:08:03"
READER = "COPIES"


def enter(client, name, *head):
    """An order that rests far from the market."""
    client.send(
        b"D", *head, (b"11", name), (b"55", b"ALDER"), (b"54", b"1"), (b"38", b"10"),
        (b"40", b"2"), (b"44", b"90.00"), (b"60", NOW),
    )  # fmt: skip


def said(message):
    return tuple(message.get(tag, b"") for tag in (b"34", b"35", b"150", b"39", b"11"))


def test_orders_and_numbers_outlive_leader_and_gateway(venue, new_user):
    """Nothing acknowledged is lost or doubled, and every report is there again, the same."""
    user, password, _ = new_user()
    client = FixClient(venue.addresses_of("fix")[0], user, password)
    assert client.log_on()[b"34"] == b"1"
    enter(client, b"one")
    first = client.next()
    assert said(first) == (b"2", b"8", b"0", b"0", b"one")
    leader = venue.leader()
    venue.kill(leader)
    enter(client, b"two")
    assert said(client.next()) == (b"3", b"8", b"0", b"0", b"two")
    venue.kill("f1")
    venue.restart("f1")

    answer = client.log_on((b"789", b"2"))
    assert answer[b"34"] == b"4"
    again = [client.next() for _ in range(2)]
    assert [message[b"11"] for message in again] == [b"one", b"two"]
    changed = {b"9", b"10", b"43", b"52", b"122"}
    kept = {tag: value for tag, value in again[0].items() if tag not in changed}
    assert kept == {tag: value for tag, value in first.items() if tag not in changed}
    enter(client, b"two", (b"97", b"Y"))  # did it arrive? the same request asks
    assert said(client.next()) == (b"5", b"8", b"I", b"0", b"two")
    for name in (b"one", b"two"):
        client.send(
            b"F", (b"11", b"no-" + name), (b"41", name), (b"55", b"ALDER"), (b"54", b"1"),
            (b"60", NOW),
        )  # fmt: skip
        assert said(client.next())[1:] == (b"8", b"4", b"4", b"no-" + name)
    client.send(b"5")
    assert client.next()[b"35"] == b"5"
    client.close()


def told(message):
    """A message without the header's fields of a line and a time."""
    header = (b"9", b"10", b"34", b"43", b"49", b"52", b"56", b"122")
    return {tag: value for tag, value in message.items() if tag not in header}


def open_reader(venue, trader, name=READER):
    """One more session of the trader's, which reads copies."""
    admin = AdminSession(venue.requests())
    directory = admin.read(GetDirectory(), Directory)
    user_id = next(user.user_id for user in directory.users if user.name.strip() == trader)
    options = int(SessionOption.READS_COPIES | SessionOption.NUMBERS_LOGINS)
    admin.execute(
        ac.OpenSession(
            0, 0, 0, 0, len(directory.sessions) + 1, user_id, len(directory.accounts),
            Protocol.FIX, options,
            name=name.encode(),
        )
    )  # fmt: skip


def test_copies_outlive_leader_and_gateway(venue, new_user):
    """Live, missed and sent again they are the same, whatever protocol the order came by."""
    user, password, account = new_user()
    open_reader(venue, user)
    address = venue.addresses_of("fix")[0]  # of f1; a test before may have added another
    reader, trader = FixClient(address, READER, password), FixClient(address, user, password)
    assert reader.log_on()[b"34"] == b"1"
    trader.log_on()
    reports = []

    def copy_of(name):
        """The trader enters an order; the copy of the answer that the reader must get."""
        enter(trader, name)
        reports.append(told(trader.next()) | {b"797": b"Y", b"115": user.encode()})
        return reports[-1]

    expected = copy_of(b"one")
    assert told(reader.next()) == expected
    with Client.connect(venue.gateway_addresses, user, password) as client:
        client.enter("ALDER", "BUY", 20, "90.00").outcome(20)
    by_ouch = reader.next()
    assert (by_ouch[b"150"], by_ouch[b"38"], by_ouch[b"1"]) == (b"0", b"20", account.encode())

    venue.kill(venue.leader())
    expected = copy_of(b"two")
    assert told(reader.next()) == expected
    reader.close()
    copy_of(b"three")
    venue.kill("f1")
    venue.restart("f1")

    assert reader.log_on((b"789", b"2"))[b"34"] == b"6"
    again = [reader.next() for _ in range(4)]
    assert [message[b"34"] for message in again] == [b"2", b"3", b"4", b"5"]
    assert told(again[1]) == told(by_ouch)
    assert [told(message) for message in (again[0], *again[2:])] == reports
    for line in (reader, trader):
        line.close()


def test_copies_equal_the_reports_through_a_failover_under_load(venue, new_user):
    user, password, _ = new_user()
    open_reader(venue, user, "LOADED")
    address, leader, count = venue.addresses_of("fix")[0], venue.leader(), 2_000
    reader, trader = FixClient(address, "LOADED", password), FixClient(address, user, password)
    reader.log_on()
    trader.log_on()
    for number in range(count):
        if number == count // 2:
            venue.kill(leader)
        enter(trader, b"%d" % number)
    reports = [told(trader.next()) | {b"797": b"Y", b"115": user.encode()} for _ in range(count)]
    assert [int(report[b"11"]) for report in reports] == list(range(count))
    assert [told(reader.next()) for _ in range(count)] == reports
    reader.send(b"2", (b"7", b"2"), (b"16", b"0"))
    assert [told(reader.next()) for _ in range(count)] == reports
    for line in (reader, trader):
        line.close()

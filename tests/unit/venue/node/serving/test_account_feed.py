"""The account feed of one replica, as docs/protocols/feed.md specifies it."""

import itertools
import re

import msgspec
import pytest

from oms.messages import account_feed as messages
from oms.messages import admin_commands as ac
from oms.messages import link, market_data
from oms.messages.commands import Login
from oms.messages.enums import Entitlement, EventKind, Phase, Side
from oms.messages.reasons import RestatedReason
from oms.venue.node.serving import account_feed, login_requests
from oms.venue.node.serving.login_requests import FOLLOW_WAIT_NS
from oms.venue.node.serving.queries import CannotAnswer
from oms.venue.node.topics import feed_frames
from oms.wire.transport.keys import Role
from tests.support.account_copy import AccountCopy
from tests.support.node_parts import ADMIN_SESSION, NOW_NS, login, order
from tests.support.page_examples import ROOT
from tests.unit.venue.node.serving.test_login_requests import (
    KEY,
    ME,
    OTHER_KEY,
    USER,
    KeyedReader,
    set_key,
)

VALUE = 100 * 1_000_000  # This is the value of each trade.


class Subscriber(KeyedReader):
    """Follows account 1, which buys from account 2."""

    def __init__(self, one):
        super().__init__(one)
        self.copy = AccountCopy(1)
        self._admin_seqs, self._order_seqs = itertools.count(2), itertools.count(1)

    def admin(self, kind, *fields, **named):
        command = kind(ADMIN_SESSION, 1, next(self._admin_seqs), NOW_NS * 2, *fields, **named)
        assert EventKind.ADMIN_APPLIED in [event.kind for event in self.one.apply(command)]

    def buy(self):
        self.one.apply(order(next(self._order_seqs)))

    def sell(self):
        self.one.apply(order(next(self._order_seqs), side=Side.SELL, account_id=2))

    def follow(self):
        self.ask(link.FollowAccount(self.copy.account_id, self.copy.cursor))

    def update(self, *later_ns):
        self.turn(*later_ns)
        [[*_, code, body]] = self.one.router.take()
        update = msgspec.msgpack.decode(body)
        assert code == link.ANSWER, update
        self.copy.apply(update)
        return update

    def read(self):
        self.follow()
        return self.update()

    def is_silent(self):
        self.turn()
        return not self.one.router.take()

    def change(self):
        """The change of the cash and of the position since the first snapshot."""
        return self.copy.cash[""] - self.cash, self.copy.positions["OAK"] - self.position


@pytest.fixture
def reader(leader):
    leader.apply(Login(ADMIN_SESSION, 5, 1), login())
    set_key(leader, 1, KEY)
    made = Subscriber(leader)
    assert made.read()["snapshot"] == {"reason": "START", "order_count": 0, "orders": []}
    made.cash, made.position = made.copy.cash[""], made.copy.positions["OAK"]
    return made


def test_a_fill_and_its_bust_have_their_amounts_with_the_fee(reader):
    reader.admin(ac.SetFees, schedule_id=1, maker_rate=10_000, fee_account_id=2)  # 0.1%
    reader.admin(ac.SetFees, schedule_id=1, account_id=1)
    reader.buy()
    reader.read()
    reader.follow()
    reader.sell()
    assert reader.update(0)["holdings"] is None
    assert reader.change() == (-VALUE - VALUE // 1_000, 100)
    reader.admin(ac.BustTrade, 1)
    assert reader.read()["holdings"] is None
    assert reader.change() == (0, 0)


def test_a_deposit_a_transfer_and_a_split_each_end_the_wait(reader):
    reader.admin(ac.SetPhase, 1, Phase.HALTED)
    for cause, kind, fields, change in (
        ("DEPOSIT", ac.DepositCash, (1, 7), (7, 0)),
        ("TRANSFER", ac.Transfer, (2, 1, 0, 5), (12, 0)),
        ("SPLIT", ac.SplitShares, (1, 2, 1), (12, reader.position)),
    ):
        reader.follow()
        assert reader.is_silent()
        reader.admin(kind, *fields)
        assert reader.update()["holdings"]["causes"] == [cause]
        assert reader.change() == change


def test_the_postings_of_other_accounts_cause_no_response(reader):
    reader.admin(ac.AddAccount, 3, 1, b"A3", 1, 1, 1, 1)
    reader.follow()
    reader.admin(ac.DepositCash, 2, 7)
    reader.admin(ac.Transfer, 2, 3, 0, 5)
    assert reader.is_silent()
    update = reader.update(FOLLOW_WAIT_NS)
    assert (update["events"], update["holdings"]) == ([], None)


@pytest.mark.parametrize("fee_account_now", [1, 2])
def test_fee_income_is_reported_also_after_the_schedule_has_changed(reader, fee_account_now):
    reader.admin(ac.SetFees, schedule_id=1, maker_rate=10_000, fee_account_id=1)
    reader.admin(ac.SetFees, schedule_id=1, account_id=2)
    reader.sell()
    reader.admin(ac.SetFees, schedule_id=1, fee_account_id=fee_account_now)
    reader.follow()
    assert reader.is_silent()
    reader.one.apply(order(2, account_id=2))
    assert reader.update(FOLLOW_WAIT_NS)["holdings"]["causes"] == ["FEES"]
    assert reader.change() == (VALUE // 1_000, 0)


def test_the_holdings_follow_the_last_of_several_responses(reader, monkeypatch):
    monkeypatch.setattr(login_requests, "FRAMES_PER_TURN", 1)
    reader.admin(ac.DepositCash, 1, 7)
    reader.buy()
    reader.sell()
    first, second = reader.read(), reader.read()
    assert (first["is_end"], first["holdings"], second["is_end"]) == (False, None, True)
    assert reader.change() == (7 - VALUE, 100)


def test_a_snapshot_lists_orders_up_to_its_limit(reader, monkeypatch):
    monkeypatch.setattr(account_feed, "SNAPSHOT_ORDERS_MAX", 2)
    reader.buy()
    reader.buy()
    reader.copy = AccountCopy(1)
    assert [one["order_id"] for one in reader.read()["snapshot"]["orders"]] == [1, 2]
    reader.buy()
    reader.copy = AccountCopy(1)
    reader.follow()
    assert reader.is_silent(), "the pause after a snapshot grows with its orders"
    assert reader.update()["snapshot"] == {"reason": "START", "order_count": 3, "orders": None}


def test_a_node_that_is_behind_the_cursor_never_sends_an_older_state(reader):
    cursor = account_feed.Cursor.unpack(reader.copy.cursor, 1)
    reader.copy.cursor = cursor._replace(event_seq=cursor.event_seq + 100).pack()
    reader.follow()
    reader.admin(ac.DepositCash, 1, 7)
    assert reader.is_silent()
    reader.turn(FOLLOW_WAIT_NS)
    assert reader.refusal() == (link.REFUSAL, "this node is behind the cursor; use another node")


def test_a_damaged_cursor_and_that_of_another_account_are_rejected(reader):
    cursor = reader.copy.cursor
    for account_id, sent in ((1, cursor[:-1]), (1, cursor + b"0"), (2, cursor)):
        reader.ask(link.FollowAccount(account_id, sent))
        reader.turn()
        assert "the cursor is not valid" in reader.refusal()[1]


@pytest.mark.parametrize("account_id", [0, 2, 77])
def test_no_key_reads_another_account(reader, account_id):
    reader.admin(ac.Grant, USER, 2, Entitlement.ENTER)
    reader.admin(ac.Grant, USER, 0, Entitlement.READ)
    for cursor in (None, reader.copy.cursor):
        reader.ask(link.FollowAccount(account_id, cursor))
        reader.turn()
        assert reader.refusal()[0] == link.FORBIDDEN
    with pytest.raises(CannotAnswer):
        reader.one.queries.answer(link.FollowAccount(account_id), Role.FEED)


def test_the_holdings_of_another_participant_require_read(reader):
    reader.admin(ac.AddParticipant, 3, b"OTHER")
    reader.admin(ac.AddAccount, 3, 3, b"A3", 1, 1, 1, 1)
    reader.admin(ac.Grant, USER, 3, Entitlement.DROP_COPY)
    reader.copy = AccountCopy(3)
    reader.follow()
    reader.turn()
    assert reader.refusal()[0] == link.FORBIDDEN
    reader.admin(ac.Grant, USER, 3, Entitlement.READ)
    assert reader.read()["snapshot"]


def test_a_revoked_permission_ends_a_waiting_request(reader):
    reader.follow()
    reader.admin(ac.Grant, USER, 1, 0)
    reader.admin(ac.DepositCash, 1, 7)
    reader.turn()
    assert reader.refusal()[0] == link.FORBIDDEN


def test_a_response_is_not_shared_with_an_equal_request_of_another_key(reader):
    reader.buy()
    reader.follow()
    KeyedReader(reader.one, OTHER_KEY).ask(link.FollowAccount(1, reader.copy.cursor), ME[::-1])
    reader.turn()
    assert [code for *_, code, _ in reader.one.router.take()] == [link.ANSWER, link.FORBIDDEN]


def test_the_page_names_every_field_and_event():
    page = (ROOT / "docs/protocols/feed.md").read_text(encoding="utf-8")
    named = set(re.findall(r"`(\w+)`", page))
    kinds = [*vars(messages).values(), *vars(market_data).values()]
    wanted = {name for kind in kinds for name in getattr(kind, "__struct_fields__", ())}
    wanted |= {EventKind(kind).name for kind in feed_frames._EXECUTIONS}
    assert (wanted | {*RestatedReason.__members__, *Phase.__members__}) - named == set()

"""Copies of the directory that read only the changed rows equal new copies after every command."""

import random
from collections import Counter
from contextlib import closing
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from oms._core.engine import Engine
from oms.config import SettingsError
from oms.gateways.api.names import Names
from oms.messages import admin_commands as ac
from oms.messages import directory_changes
from oms.messages.admin_kinds import Changes, changing
from oms.messages.directory_changes import ROWS, RecentChanges, changes_in
from oms.messages.directory_parts import SETTINGS, RowSelection
from oms.messages.enums import CredentialKind, LaterKind, Protocol
from oms.messages.records import RULES_KNOWN
from oms.messages.row_keys import RowKeys
from oms.venue.history.store import Store
from oms.venue.history.writing import names as history_names
from oms.venue.history.writing.following import open_projector
from oms.venue.link.directory import DirectoryIndex
from oms.venue.node.serving.logins import Logins
from tests.properties import venues
from tests.properties.signing_venue import SigningVenue
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property
GATEWAY = "H1"
NOT_TABLES = ("_patch", "_scales")
KEYS = [letter * 32 for letter in (b"a", b"b", b"c", b"d")]
NAMES = [b"", b"", b"H1", b"ann", b"ANN", b"Ann ", b"F1", b"F2", b"F2 ", b"bob", b"F3"]


class Copies:
    """The indexes of a gateway and of a node, which follow an engine."""

    def __init__(self, engine, rng):
        self.engine, self.rng, self.counts = engine, rng, Counter()
        self.index = DirectoryIndex(engine.directory())
        self.names = Names(self.index.views, GATEWAY)
        self.seq, self.changes = engine.event_seq, RecentChanges()
        self.logins = self.new_logins(self.changes)

    def new_logins(self, changes):
        index = SimpleNamespace(catch_up=lambda: None, reader_changes=0, directory_changes=changes)
        return Logins(self.engine, index)

    def follow(self):
        """Like a gateway, it sometimes skips a change, or asks for one a second time."""
        engine, data = self.engine, self.engine.events()
        if data:
            self.changes.note(data)
        if not any(changes_in(data)) or self.rng.random() < 0.2:
            return
        wanted = self.changes.between(after_seq=self.seq, last_seq=engine.event_seq)
        if not self.index.cluster_id:  # No gateway accepts the directory before the genesis.
            wanted = None
        self.counts["whole" if wanted is None else "patched"] += 1
        earlier, frozen = (self.index, self.names), [tables(self.index), tables(self.names)]
        if wanted is None:
            self.index = DirectoryIndex(engine.directory())
            self.names = Names(self.index.views, GATEWAY)
        else:
            self.index = self.index.patched(engine.directory_part(wanted))
            changed = self.index.changed_since(self.names.directory)
            assert changed.counts is not None
            self.names = self.names.patched(self.index.views, changed)
        if wanted is None or self.rng.random() < 0.7:
            self.seq = engine.event_seq
        assert [tables(one) for one in earlier] == frozen
        self.compare()

    def compare(self):
        views = self.index.views
        assert lasting(views) == lasting(self.engine.directory())
        assert tables(self.index) == tables(DirectoryIndex(views))
        assert tables(self.names) == tables(Names(views, GATEWAY))
        assert list(self.names.symbols) == list(Names(views, GATEWAY).symbols)
        self.logins._index.reader_changes += 1
        new = self.new_logins(RecentChanges())
        for key in KEYS:
            assert self.logins.name_of(key) == new.name_of(key)
            assert self.logins.may_read_log(key) == new.may_read_log(key)
            for account_id in range(len(views.accounts) + 2):
                assert self.logins.why_not_account(key, account_id) == new.why_not_account(
                    key, account_id
                )


def tables(index):
    def plain(value):
        if isinstance(value, RowKeys):
            return {key: value.ids(key) for key in value}
        return value.copy() if isinstance(value, dict) else value

    return {name: plain(one) for name, one in vars(index).items() if name not in NOT_TABLES}


def lasting(directory):
    """Leave out the fields that change without DIRECTORY_CHANGED."""
    numbers = ("conn_epoch", "is_logged_in", "client_seq", "out_seq", "last_user_ref_num")
    of_session = dict.fromkeys((*numbers, "gateway_id", "is_killed", "live_orders", "limits"))
    of_instrument = dict.fromkeys(("phase", "last_price", "is_killed", "restriction"))
    return replace(
        directory,
        instruments=[
            (replace(one, **of_instrument), one.earlier_scales) for one in directory.instruments
        ],
        sessions=[replace(one, **of_session) for one in directory.sessions],
    )


def identity_command(rng, venue):
    """Names and keys come from short lists, so that several rows often have the same one."""
    directory, head = venue.engine.directory(), venue.sign()
    users, accounts = len(directory.users), len(directory.accounts)
    sessions, participants = len(directory.sessions), len(directory.participants)
    user_id, account_id = rng.randint(2, users), rng.randint(0, accounts)
    participant_id, name = rng.randint(1, participants), rng.choice(NAMES)
    firm = rng.choice(NAMES)
    session = {"options": rng.randrange(16), "name": name}
    credential = rng.randrange(3), rng.choice(list(CredentialKind)), bytes(16), rng.choice(KEYS)
    protocol = rng.choice((Protocol.HTTP, Protocol.HTTP, Protocol.FIX, Protocol.OUCH))
    return rng.choice((
        ac.AddParticipant(*head, participants + 1, b"P"),
        ac.AddAccount(*head, accounts + 1, participant_id, firm, 1, 1, 1, 1, name=name),
        ac.AddUser(*head, users + 1, participant_id, name, bytes(16), bytes(32)),
        ac.OpenSession(
            *head, opened_session_id=sessions + 1, user_id=user_id, default_account_id=account_id,
            protocol=protocol, **session,
        ),
        ac.SetSession(*head, rng.randint(2, sessions), account_id, **session),
        ac.Grant(*head, user_id, account_id, rng.choice((0, rng.randrange(32)))),
        ac.Grant(*head, user_id, 0, rng.randrange(64)),
        ac.SetUser(*head, user_id, rng.randint(0, users)),
        ac.SetUserStatus(*head, user_id, rng.random() < 0.3),
        *[ac.SetCredential(*head, user_id, *credential)] * 3,
    ))  # fmt: skip


def test_every_command_that_changes_the_directory_states_its_rows():
    writers = {*changing(Changes.DIRECTORY), LaterKind.SET_CAPACITY, LaterKind.RESTORE}
    assert set(ROWS) == writers


def test_indexes_follow_changes_of_names_rights_and_keys():
    seed = seed_of_this_run()
    print(f"seed {seed}")
    rng, venue = random.Random(seed), SigningVenue("oms._core.engine")
    venue.do(ac.SetCapacity(*venue.sign(), accounts_max=64, users_max=64, sessions_max=64))
    copies = Copies(venue.engine, rng)
    for _ in range(600):
        venue.do(identity_command(rng, venue))
        copies.follow()
    assert copies.counts["patched"] > 200


@pytest.mark.parametrize("has_newest_rules", [False, True])
def test_indexes_and_tables_follow_a_random_log(has_newest_rules, monkeypatch, tmp_path):
    if has_newest_rules:
        monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed = f"{seed_of_this_run()}.{has_newest_rules}"
    print(f"seed {seed}")
    rng = random.Random(seed)
    with closing(Store(tmp_path / "tables")) as store:
        projector = open_projector(store, "1", lambda _: iter(()))
        copies = Copies(projector.engine, rng)
        for log_index, entry in enumerate(random_log(seed, 500), 1):
            try:
                projector.apply(log_index, entry)
                if any(changes_in(projector.engine.events())) or rng.random() < 0.1:
                    projector.commit()
                    compare_tables(store.db, projector.engine)
            except SettingsError as error:
                if "exceeds 2^63" not in str(error):  # The generator reaches the numbers' bounds.
                    raise
                return
            copies.follow()


def compare_tables(db, engine):
    def stored(query):
        return sorted(db.execute(query))

    whole, totals = engine.directory(), engine.totals()
    names = history_names.Names(whole)
    for statement, rows in names.rows(whole):
        assert stored(f"SELECT * FROM {statement.split()[2]}") == rows
    units = {number: factors[1] for number, factors in names.factors.items()}
    issued = [(one.currency_id, 0, one.cash_issued) for one in totals.currencies]
    issued += [(0, number, qty * units[number]) for number, qty in totals.shares_issued.items()]
    assert stored("SELECT * FROM issued") == sorted(issued)
    positions = [
        (number, one.instrument_id, one.qty * units[one.instrument_id])
        for number in names.account_ids
        for one in engine.account(number).positions
        if one.qty
    ]
    assert positions == stored(
        "SELECT account_id, instrument_id, quantity_e4 FROM positions"
        " WHERE trading_date = 0 AND quantity_e4 <> 0"
    )


def test_a_node_lists_changes_only_if_it_has_all_of_them(monkeypatch):
    monkeypatch.setattr(directory_changes, "CHANGES_MAX", 2)
    venue, changes = SigningVenue("oms._core.engine"), RecentChanges()

    def do(command, *, is_noted=True):
        before = venue.engine.event_seq
        venue.do(command)
        if is_noted:
            changes.note(venue.engine.events())
        return before

    def since(seq):
        return changes.between(after_seq=seq, last_seq=venue.engine.event_seq)

    first, second, third = [do(ac.SetUser(*venue.sign(), user_id, 0)) for user_id in (1, 2, 1)]
    assert since(first) is None
    assert sorted(since(second).user_ids) == [1, 2]
    assert since(third) == RowSelection(user_ids=(1,))
    assert since(venue.engine.event_seq) == SETTINGS
    assert since(venue.engine.event_seq + 1) is None
    missed = do(ac.SetUser(*venue.sign(), 1, 0), is_noted=False)
    assert since(missed) is None
    later = do(ac.SetUser(*venue.sign(), 2, 0))
    assert (since(missed), since(later)) == (None, RowSelection(user_ids=(2,)))
    do(ac.EndDay(*venue.sign()))
    assert since(do(ac.StartDay(*venue.sign(), 20260106, 0))) is None


def test_a_part_that_does_not_continue_the_index_is_not_applied():
    engine = SigningVenue("oms._core.engine").engine
    whole, part = engine.directory(), engine.directory_part(SETTINGS)
    assert DirectoryIndex(whole).patched(part).views == whole
    assert DirectoryIndex(replace(whole, users=whole.users[:-1])).patched(part) is None
    assert DirectoryIndex(replace(whole, history=1)).patched(part) is None
    assert DirectoryIndex(Engine().directory()).patched(part) is None

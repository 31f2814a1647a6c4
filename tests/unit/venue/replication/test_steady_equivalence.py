"""The log's steady state behaves exactly like the general rules, whatever its peers send.

One node runs a seeded script twice, without and with the steady state. The script plays its peers.
It sends expected messages, messages with a wrong field, and damaged encodings, which also fuzzes
the compiled parser. After every step, the node's state and all that it sent must be the same.
"""

from random import Random

import msgspec
import pytest

from oms.venue.plane.log_constants import LEADER, RAW
from oms.venue.replication.raft_core import NO_OP
from oms.venue.replication.raft_messages import AppendEntries, AppendReply, encode
from tests.simulation.turned_logs import TurnedLogs
from tests.support.raft_cluster import Fatal
from tests.support.seeds import seed_of_this_run

STEPS = 250
SCRIPTS = 8  # More are run if these end early and show too few steady entries.
STEADY_ENTRIES_MIN = 50
PROGRESS = ("next_index", "is_probing", "is_probe_out", "sent_at_s", "told_commit", "may_lead")
SEED = seed_of_this_run()


class Script:
    """Turns one node of a cluster, and plays the others."""

    def __init__(self, cluster, role, seed, *, steady):
        self.cluster = cluster.begun()
        self.draw = Random(seed)
        leader = cluster.leader_name()
        self.name = leader if role == "leader" else cluster.follower_names()[0]
        self.peers = sorted(set(cluster.logs) - {self.name}, key=lambda name: name != leader)
        self.log = cluster.logs[self.name]
        self.sent = []
        self.trace = []
        cluster.turns[self.name].is_enabled = steady
        for peer in self.peers:
            transport = cluster.logs[peer]._transport
            transport._on_body = lambda _node, body, peer=peer: self.sent.append((peer, body))

    def run(self):
        for _ in range(STEPS):
            try:
                self.step()
            except Fatal as error:
                self.trace.append(str(error))
                return
            self.trace.append(self.state())

    def step(self):
        cluster, is_leading = self.cluster, self.log._core.role == LEADER
        for _ in range(self.draw.choice((0, 1, 1, 1, 2))):
            if is_leading:
                self.send(self.draw.choice(self.peers), self.reply())
            else:
                self.send(self.peers[self.draw.random() < 0.01], self.entries())
        for _ in range(self.draw.choice((1, 1, 1, 4, 30))):
            cluster.wait()
        with cluster.acting(self.name):
            cluster.turns[self.name].read()
            for _ in range(self.draw.choice((0, 1, 1, 1, 2)) if is_leading else 0):
                self.log.propose(self.payload())
            # A general tick follows when the steady state ends. With a second tick in both runs,
            # that additional tick has nothing left to do.
            cluster.turns[self.name].tick()
            cluster.turns[self.name].tick()
        for peer in self.peers:
            with cluster.acting(peer):
                cluster.logs[peer]._transport.drain()

    def payload(self):
        """The sizes include both sides of the boundaries between MessagePack's length formats."""
        size = self.draw.choice((1, 100, 254, 255, 300))
        return self.draw.randbytes(self.draw.choice((65_534, 65_535)) if self.rarely() else size)

    def rarely(self):
        return self.draw.random() < 0.02

    def reply(self):
        last = self.log._journal.last_index
        index = max(1, last - self.draw.choice((0, 0, 0, 1, 3)))
        message = AppendReply(self.log._core.term, True, index, index - 1)
        return self.spoiled(
            message,
            term=message.term + self.draw.choice((-1,) * 9 + (1,)),
            matched=False,
            index=last + (self.draw.random() < 0.1),
            room=self.draw.choice((1, 2)),
            may_lead=False,
        )

    def entries(self):
        term, end = self.log._core.term, self.log._journal.end
        count = self.draw.choice((0, 1, 1, 1, 3, 20))
        entries = [(term, RAW + self.draw.randbytes(9)) for _ in range(count)]
        if count == 1:
            entries = [(term, RAW + self.payload())]
        commit = max(1, end.log_index - self.draw.choice((0, 1, 5)))
        message = AppendEntries(term, commit, end.log_index, end.term, entries)
        return self.spoiled(
            message,
            term=term + self.draw.choice((-1, -1, 1)),
            commit_index=end.log_index + 50,
            prev_index=end.log_index + self.draw.choice((1, 1, 2)),
            prev_term=end.term + (end.log_index > self.log._core.commit_index),
            entries=self.draw.choice(([(term, NO_OP)], [(end.term, RAW + b"x")])),
            may_use_reserve=True,
        )

    def spoiled(self, message, **wrong):
        """Encode the message. One time in five, one field has its wrong value."""
        if self.draw.random() < 0.2:
            name = self.draw.choice(sorted(wrong))
            message = msgspec.structs.replace(message, **{name: wrong[name]})
            if name == "term" and getattr(message, "entries", None):
                entries = [(message.term, command) for _, command in message.entries]
                message = msgspec.structs.replace(message, entries=entries)
        return encode(message)

    def send(self, peer, body):
        transport = self.cluster.logs[peer]._transport
        if (link := transport._links.get(self.name)) is not None:
            with self.cluster.acting(peer):
                transport._send_body(link, body)

    def state(self):
        core, writer = self.log._core, self.log._journal._writer
        sent, self.sent = self.sent, []
        progress = core._replicator._progress.values()
        return {
            "status": self.log.status(),
            "sent": sent,
            "journal": (writer.chain, writer._synced_records),
            "applied": (
                self.cluster.committed[self.name][-1],
                len(self.cluster.skipped[self.name]),
            ),
            "deadlines": (core._election_at_s, core._heartbeat_at_s, core._notice_at_s),
            "heard": (core._heard_leader_s, list(core._responded_s.values())),
            "matched": list(core._matched.values()),
            "progress": [[getattr(one, name) for name in PROGRESS] for one in progress],
        }


class DamagingScript(Script):
    """Also damages encodings. A message that cannot be decoded must be rejected in both runs."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.log._transport._refuse = lambda _link, reason: self.sent.append(("refused", reason))

    def spoiled(self, message, **_wrong):
        body = bytearray(encode(message))
        if self.draw.random() < 0.5:
            # Most of the structure is at the start of a message or in its last byte.
            place = self.draw.choice((*range(min(len(body), 14)), len(body) - 1))
            match self.draw.randrange(4):
                case 0:
                    body[place] = self.draw.choice(b"\x80\x90\x9f\xc0\xc4\xc6\xcc\xcf\xd0\xdc\xff")
                case 1:
                    del body[place:]
                case 2:
                    body.insert(place, self.draw.choice(b"\x00\xcc\xcd\xd0"))
                case _:
                    body.append(self.draw.randrange(256))
        return bytes(body)


@pytest.mark.parametrize("kind", [Script, DamagingScript])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_the_steady_state_and_the_general_rules_agree(kind, role, tmp_path):
    print(f"seed {SEED}")
    steady_entries = 0
    for number in range(10 * SCRIPTS):
        if number >= SCRIPTS and steady_entries >= STEADY_ENTRIES_MIN:
            break
        traces = []
        for steady in (False, True):
            folder = tmp_path / f"{number}-{steady}"
            folder.mkdir()
            with TurnedLogs(folder, steady=False) as cluster:
                script = kind(cluster, role, f"{SEED}/{number}", steady=steady)
                script.run()
                traces.append(script.trace)
                assert steady or script.log.steady_entries == 0
                steady_entries += script.log.steady_entries
        for step, (general, compiled) in enumerate(zip(*traces, strict=False)):
            assert compiled == general, f"script {number}, step {step}"
        assert len(traces[0]) == len(traces[1])
    assert steady_entries >= STEADY_ENTRIES_MIN

"""A node accepts an act only under the key of a gateway that may administer."""

import io
import time

import msgspec
import pytest
import zmq

from oms.admin.instruments import UNSIGNED
from oms.bounds import ACT_COMMANDS_MAX, BATCH_BYTES_MAX, COMMAND_BYTES
from oms.config import VenueConfig
from oms.local import administering
from oms.local.new_venue import format_folder
from oms.messages.admin_commands import DepositCash, SetCredential
from oms.messages.commands import Act
from oms.messages.enums import LaterKind
from oms.messages.link import Push
from oms.runtime.process_log import Log
from oms.venue.node.ingress import Ingress
from oms.venue.node.leases import Leases
from oms.venue.node.sequencer import Sequencer
from oms.venue.plane import zmq_socket
from oms.venue.replication import journal_folder
from oms.wire.transport import keys, sockets
from oms.wire.transport.administering_keys import AdministeringKeys, key_name
from tests.support.node_parts import GATEWAY, order, started_engine

ACT = Act(9, 1, 2, 1 << 62, (DepositCash(*UNSIGNED, 1, 5),), 3, 11, 12, 1 << 62)
VOID = Act(9, 1, 2, 1 << 62, (), 0, 0, 0, 1 << 62)


class Door:
    """A node's PULL socket with its real handshake, and the queue behind it."""

    def __init__(self, folder, context):
        self.folder, self._context = folder, context
        self._pair = keys.load(folder.keys, "node-n1")
        self.zap = keys.ZapHandler(context, folder.keys)
        self.pull = sockets.pull(context, folder.venue.nodes[0].pull, self._pair)
        self.sequencer = Sequencer(started_engine(), [])
        allows = AdministeringKeys(folder.keys).allows
        self.ingress = Ingress(
            self.pull, self.sequencer, Leases(), Log("n1", io.StringIO()), allows
        )
        self.pushes = []

    def connect(self, name):
        push = sockets.push(
            self._context, self.folder.venue.nodes[0].pull, pair=keys.load(self.folder.keys, name),
            server_public=self._pair.public,
        )  # fmt: skip
        self.pushes.append(push)
        while not push.poll(10, zmq.POLLOUT):
            self.zap.on_readable()
        return push

    def queued(self, *sent):
        """Send each list of commands by its socket, and return everything that was queued."""
        self.sequencer.clear()
        for push, commands in sent:
            push.send(msgspec.msgpack.encode(Push(GATEWAY, commands)))
        while self.sequencer.queued < sum(len(commands) for _, commands in sent):
            self.zap.on_readable()
            self.ingress.drain(0)
            time.sleep(0.001)
        return list(self.sequencer._queue)


@pytest.fixture(params=["libzmq", "pyzmq"])
def door(tmp_path, monkeypatch, request):
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)
    if request.param == "pyzmq":
        monkeypatch.setattr(zmq_socket, "HAS_LIBZMQ", False)
    config = VenueConfig([], [], [], [])
    folder = format_folder(tmp_path / "venue", config, node_count=1, others=["http"])
    context = sockets.context()
    made = Door(folder, context)
    yield made
    made.zap.close()
    for socket in (made.pull, *made.pushes):
        socket.close(0)
    context.term()


def test_the_shared_key_carries_only_the_credentials_of_an_unprivileged_user(door):
    shared, commands = door.connect("gateway"), (SetCredential(*UNSIGNED, 2, 0, 2),)
    change = msgspec.structs.replace(VOID, commands=commands, unprivileged_session_id=3)
    assert door.queued((shared, [change])) == [change]
    assert door.ingress.refused_count == 0
    for more in ({"asker_session_id": 3}, {"key": 1}, {"commands": commands + ACT.commands}):
        assert door.queued((shared, [msgspec.structs.replace(change, **more)])) == [VOID]


def test_only_a_gateways_own_key_carries_an_act_and_only_while_it_is_published(door):
    plain, shared = order(1), door.connect("gateway")
    administering.turn_on(door.folder, "h1")
    own = door.connect(key_name("h1"))
    assert door.queued((own, [plain, ACT])) == [plain, ACT]
    assert door.ingress.refused_count == 0
    for other in (shared, door.connect("admin"), door.connect("node-n1")):
        assert door.queued((other, [plain, ACT])) == [plain, VOID]
    assert door.ingress.refused_count == 3
    theirs = msgspec.structs.replace(ACT, session_id=8)
    mixed = door.queued(*[(own, [ACT]), (shared, [theirs])] * 20)
    assert sorted((one.session_id, len(one.commands)) for one in mixed) == (
        [(8, 0)] * 20 + [(9, 1)] * 20
    )
    administering.turn_off(door.folder, "h1")
    assert door.queued((own, [plain, ACT])) == [plain, VOID]
    administering.turn_on(door.folder, "h1")
    assert door.queued((own, [ACT])) == [VOID]
    assert door.queued((door.connect(key_name("h1")), [ACT])) == [ACT]


def test_an_act_is_never_divided_between_entries():
    class Entries(list):
        def propose(self, entry):
            self.append(entry)
            return True

        def pending(self):
            return 0

    sequencer, log = Sequencer(started_engine(), []), Entries()
    sequencer.offer([msgspec.structs.replace(ACT, commands=ACT.commands * ACT_COMMANDS_MAX)] * 100)
    sequencer.run(log, 1)
    assert len(log) > 1
    assert all(len(entry) <= BATCH_BYTES_MAX for entry in log)
    assert {entry[-COMMAND_BYTES] for entry in log} == {LaterKind.ACT}
    assert sum(len(entry) // COMMAND_BYTES for entry in log) == 100 * (ACT_COMMANDS_MAX + 1)

"""A venue in memory that takes lines of the scenario language, and passes on its events.

Called by `run.py`. The venue is the one of the scenarios, under the newest rule version.
"""

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.lab.events import Events
from oms.lab.venue import Venue
from oms.messages.admin_commands import AdminCancelOrder
from oms.messages.commands import Act, Login
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from oms.messages.records import RULES_KNOWN
from oms.venue.link.directory import DirectoryIndex
from tests.scenarios import world
from tests.scenarios.language import Numbering, parse

GATEWAY_NAME = "api"
CAROL, ADMINISTRATOR, ACTING = 5, 8, 9  # HTTP sessions. The last one sends the acts.
KEY_HOLDERS = ("bob", "carol")  # The APIs for bots read their accounts: numbered and named orders.
NEVER = 1 << 62
SETUP = world.Setup(
    venue=world.VenueSetup(
        rule_version=RULES_KNOWN - 1,
        orders_max=256,
        trades_max=256,
        client_order_ids_max=1024,
        sessions_max=16,
    ),
    accounts={name: world.AccountSetup(MSFT=10_000, short=10_000) for name in world.FIRMS},
)
SETUP.sessions["carol"] = world.SessionSetup(protocol="FIX")
OPENING = (
    f"admin rules {RULES_KNOWN}",
    "admin opens session 5 for carol protocol=HTTP account=carol",
    f"admin opens session 6 for admin protocol=HTTP options=4 name={GATEWAY_NAME}",
    "admin opens session 7 for bob protocol=HTTP account=bob",
    *(f"admin gives {name} credential 2 API_KEY salt=1 verifier={name}" for name in KEY_HOLDERS),
    "admin grants carol for alice READ CANCEL",
    "admin grants carol for bob READ CANCEL",
    "admin grants carol for carol READ ENTER CANCEL",
    "admin fees 1 to=bob maker=-200 taker=3000",
    "admin ticks 1 rows=0:0.01,10.00:0.05",
)


class EventsWithoutArchive(Events):
    """A node looks for the events before its first one in a directory, which is empty here."""

    folder = None

    def __init__(self, folder):
        super().__init__()
        self.folder = folder


class Stage(Venue):
    """Calls each of `listeners` with the events of every log entry."""

    def __init__(self, folder):
        super().__init__(world.START_NS, EventsWithoutArchive(folder))
        self.listeners = []
        self.command_kinds = set()  # of the entries in which no administrative command was rejected
        self._numbering = Numbering()
        self._act_count = 0
        self.play(enumerate(world.opening_entries(SETUP), 1))

    def say(self, line):
        """Append the command of a line to the log, or let the time of a `tick` pass."""
        if line.startswith("tick "):
            self.wait(int(line.split()[1]) * world.STEP_NS)
        elif line.startswith(("act ", "denied ")):
            self._act(*line.split(" ", 1))
        else:
            self.submit([parse(line, self._numbering, self.now_ns)])

    def _act(self, how, line):
        """Send an administrative command as an act, of an administrator or (`denied`) of carol."""
        if not self._act_count:
            self.say(f"admin opens session {ADMINISTRATOR} for admin protocol=HTTP")
            self.say(f"admin opens session {ACTING} for admin protocol=HTTP options=4 name=acts")
        self._act_count += 1
        if line.startswith("admin cancels order "):
            command = AdminCancelOrder(0, 0, 0, 0, int(line.split()[-1]))
        else:
            command = parse(line, Numbering(), self.now_ns)
        # The session logs in for each act, because a new day may have ended its login.
        self.submit([Login(ACTING, self._act_count, 1)])
        epoch = self.engine.directory().sessions[ACTING - 1].conn_epoch
        asker = ADMINISTRATOR if how == "act" else CAROL
        self.submit([Act(ACTING, epoch, 1, NEVER, (command,), asker, self._act_count, 0, NEVER)])

    def _append_entry(self, entry, log_index):
        self._entry = entry
        super()._append_entry(entry, log_index)

    def _deliver_events(self, events):
        unpacked = unpack_events(events)
        kinds = {event.kind for event in unpacked}
        if EventKind.ADMIN_REJECTED not in kinds:
            self.command_kinds.update(self._entry[BATCH_HEADER_BYTES::COMMAND_BYTES])
        if kinds & {EventKind.DIRECTORY_CHANGED, EventKind.DAY_STARTED}:
            self.directory = DirectoryIndex(self.engine.directory())
            for member, _ in self._members.values():
                member.use_directory(self.directory)
        for listener in self.listeners:
            listener(events, unpacked)
        super()._deliver_events(events)

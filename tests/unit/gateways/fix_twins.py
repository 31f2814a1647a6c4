"""Two FIX conversations of one login: one has the compiled paths, and the other has only Python.

Both receive the same bytes and the same events, and every result is compared. The Python code
defines the results, and other tests compare it with the specification.
"""

import functools
from zoneinfo import ZoneInfo

from oms.config.fix import FixSettings
from oms.gateways.fix.conversation import Conversation, Now
from oms.gateways.fix.inbound import Inbound
from oms.gateways.fix.logon import Shared, Terms
from oms.gateways.fix.outbound import Outbound
from oms.gateways.fix.translate import Translator
from oms.venue.plane.link import PathCounts
from oms.wire.event_runs import numbered
from oms.wire.fix import Framer, encode, parse
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS

VENUE, CLIENT = b"QUORATE", b"u1"
SESSION = 4
OAK_ISIN, ELM_ISIN = "US0000000001", "US0000000002"
SETTINGS = FixSettings(
    exchanges=["XNAS"],
    security_ids={"OAK": {"4": OAK_ISIN, "1": "000000001"}, "ELM": {"4": ELM_ISIN}},
    fields={
        "5001": "Strategy STRING", "5002": "Urgency CHAR A B", "5003": "Level INT",
        "5004": "Edge FLOAT", "5005": "Decided UTCTIMESTAMP", "5006": "IsHedge BOOLEAN",
    },
)  # fmt: skip
TIME = write_time(NOW_NS).decode()
DEFAULT_TERMS = Terms()


@functools.cache
def shared():
    return Shared(SETTINGS, ZoneInfo("America/New_York"))


def fields_of(text):
    """The fields of a text such as `11=a|55=OAK`."""
    return [tuple(field.split(b"=", 1)) for field in text.encode("latin-1").split(b"|") if field]


class _NoWriter:
    def write(self, *_arguments, **_options):
        return None


class Twins:
    """`paths` counts the requests of the conversation that has the compiled paths."""

    def __init__(self, begin_string, names, login, terms=DEFAULT_TERMS):
        self.begin_string = begin_string
        self.paths = PathCounts()
        self.number = 2
        self.report_count = self.compiled_report_count = 0
        self.fast = self._conversation(names, login, terms, self.paths)
        self.general = self._conversation(names, login, terms, None)
        self.general.outbound._plain.at = lambda _timestamp_ns: _NoWriter()

    def _conversation(self, names, login, terms, paths):
        settings = shared()
        dictionary = settings.dictionaries[self.begin_string]
        translator = Translator(
            session_id=SESSION, conn_epoch=login.conn_epoch, default_account_id=1, names=names,
            day_began_ns=NOW_NS - 10**9, unnamed={b"777"}, listing=settings.listing,
            label=dictionary.label,
        )  # fmt: skip
        outbound = Outbound(
            login, names, session_id=SESSION, head=(self.begin_string, VENUE, CLIENT),
            time_digits=terms.time_digits,
            security_ids=settings.listing.reported(self.begin_string),
        )  # fmt: skip
        return Conversation(
            {b"8": self.begin_string, b"49": CLIENT, b"56": VENUE}, dictionary=dictionary,
            translator=translator, inbound=Inbound(2), outbound=outbound, terms=terms, asked_for=2,
            now=Now(5, NOW_NS, 1 << 62), paths=paths,
        )  # fmt: skip

    @property
    def compiled_count(self):
        return self.paths.orders["compiled"] + self.paths.changes["compiled"]

    def use_names(self, names):
        self.fast.use_names(names)
        self.general.use_names(names)

    def send(self, msg_type, body, header=""):
        """Send the next message to both conversations. Return their actions, which are equal."""
        head = f"35={msg_type}|34={self.number}|49=u1|52={TIME}|56=QUORATE|{header}"
        return self.send_fields(fields_of(f"{head}|{body}"))

    def send_fields(self, fields):
        message = encode(self.begin_string, fields)
        found, expected = [], []
        take = functools.partial(self.fast.take_plain, actions=found)
        for whole in Framer(8192).receive(message, take):
            self._receive(self.fast, whole, found)
        self._receive(self.general, message, expected)
        assert found == expected, message
        assert self.fast.inbound.expected == self.general.inbound.expected, message
        assert self.fast.translator.client_seq == self.general.translator.client_seq, message
        self.number = self.general.inbound.expected
        return found

    def _receive(self, conversation, message, actions):
        fields = parse(message)
        if fields is not None:
            conversation.receive(fields, actions)

    def both(self, call):
        """Call a function with each conversation and a list. Return the lists, which are equal."""
        found, expected = [], []
        call(self.fast, found)
        call(self.general, expected)
        assert found == expected
        return found

    def deliver(self, events):
        """Pass events to both conversations as a gateway does. Return the equal messages."""
        found, expected, start = [], [], 0
        for offset, number in numbered(events, 0, len(events), SESSION):
            expected += self.general.outbound.deliver(events, offset, number, NOW_NS)
            if offset >= start:
                run, start = self.fast.outbound.deliver_run(events, offset, len(events), NOW_NS)
                self.compiled_report_count += len(run)
                found += run or self.fast.outbound.deliver(events, offset, number, NOW_NS)
            again = (
                one.outbound._repeat(events, offset, NOW_NS) for one in (self.fast, self.general)
            )
            assert len(set(again)) == 1
        assert found == expected
        self.report_count += len(found)
        return [dict(parse(message)) for message in found]

"""An operation or query has the same outcome with its wanted rows as with the whole directory."""

import msgspec
import pytest

from oms.admin import InvalidField, fields
from oms.admin.capacity import check_capacity
from oms.admin.names import Names
from oms.admin.operation import ApiSecrets, Facts, Hash, Prepared, Query
from oms.admin.operations import OPERATIONS, QUERIES
from oms.admin.payouts import payout_of
from oms.bounds import MONEY_MAX
from oms.errors import QuorateError
from oms.lab import Market
from oms.lab.administrator import InMemory
from oms.messages import link
from oms.messages.decimals import to_text
from oms.messages.directory_parts import counts_of
from tests.unit.admin.import_venue import ImportVenue, quick_hashes  # noqa: F401
from tests.unit.admin.test_session import NOW_NS

DEFINITIONS = OPERATIONS | QUERIES
KEY_ID = "PKEXAMPLE"
PREPARED = Prepared(KEY_ID, Hash(bytes(16), bytes(32)), Hash(bytes(16), bytes(32)))
SECRETS = ApiSecrets(b"1", lambda user_id, key_id: f"{user_id} {key_id}")
EXAMPLES = {
    "add-trader": {"name": "ZOE", "cash": "5", "shares": {"OAK": "1", "FINE": "0.5"}},
    "add-participant": {"name": "NEW"},
    "add-account": {"account": "NEW", "participant": "NORTH", "cash": "5"},
    "add-user": {"name": "ZOE", "role": "read"},
    "set-password": {"user": "GUEST"},
    "add-public-key": {"user": "GUEST", "public": "ab" * 32},
    "revoke-credential": {"user": "GUEST", "number": 0},
    "add-api-key": {"user": "GUEST"},
    "revoke-api-key": {"key_id": KEY_ID},
    "grant": {"user": "GUEST", "account": "M1", "rights": "read"},
    "share-client-order-ids": {"user": "GUEST", "other": "NORA"},
    "add-session": {"user": "GUEST", "name": "EXTRA"},
    "set-session": {"session": "DESK", "cancel_on_disconnect": True},
    "disable-user": {"user": "NORA"},
    "enable-user": {"user": "NORA"},
    "deposit": {"account": "GST", "amount": "1"},
    "deposit-shares": {"account": "GST", "symbol": "OAK", "quantity": "1"},
    "transfer": {"source": "GST", "target": "M1", "amount": "1"},
    "bust": {"match_id": 1},
    "add-currency": {"code": "EUR", "rate": "1.1"},
    "set-currency-rate": {"code": "USD", "rate": "1"},
    "set-fees": {"schedule": 1, "to": "GST"},
    "assign-fees": {"account": "GST", "schedule": 0},
    "set-limits": {"account": "GST", "max_order_qty": 100},
    "set-risk": {"account": "GST", "max_order_qty": 100, "order_rate": 10},
    "kill": {"scope": "user", "name": "GUEST"},
    "unkill": {"scope": "account", "name": "GST"},
    "restrict": {"symbol": "OAK", "no_short": True},
    "set-self-trade": {"account": "GST", "mode": "newest"},
    "cancel": {"side": "BUY"},
    "cancel-order": {"order_id": 1},
    "set-phase": {"symbol": "OAK", "phase": "CONTINUOUS"},
    "start-day": {},
    "end-day": {},
    "add-instrument": {"symbol": "NEW"},
    "set-instrument": {"symbol": "OAK", "lot_size": "10"},
    "set-decimals": {"symbol": "OAK", "decimals": 1},
    "set-last-price": {"symbol": "OAK", "price": "10"},
    "set-tick-table": {"name": "WIDE", "rows": ["0:0.05"]},
    "assign-tick-table": {"symbol": "OAK", "name": "CENTS"},
    "set-tick-size": {"symbol": "OAK", "tick_size": "0.05"},
    "set-bands": {"symbol": "OAK", "static": 100},
    "split": {"symbol": "OAK", "ratio": "2:1"},
    "dividend": {"symbol": "OAK", "amount": "0.01", "key": 9},
    "delist": {"symbol": "OAK", "price": "1", "key": 9},
    "set-capacity": {"client_order_ids": 4_000_000},
    "directory": {},
    "account": {"account": "GST"},
    "risk": {},
    "book": {"symbol": "OAK"},
    "orders": {"user": "GUEST"},
    "totals": {},
    "capacity": {},
    "credentials": {"user": "GUEST"},
}
FURTHER_EXAMPLES = [
    ("add-user", {"name": "ZOE", "accounts": ["GST"]}),
    ("add-instrument", {"symbol": "NEW", "phase": "HALTED"}),
    ("set-capacity", {"accounts": 2_000}),
    ("kill", {"scope": "instrument", "name": "OAK"}),
    ("kill", {"scope": "account", "name": "GST"}),
    ("unkill", {"scope": "user", "name": "GUEST"}),
    ("set-risk", {"user": "GUEST", "order_rate": 10}),
    ("set-session", {"session": "MAKE2", "drop_copy": True}),
]
# Each of these replaces each text field in turn.
TEXTS = (
    "OAK", "oak", "Oak", "FINE", "ELM", "BIRCH", "CEDAR", "GST", "gst", "Gst", "NORA", "nora",
    "NORAH", "LONG NAME", "long name", "GUEST", "guest", "DESK", "desk", "NORTH", "north", "North",
    "ADMIN", "1", "2", "003", "9999", "9" * 30, "all", "symbol:all", "default", "venue", "", " OAK",
    "é", "\udcff", "X" * 100, KEY_ID,
)  # fmt: skip


class Venue(ImportVenue):
    """It has names that differ only in case, and instruments that plans mention in their notes."""

    def __init__(self):
        super().__init__()
        admin = self.admin
        admin.add_currency("USD")
        self.add_in_lower_case("add-participant", "name", b"north", name="NEW")
        values = {"account": "NEW", "participant": "north", "name": "LONG NAME"}
        self.add_in_lower_case("add-account", "firm", b"gst", **values)
        admin.add_trader("NORA")
        admin.add_session("NORA", name="DESK")
        admin.add_session("GUEST", name="2")
        admin.disable_user("MAKE1")
        self.add_in_lower_case("add-instrument", "symbol", b"oak", symbol="NEW")
        admin.add_instrument("FINE", decimals=2, reference_price="10")
        admin.set_tick_table("CENTS", ["0:0.01"])
        admin.set_phase("CEDAR", "VOLATILITY_AUCTION")
        admin.set_phase("ELM", "HALTED")
        admin.split("ELM", "3:1")
        for command in self.outcome(OPERATIONS["add-api-key"](user="NORA"), None).commands:
            self.session().execute(command)

    def add_in_lower_case(self, operation, field, text, /, **values):
        """Only an earlier release can have added such a name."""
        first, *others = self.outcome(OPERATIONS[operation](**values), None).commands
        for command in (msgspec.structs.replace(first, **{field: text}), *others):
            self.session().execute(command)

    def outcome(self, definition, wanted):
        """Return the plan, the answer or the error, given only the wanted rows."""
        engine = self.engine
        directory = engine.directory() if wanted is None else engine.directory_part(wanted)
        try:
            answers = [self.view(request) for request, _ in definition.reads(Names(directory))]
            facts = Facts(directory, answers, PREPARED, NOW_NS, api_secrets=SECRETS)
            if isinstance(definition, Query):
                return definition.answer(facts)
            plan = definition.plan(facts)
            check_capacity(facts, plan.commands)
        except QuorateError as error:
            return error
        return plan

    def view(self, request):
        match request:
            case link.GetBook(instrument_id, depth):
                return self.engine.book(instrument_id, depth)
            case link.GetOpenOrders(session_id):
                ahead = self.engine.quantities_ahead(session_id)
                return link.Orders(0, self.engine.session_orders(session_id), None, ahead)
            case link.GetAccount(account_id):
                return self.engine.account(account_id)
            case link.GetUsage():
                return link.Usage(0, self.engine.usage())
        return self.engine.totals()


def variations(kind, example):
    for field in fields.fields_of(kind):
        if field.kind is str:
            yield from (example | {field.name: text} for text in TEXTS)
        elif field.kind == list[str]:
            yield from (example | {field.name: [text]} for text in TEXTS)
        elif field.name == "shares":
            yield from (example | {"shares": {text: "1"}} for text in TEXTS)


def test_every_operation_and_query_has_an_example():
    assert EXAMPLES.keys() == DEFINITIONS.keys()


def test_the_wanted_rows_give_the_outcome_of_the_whole_directory():
    venue = Venue()
    for name, example in [*EXAMPLES.items(), *FURTHER_EXAMPLES]:
        kind = DEFINITIONS[name]
        assert not isinstance(venue.outcome(fields.parse(kind, example), None), Exception), name
        for values in (example, *variations(kind, example)):
            try:
                definition = fields.parse(kind, values)
            except InvalidField:
                continue
            whole = venue.outcome(definition, None)
            part = venue.outcome(definition, definition.wanted())
            if isinstance(whole, InvalidField):  # Its text is taken from the whole directory.
                assert isinstance(part, InvalidField), (name, values)
            elif isinstance(whole, QuorateError):
                assert str(part) == str(whole), (name, values)
            else:
                assert part == whole, (name, values)


def test_an_example_gets_no_more_rows_in_a_larger_venue(tmp_path):
    def rows(name, example):
        part = venue.engine.directory_part(fields.parse(DEFINITIONS[name], example).wanted())
        tables = part.instruments, part.participants, part.accounts, part.users, part.sessions
        return [len(table) for table in tables]

    of_all = {"directory", "risk", "start-day", "end-day", "add-instrument"}
    examples = [*(one for one in EXAMPLES.items() if one[0] not in of_all), *FURTHER_EXAMPLES]
    venue = Venue()
    before = [rows(*one) for one in examples]
    venue.run(tmp_path, "name\nX1\nX2\n")
    venue.admin.add_instrument("X3")
    assert [rows(*one) for one in examples] == before


@pytest.fixture
def market(monkeypatch):
    """A market that records its requests."""
    ask, made = InMemory.ask, Market()
    made.requests = []

    def record(self, node_id, asked, answer, timeout_s):
        made.requests.append(asked)
        return ask(self, node_id, asked, answer, timeout_s)

    monkeypatch.setattr(InMemory, "ask", record)
    return made


def whole_reads(market):
    return [one for one in market.requests if isinstance(one, link.GetDirectory) and not one.wanted]


def test_the_shell_does_not_read_the_whole_directory(market):
    lines = (
        "phase OAK HALTED", "deposit GST 1 --key 4", "set-risk --account GST --max-day-fills 5",
        "trader add NORA --cash 5", "user keys GUEST", "show account GST", "show book OAK",
        "show orders GUEST", "show totals",
    )  # fmt: skip
    for line in lines:
        assert market.admin(*line.split())
    assert market.requests
    assert whole_reads(market) == []


def test_an_error_suggests_a_name_that_was_not_selected(market):
    with pytest.raises(InvalidField, match="did you mean ALDER"):
        market.administrator.set_phase("ALDR", "HALTED")


def test_a_default_account_name_is_free_although_the_likely_ones_are_taken(market):
    admin = market.administrator
    for name in ("NORA", *(f"NOR{digit}" for digit in range(2, 10)), "NO10", "NO11"):
        admin.add_account(name, participant="NORTH")
    assert admin.add_trader("NORA").account == "NO12"


@pytest.mark.parametrize("field", ["cash", "shares"])
def test_a_trader_may_get_exactly_what_can_still_be_issued(market, field):
    def add(name, more):
        cash = to_text(MONEY_MAX - totals.cash_issued + more).replace(",", "")
        shares = {"OAK": MONEY_MAX - totals.shares_issued[oak] + more}
        admin.add_trader(name, **{field: cash if field == "cash" else shares})

    admin = market.administrator
    totals, oak = admin.totals(), Names(admin.directory()).instrument("OAK").instrument_id
    with pytest.raises(InvalidField, match="exceed what the venue can hold"):
        add("NORA", 1)
    add("NORA", 0)


def test_a_dividend_reports_its_holders_without_reading_an_account(market):
    admin = market.administrator
    admin.set_phase("OAK", "HALTED")
    directory = admin.directory()
    accounts = [admin.account(one.firm.strip()) for one in directory.accounts]
    expected = payout_of(accounts, Names(directory).instrument("OAK"), 10_000)
    assert expected.long_holders == counts_of(directory).accounts
    market.requests.clear()
    assert admin.dividend("OAK", "0.01", key=1).notes == (
        expected.text(directory.currencies[0]),
        "0 orders were lowered, and 0 orders were canceled",
    )
    assert not any(isinstance(one, link.GetAccount) for one in market.requests)
    assert whole_reads(market) == []

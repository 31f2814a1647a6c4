"""A message of a known shape has the same result as on the general path, whatever its fields."""

import copy
import random

import msgspec
import pytest

from oms.bounds import INSTRUMENT_NAMES_MAX, SHAPES_MAX
from oms.gateways.fix.dictionary import read_table
from oms.gateways.fix.logon import Terms
from oms.gateways.fix.request_fields import RULES, UNCLASSIFIED, Use
from oms.gateways.fix.shapes import MISSES_BEFORE_SAMPLING, SAMPLE_EVERY
from oms.gateways.fix.versions import VERSIONS
from oms.messages.enums import SessionOption, SessionSetting
from oms.venue.link.directory import DirectoryIndex
from oms.wire.fix import DATA_FIELDS
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix.test_fix_plain import LOGIN, NAMES
from tests.unit.gateways.fix_twins import ELM_ISIN, OAK_ISIN, SETTINGS, TIME, Twins, fields_of

EACH_VERSION = pytest.mark.parametrize("begin_string", list(VERSIONS))
KEEPS_USER_TAGS = Terms(settings=SessionSetting.KEEPS_USER_TAGS)
ANN = "453=1|448=ANN|447=D|452=11"
BASES = {
    "D": f"11=a|21=1|55=OAK|54=1|38=100|40=2|44=99|60={TIME}",
    "G": f"11=b|41=a|21=1|55=OAK|54=1|38=100|40=2|44=99|60={TIME}",
    "F": f"11=c|41=a|55=OAK|54=1|60={TIME}",
}


def directory(rule_version=10, *, is_renumbered=False):
    """OAK is in dollars, and ELM is in euros with other decimals. ASH is added by renumbering."""
    views = NAMES.views
    oak, elm = views.instruments
    dollar = msgspec.structs.replace(views.currencies[0], code="USD")
    euro = msgspec.structs.replace(dollar, currency_id=2, code="EUR")
    elm = msgspec.structs.replace(elm, currency_id=2, price_scale=2, quantity_scale=2)
    instruments, accounts = [oak, elm], views.accounts
    if is_renumbered:
        symbols = ("ELM", "ASH", "OAK")
        instruments = [
            msgspec.structs.replace(view, instrument_id=number, symbol=symbols[number - 1])
            for number, view in enumerate((oak, oak, elm), 1)
        ]
        firms = {"A1": "A2", "A2": "ZZ"}
        accounts = [
            msgspec.structs.replace(view, firm=firms.get(view.firm.strip(), view.firm), name="")
            for view in accounts
        ]
    changed = msgspec.structs.replace(
        views, rule_version=rule_version, instruments=instruments, accounts=accounts,
        currencies=[dollar, euro],
    )  # fmt: skip
    return DirectoryIndex(changed)


def twins_of(begin_string, names=None, terms=KEEPS_USER_TAGS):
    twins = Twins(begin_string, names or directory(), LOGIN, terms)
    twins.both(lambda conversation, actions: conversation.orders_listed([], actions))
    return twins


# ---- every tag

NUMBERS = ["100", "7", "0", "0.00", "0.5", "0.00001", ".5", "5.", "-1", "1e3", "1.2.3", ".", "007"]
NUMBERS += ["2147483648", "9" * 18, "9" * 19, "9" * 41, "1." + "0" * 40]
TIMES = [TIME, "20270101-00:00:00", "20270101-00:00:00.123456789", "20260231-14:13:20", "20270101"]
TIMES += ["20270101-23:59:60", "19691231-23:59:59"]
TEXTS = ["OAK", "ELM", "A2", "USD", "EUR", "XNAS", "7", "777", "x" * 65, "a=b", "\xe9", "x\0"]
ACCEPTED = {"1": "A1", "15": "USD", "120": "USD", "461": "ESXXXX", "167": "CS", "18": "6"}
ACCEPTED |= dict.fromkeys(("100", "128", "207", "1301"), "XNAS")


def values_for(words):
    """Valid and invalid values for a field's entry in a dictionary. The first is valid."""
    _name, kind, *listed = words.split(" ")
    if listed:
        return [*listed, "~"]
    if kind == "UTCTIMESTAMP":
        return TIMES
    if kind in {"BOOLEAN", "CHAR"}:
        return ["N", "Y", "~", "YY"]
    is_text = kind not in {"AMT", "FLOAT", "PERCENTAGE", "PRICE", "PRICEOFFSET", "QTY", "INT"}
    return TEXTS if is_text and kind not in {"LENGTH", "SEQNUM", "NUMINGROUP"} else NUMBERS


def places_of(table, msg_type):
    """For each tag that the message allows, the fields of the groups that must precede it."""
    message = table.messages[msg_type]
    groups = table.groups | message.groups
    allowed = (*table.header, *table.trailer, *message.required, *message.optional)
    places = dict.fromkeys(map(str, allowed), "")
    unvisited = list(places)
    for tag in unvisited:
        members = list(map(str, groups.get(tag, ())))
        for member in members:
            first = f"{members[0]}={values_for(table.fields[members[0]])[0]}|"
            if member not in places:
                places[member] = f"{places[tag]}{tag}=1|{'' if member == members[0] else first}"
                unvisited.append(member)
    return places


def send_with(twins, msg_type, tag, text, is_header):
    """Send a plain message in which `text` takes the place of the field with this tag."""
    body = "|".join(one for one in BASES[msg_type].split("|") if not one.startswith(f"{tag}="))
    twins.send(msg_type, body if is_header else f"{body}|{text}", text if is_header else "")


@EACH_VERSION
@pytest.mark.parametrize("msg_type", list(BASES))
def test_every_tag_of_the_dictionary_has_the_same_effect_on_both_paths(begin_string, msg_type):
    dice = random.Random(seed_of_this_run())
    table = read_table(VERSIONS[begin_string].name.lower())
    places = places_of(table, msg_type) | dict.fromkeys([*SETTINGS.fields, "9999"], "")
    names, compiled_tags = directory(15), set()
    twins = twins_of(begin_string, names)
    for tag, words in (table.fields | SETTINGS.fields | {"9999": "Unknown STRING"}).items():
        if tag in {"8", "9", "10", "34", "35", "49", "52", "56"}:
            continue  # test_fix_plain.py varies the fields that every message has.
        valid, *others = values_for(words)
        values = [ACCEPTED.get(tag, valid)] * 2
        if tag in places:
            rule = RULES[msg_type.encode()].get(tag.encode(), UNCLASSIFIED)
            count = len(others) if rule.use is Use.HONORED else min(len(others), 5)
            values += [*dice.sample(others, count), values[0]]
        before = twins.compiled_count
        for value in values:
            text = f"{places.get(tag, '')}{tag}={value}"
            if tag.encode() in DATA_FIELDS:
                text = (
                    f"{places.get(tag, '')}{tag}=6|{DATA_FIELDS[tag.encode()].decode()}=x\x0158=y"
                )
            is_header = int(text.partition("=")[0]) in table.header
            send_with(twins, msg_type, tag, text, is_header)
        if twins.compiled_count > before:
            compiled_tags.add(tag)
        if not twins.general.listens:
            twins = twins_of(begin_string, names)
    assert compiled_tags <= places.keys()
    assert compiled_tags >= {"1", "11", "50", "54", "55", "58", "60", "369", "5001", "5003", "9999"}


# ---- combinations of fields

OPTIONAL = [
    "1=", "15=", "120=", "18=6", "18=1 6", "110=", "111=", "1138=", "111=|1138=", "167=CS",
    "167=OPT", "528=A", "47=P", "48=|22=4", "48=|22=8", "48=", "453=1|448=|447=D|452=11",
    "453=2|448=|452=3|448=|452=12|802=1|523=|803=1", "58=", "526=", "211=0", "211=0.5", "59=1",
    "59=1", "59=3", "59=2", "59=7", "59=6|126=", "59=6|432=20270101", "59=6|432=20270101|126=",
    "126=", "100=XNAS", "9999=", "5004=", "66=L",
    "453=1|448=|447=P|452=122|2376=22", "2593=2|2594=2|2595=Y|2594=4|2595=Y", "1724=5",
]  # fmt: skip
HEADERS = ["", "", "", "", "369=", "97=N", "97=Y", "43=N|122=", "43=Y|122=", "128=QUORATE"]
TYPES = ["2|44="] * 5 + ["1", "1|44=", "3|99=", "4|44=|99=", "2|44=|99=", "P|18=R|211=1", "K", "5"]
VARIABLE = {  # The first two values of each tag are the usual ones.
    b"1": ["A1", "A2", "ZZ"],
    b"11": ["A-1", "A-2", "\xe9", "x" * 64, "x" * 65],
    b"41": ["A-0", "A-1", "x" * 64, "x" * 65],
    b"37": ["7", "8", "0", "007", "NONE", "7.0", "777", "9" * 20],
    b"54": ["1", "2", "5", "6", "3", "X", "12"],
    b"55": ["OAK", "OAK", "ELM", "ASH", "[N/A]"],
    b"48": [OAK_ISIN, "OAK", ELM_ISIN, "ELM", "x" * 130],
    b"369": ["1", "2", "x", "-1", "9" * 19],
    b"60": TIMES, b"122": [TIME, "20200101-00:00:00", "x"], b"126": TIMES[1:],
    **dict.fromkeys((b"15", b"120"), ("USD", "USD", "EUR", "x" * 100)),
    **dict.fromkeys((b"448", b"523"), ("ANN", "BOB", "x\0", "x" * 80, "x" * 100, "x" * 120)),
    **dict.fromkeys((b"58", b"526", b"9999"), ("hello", "a=b", "x" * 200, "x" * 1100)),
    **dict.fromkeys((b"38", b"44", b"99", b"110", b"111", b"1138", b"5004"), NUMBERS),
}  # fmt: skip


def random_shape(dice):
    msg_type = dice.choice("DDFG")
    parts = ["11=", "54=", "60=", *dice.sample(OPTIONAL, dice.randrange(3))]
    parts += [one for one in ("55=", "38=") if dice.random() < 0.9]
    parts += [] if msg_type == "F" else ["21=1", f"40={dice.choice(TYPES)}"]
    parts += [] if msg_type == "D" else ["41=", *dice.choice([[], ["37="]])]
    return msg_type, dice.choice(HEADERS), parts


def with_values(text, dice):
    def value_of(tag):
        return dice.choice(VARIABLE[tag][: None if dice.random() < 0.12 else 2])

    fields = fields_of(text)
    return "|".join(f"{tag.decode()}={value.decode() or value_of(tag)}" for tag, value in fields)


@EACH_VERSION
def test_random_shapes_agree_across_directories_settings_and_rule_versions(begin_string):
    dice, compiled_count = random.Random(seed_of_this_run()), 0
    directories = [directory(rules, is_renumbered=rules % 2) for rules in (6, 8, 9, 10)]
    directories += [directory(15), directory(15, is_renumbered=True)]
    directories += [directory(10, is_renumbered=True), directory(8, is_renumbered=True)]
    settings = [Terms(), KEEPS_USER_TAGS] * 5 + [Terms(options=SessionOption.READS_COPIES)]
    for _ in range(150):
        msg_type, header, parts = random_shape(dice)
        names = dice.choice(directories)
        twins = twins_of(begin_string, names, dice.choice(settings))
        for _ in range(20):
            if dice.random() < 0.1:  # A venue's rule version never falls during a login.
                rules = names.views.rule_version
                names = dice.choice([one for one in directories if one.views.rule_version >= rules])
                twins.use_names(names)
            if dice.random() < 0.1:
                dice.shuffle(parts)
            twins.send(msg_type, with_values("|".join(parts), dice), with_values(header, dice))
            if not twins.general.listens:
                break
        compiled_count += twins.compiled_count
    assert compiled_count > 300, "Otherwise the comparison proves little."


@EACH_VERSION
def test_fields_in_any_order_agree_even_if_they_break_the_header_or_a_group(begin_string):
    dice, twins = random.Random(seed_of_this_run()), twins_of(begin_string)
    for more in ("", "50=desk", ANN):
        body = fields_of(f"{more}|{BASES['D']}")
        for _ in range(100):
            fields = fields_of(f"34={twins.number}|49=u1|52={TIME}|56=QUORATE") + body
            if dice.random() < 0.7:
                fields.insert(dice.randrange(len(fields)), fields.pop(dice.randrange(len(fields))))
            if dice.random() < 0.1:
                fields.sort(key=lambda field: int(field[0]))
            twins.send_fields([(b"35", b"D"), *fields])
    assert twins.compiled_count > 50


# ---- what takes the compiled path


@pytest.mark.parametrize(
    "more",
    [
        "", "1=A{account}", "18=6", "59=1", "59=1|111={n}", "111=0", "110={n}",
        "15=USD|167=CS|528=A",
        "58=text {n}|526=ref-{n}|9999={n}|5003={n}", "453=1|448=client {n}|447=D|452=3",
        f"48={OAK_ISIN}|22=4", "59=6|126=20270101-00:00:00.00{n}", "59=6|432=20270101",
    ],
)  # fmt: skip
@pytest.mark.parametrize("msg_type", ["D", "G"])
def test_only_the_first_message_of_a_kind_takes_the_general_path(msg_type, more):
    twins = twins_of(b"FIX.4.4")
    for n in range(1, 10):
        ids = f"11=a{n}" if msg_type == "D" else f"11=b{n}|41=a{n}|37={n}"
        order = f"{ids}|55=OAK|54={1 + n % 2}|38={n}00|40=4|44=9{n}.5|99=9{n}|60={TIME}"
        twins.send(msg_type, f"{order}|{more.format(n=n, account=1 + n % 2)}", f"369={n}|43=N")
    counts = twins.paths.orders if msg_type == "D" else twins.paths.changes
    assert counts == {"compiled": 8, "general": 1}


def test_the_order_of_the_fields_does_not_make_a_new_shape():
    dice, twins = random.Random(seed_of_this_run()), twins_of(b"FIX.4.4")
    fields = BASES["D"].split("|")
    for _ in range(20):
        twins.send("D", "|".join(dice.sample(fields, len(fields))))
    assert twins.paths.orders == {"compiled": 19, "general": 1}


def test_shapes_outlive_a_change_of_the_directory():
    twins = twins_of(b"FIX.4.4", directory())
    instrument_ids = []
    for names in (directory(), directory(is_renumbered=True), directory()):
        twins.use_names(names)
        instrument_ids += [one.request.instrument_id for one in twins.send("D", BASES["D"])]
    assert instrument_ids == [1, 3, 1]
    assert twins.paths.orders == {"compiled": 2, "general": 1}


def test_the_number_of_shapes_is_limited():
    twins = twins_of(b"FIX.4.4")
    counts = []
    for n in range(SHAPES_MAX + 1):
        twins.send("D", f"{BASES['D']}|{10_000 + n}=x")
        counts.append(twins.fast._shapes.reader.learned[0])
    assert counts == [*range(1, SHAPES_MAX + 1), 1]


def test_a_client_whose_shapes_never_repeat_is_only_sampled_until_one_does():
    twins = twins_of(b"FIX.4.4")
    for n in range(MISSES_BEFORE_SAMPLING + 1 + 3 * SAMPLE_EVERY):
        twins.send("D", f"{BASES['D']}|{10_000 + n}=x")
    assert twins.fast._shapes.reader.learned[0] == 3
    for _ in range(SAMPLE_EVERY + 1):
        twins.send("D", BASES["D"])
    compiled = twins.paths.orders["compiled"]
    assert compiled > 0
    for _ in range(2):
        twins.send("D", f"{BASES['D']}|18=6")
    assert twins.paths.orders["compiled"] == compiled + 1


def test_an_order_of_a_session_without_a_default_account_is_no_model():
    """Long Parties leave no room for the fields that the rejection would otherwise repeat."""
    twins = twins_of(b"FIX.4.4")
    twins.fast.translator.default_account_id = twins.general.translator.default_account_id = 0
    twins.send("D", f"{BASES['D']}|{ANN.replace('ANN', 'x' * 104)}")
    [command] = twins.send("D", f"{BASES['D']}|{ANN}")
    assert b"55=OAK" in command.echo


def test_the_number_of_instrument_names_is_limited():
    names = copy.copy(directory())
    symbols = [b"S%d" % n for n in range(INSTRUMENT_NAMES_MAX + 1)]
    names.instruments = dict.fromkeys(symbols, 1)
    twins = twins_of(b"FIX.4.4", names)
    (command,) = twins.send("F", BASES["F"].replace("OAK", "S0"))
    reader, counts = twins.fast._shapes.reader, []
    for symbol in symbols:
        message = f"35=F|11=c|41=a|54=1|55={symbol.decode()}|".replace("|", "\x01")
        reader.learn(message.encode(), command)
        counts.append(reader.learned[1])
    assert counts == [*range(1, INSTRUMENT_NAMES_MAX + 1), 1]

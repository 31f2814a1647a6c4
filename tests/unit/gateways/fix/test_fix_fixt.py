"""Sessions in FIXT.1.1 with FIX 5.0 SP2.

`FixLine` validates every message that it receives with our dictionary and with another engine's.
"""

import pytest

from oms.gateways.fix.proposal import Proposal
from oms.gateways.fix.texts import CURRENT
from oms.gateways.fix.versions import FIXT, WRONG_DEFAULT_VERSION
from oms.messages.admin_commands import BustTrade
from oms.messages.commands import Login
from oms.messages.enums import FixVersion, SessionOption
from tests.unit.gateways.fix.test_fix_copies import by_ouch, told
from tests.unit.gateways.fix.test_fix_lists import TIME, Trader, send
from tests.unit.gateways.fix.test_fix_orders import answer, check
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

ORDER = f"55=OAK|54=1|38=100|40=2|44=99|{TIME}"
LOGON = "35=A|98=0|108=0|554=p1"


async def connect(served, user=b"u1", begin_string=FIXT):
    line = await served.connect()
    line.begin_string, line.user = begin_string, user
    return line


async def log_on(served, user, begin_string):
    line = await connect(served, begin_string=begin_string)
    line.login(user=user, password=user.replace("u", "p"))
    check(await answer(served, line), "35=A")
    return Trader(served, line)


def test_the_answer_to_a_logon_repeats_the_application_version():
    async def scenario(served):
        line = await connect(served)
        send(line, f"{LOGON}|1137=9|789=1")
        check(await answer(served, line), "8=FIXT.1.1 35=A 34=1 1137=9 789=2")

    play(scenario, FIX)


@pytest.mark.parametrize("version", ["6", "7", "8", "10", "FIX.5.0SP2"])
def test_a_logon_for_another_application_version_gets_a_logout_and_resets_nothing(version):
    async def scenario(served):
        first = await Trader.log_on(served, FIXT)
        first.line.drop()
        await served.until(lambda: not served.listener.connections)
        line = await connect(served)
        send(line, f"{LOGON}|141=Y|1137={version}")
        logout = await answer(served, line)
        check(logout, "8=FIXT.1.1 35=5 34=2")
        assert logout[b"58"] == b"DefaultApplVerID (1137) must be 9 (FIX 5.0 SP2)"

    play(scenario, FIX)


@pytest.mark.parametrize("version", [b"9", b"7"])
def test_the_log_has_all_that_the_answer_to_a_logon_depends_on(version):
    logon = {b"8": FIXT, b"34": b"1", b"98": b"0", b"108": b"30", b"1137": version}
    proposal = Proposal.of(logon, FixVersion.FIX50SP2)
    logged = Proposal.of_login(msg_seq=1, options=proposal.login_options(is_valid=True))
    assert logged == proposal
    assert logged.wrong_terms(CURRENT.logon) == ("" if version == b"9" else WRONG_DEFAULT_VERSION)


@pytest.mark.parametrize(
    ("more", "reason"),
    [
        ("", "Required tag missing in the Logon: field 1137"),
        ("|1137=9|925=new", "Tag not defined for this message type in the Logon: field 925"),
    ],
)
def test_a_logon_without_a_version_or_with_a_new_password_is_not_accepted(more, reason):
    async def scenario(served):
        line = await connect(served)
        send(line, LOGON + more)
        await served.until(lambda: reason in served.log.getvalue())
        assert line.messages == []

    play(scenario, FIX)


def test_a_message_can_name_only_the_sessions_application_version():
    async def scenario(served):
        me = await Trader.log_on(served, FIXT)
        me.send(*(f"35=D|1128={version}|11=a{version}|{ORDER}" for version in ("6", "X", "9")))
        await me.expect(*["35=3 371=1128 372=D 373=18"] * 2, "35=8 11=a9 150=0")
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


def test_a_field_of_the_application_is_an_invalid_tag_in_a_session_message():
    async def scenario(served):
        me = await Trader.log_on(served, FIXT)
        me.send("35=0|55=OAK", "35=0|58=text", f"35=D|11=a|{ORDER}|112=id")
        await me.expect("35=3 371=55 373=0", "35=3 371=58 373=2", "35=3 371=112 373=2")

    play(scenario, FIX)


def test_every_kind_of_report_is_valid_and_is_resent_unchanged_by_a_later_login():
    async def scenario(served):
        me, other = await Trader.log_on(served, FIXT), await log_on(served, "u2", FIXT)
        me.send(f"35=D|11=a|{ORDER}", f"35=G|11=b|41=a|{ORDER.replace('38=100', '38=90')}")
        await me.expect("150=0 11=a", "150=5 39=0 11=b 41=a 38=90")
        other.line.enter(1, qty=30, _54="2")
        [fill] = await me.expect("150=F 39=1 32=30 851=1")
        served.venue.apply([Login(1, 4711, 1)])
        served.venue.apply([BustTrade(1, 1, 1, 1 << 62, int(fill[b"17"].partition(b"-")[0]))])
        await me.expect(f"150=H 14=0 19={fill[b'17'].decode()}")
        me.send("35=H|11=b|55=OAK|54=1", "35=AF|584=all|585=7")
        await me.expect("150=I 11=b", "150=I 584=all 911=1 912=Y", "35=4 123=Y")
        me.send(f"35=F|11=c|41=unknown|55=OAK|54=1|{TIME}", f"35=D|11=b|{ORDER}", "35=R|131=q")
        await me.expect("35=9 102=1", "150=8 103=6", "35=j 380=3")
        me.send(f"35=q|11=d|530=1|55=NONE|{TIME}", f"35=q|11=e|530=7|{TIME}")
        reports = await me.expect("35=r 531=0 532=1", "35=r 531=7 533=1", "150=4 11=b")
        assert [one[b"1369"] for one in reports[:2]] == [one[b"37"] for one in reports[:2]]
        first = [told(one) for one in me.line.messages if one[b"35"] not in {b"A", b"0", b"4"}]
        me.line.drop()

        again = await Trader.log_on(served, FIXT, number=me.line.next_number)
        again.send("35=2|7=1|16=0", "35=1|112=end")
        await served.until(lambda: again.line.messages[-1].get(b"112") == b"end")
        resent = [one for one in again.line.messages if b"43" in one and one[b"35"] != b"4"]
        assert [told(one) for one in resent] == first

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("reader_version", "parties"),
    [
        (FIXT, "453=2 448=ANN 447=D 452=76 802=1 523=X 803=33 448=BOB 452=12"),
        (b"FIX.4.4", "453=2 448=ANN 447=D 802=1 523=X 448=BOB 452=12"),
        (b"FIX.4.2", ""),
    ],
)
def test_a_drop_copy_has_only_the_party_values_of_its_own_version(reader_version, parties):
    async def scenario(served):
        agree(served.venue, options=int(SessionOption.READS_COPIES))
        reader, trader = (
            await log_on(served, "u1", reader_version),
            await log_on(served, "u2", FIXT),
        )
        trader.send(
            f"35=D|11=a|453=2|448=ANN|447=D|452=76|802=1|523=X|803=33|448=BOB|452=12|{ORDER}"
        )
        await served.until(lambda: len(reader.line.messages) == 2)
        check(reader.line.messages[1], "35=8 11=a 115=U2")
        tags = {b"453", b"448", b"447", b"452", b"802", b"523", b"803"}
        copied = [b"%b=%b" % field for field in reader.line.fields[1] if field[0] in tags]
        assert copied == parties.encode().split()

    play(scenario, FIX)


def test_a_drop_copy_session_gets_news_of_a_busted_ouch_order():
    async def scenario(served):
        agree(served.venue, options=int(SessionOption.READS_COPIES))
        reader = await Trader.log_on(served, FIXT)
        other = await log_on(served, "u2", FIXT)
        other.line.enter(1)
        await other.expect("150=0")
        by_ouch(served, {"side": 2, "order_qty": 10})
        [fill] = await other.expect("150=F")
        served.venue.apply([BustTrade(1, 1, 2, 1 << 62, int(fill[b"17"].partition(b"-")[0]))])
        await served.until(lambda: bool(reader.line.of_type(b"B")))
        check(reader.line.of_type(b"B")[0], "148=TRADE_BUSTED 33=1")
        assert {one[b"797"] for one in reader.line.of_type(b"8")} == {b"Y"}

    play(scenario, FIX)


def test_a_reject_that_is_resent_in_an_older_version_has_no_reason_that_the_version_lacks():
    async def scenario(served):
        me = await Trader.log_on(served, FIXT)
        me.send(f"35=D|1128=6|11=a|{ORDER}")
        [reject] = await me.expect("35=3 34=2 373=18")
        me.line.drop()
        again = await Trader.log_on(served, b"FIX.4.4", number=me.line.next_number)
        again.send("35=2|7=2|16=2")
        [resent] = await again.expect("8=FIX.4.4 35=3 34=2 43=Y")
        assert (resent.get(b"373"), resent[b"58"]) == (None, reject[b"58"])

    play(scenario, FIX)

"""An import gives the venue that `trader add` gives, however its list is saved or it is cut off."""

import gzip
import re

import pytest
from msgspec.structs import replace

from oms.admin import AdminRejected
from oms.admin.importing import password_file
from oms.admin.requests import NoAnswer
from oms.admin.samples import coins_config, demo_config
from oms.config import CapacityConfig, InstrumentConfig
from oms.errors import InvalidArgument, QuorateError
from oms.lab import Market
from oms.messages.commands import Logout
from oms.messages.packing import pack_batch
from tests.unit.admin.import_venue import ImportVenue, quick_hashes, saved  # noqa: F401

FORTY = "name,participant,cash,shares,short_limit,cancel_on_disconnect\n" + "".join(
    f"TRAD{n},{('NORTH', 'DESK', '')[n % 3]},{n}500.25,ALDER={n} ELM=7,{n},{('no', 'yes')[n % 2]}\n"
    for n in range(1, 41)
)
SEMICOLONS = FORTY.replace(",", ";").replace("500.25", ".500,25")
SAVED = {
    "plain": FORTY,
    "semicolons and decimal commas": SEMICOLONS,
    "thousands": re.sub(r"(\d+)500.25", r'"$\1,500.25"', FORTY),
    "code page": SEMICOLONS.replace(".500,25", "\xa0500,25 €").encode("cp1252"),
    "byte order mark": FORTY.replace("\n", "\r\n").encode("utf-8-sig"),
    "unicode text": FORTY.replace(",", "\t").encode("utf-16"),
    "title": "Traders, spring term;;;;;\n\n" + SEMICOLONS,
    "lower case": FORTY.lower(),
    "title case": FORTY.title().replace("_", " "),
    "empty rows": FORTY.replace("\n", "\n\n,,,,,\n"),
    "empty column": FORTY.replace("\n", ",\r"),
    "compressed": gzip.compress(FORTY.encode()),
}
THREE = (
    "name,participant,cash,shares,password\n"
    "NORA,DESK,100,ALDER=5 ELM=6,\nNORAH,DESK,200,ELM=1,OpenSesame\nNORA.LONGER,,0,,\n"
)
STEPS_OF_THREE = 1 + 13 + 11 + 8  # These are the login and the commands of each row.


def interrupt(venue, folder, *, after, content=THREE):
    """End an import when the venue has applied a command, before the response arrives."""

    def end(_venue, _record):
        raise KeyboardInterrupt

    venue.faults = [lambda _, record: record] * (after - 1) + [end]
    with pytest.raises(KeyboardInterrupt):
        venue.run(folder, content)


def errors(venue, folder, content, **options):
    before = venue.members()
    with pytest.raises(QuorateError) as caught:
        venue.run(folder, content, **options)
    assert venue.members() == before
    return caught.value.why


@pytest.mark.parametrize("form", SAVED)
def test_forty_traders_give_the_venue_of_trader_add(form, tmp_path):
    venue, expected = ImportVenue(), ImportVenue()
    for n in range(1, 41):
        expected.admin.add_trader(
            f"TRAD{n}", participant=("NORTH", "DESK", None)[n % 3], cash=f"{n}500.25",
            shares={"ALDER": n, "ELM": 7}, short_limit=n, cancel_on_disconnect=bool(n % 2),
        )  # fmt: skip
    venue.run(tmp_path, SAVED[form])
    assert venue.members() == expected.members()
    logins = saved(tmp_path / "out.csv")
    assert [venue.accepts(one["name"], one["password"]) for one in logins] == [True] * 40
    assert "(40 already imported)" in venue.run(tmp_path, FORTY)[-1]
    assert (venue.members(), saved(tmp_path / "out.csv")) == (expected.members(), logins)


@pytest.mark.parametrize("step", range(1, STEPS_OF_THREE + 1))
def test_a_second_run_finishes_on_another_day_with_another_leader(step, tmp_path):
    venue, expected = ImportVenue(), ImportVenue()
    for one in (venue, expected):
        one.admin.set_risk(account="default", max_order_qty=77)
        one.submitted.clear()
    expected.run(tmp_path, THREE, out="expected.csv")
    assert len(expected.submitted) == STEPS_OF_THREE
    interrupt(venue, tmp_path, after=step)
    venue.admin.end_day()
    venue.admin.start_day()
    venue.leader = "n3"
    venue.engine.restore(venue.engine.snapshot())
    assert "did not set" not in str(venue.run(tmp_path, THREE))
    assert venue.members() == expected.members()
    for one in saved(tmp_path / "out.csv"):
        assert venue.accepts(one["name"], one["password"] or "OpenSesame")
    assert "OpenSesame" not in (tmp_path / "out.csv").read_text()


@pytest.mark.parametrize("is_failover", [False, True])
def test_a_lost_response_or_leader_repeats_no_command(is_failover, tmp_path):
    def lose(venue, _record):
        if is_failover:
            venue.leader, epoch = "n3", venue.engine.directory().sessions[0].conn_epoch
            venue.apply(pack_batch(venue.now_ns, [Logout(session_id=1, conn_epoch=epoch)]))
        raise NoAnswer

    expected = ImportVenue()
    expected.run(tmp_path, THREE)
    for step in range(1, len(expected.submitted)):
        venue = ImportVenue()
        venue.faults = [lambda _, record: record] * step + [lose]
        venue.run(tmp_path, THREE)
        assert venue.members() == expected.members(), step


def test_a_numbered_account_does_not_take_the_name_of_a_later_trader(tmp_path):
    ImportVenue().run(tmp_path, "name\nT2\nT22\nT23\n")  # The sample has an account T2.
    assert [one["account"] for one in saved(tmp_path / "out.csv")] == ["T24", "T22", "T23"]


def test_an_account_keeps_its_traders_number_and_an_existing_participant_is_marked(tmp_path):
    content = "sep=;\nname;cash\nWEST; -   € \nSTUD00;\nSTUD01;\nSTUD10;\n"
    lines = ImportVenue().run(tmp_path, content)
    assert lines[1] == "row 3: added WEST (account WEST, existing participant WEST, cash 0.00)"
    assert [one["account"] for one in saved(tmp_path / "out.csv")[1:]] == ["STUD", "ST01", "ST10"]


def test_a_second_run_does_not_undo_later_changes(tmp_path):
    venue = ImportVenue()
    venue.run(tmp_path, THREE)
    venue.admin.deposit("NORA", "-100")
    venue.admin.grant("NORA", "NORA", "none")
    password = venue.admin.set_password("NORA").password
    before = venue.members()
    assert "row 2: NORA keeps a password" in venue.run(tmp_path, THREE)[0]
    assert venue.members() == before
    assert venue.accepts("NORA", password)
    edited = THREE.replace("200", "300")
    assert errors(venue, tmp_path, edited).startswith("row 3: NORAH was imported with other values")
    assert "added NORAD (account NOR4" in venue.run(tmp_path, THREE + "NORAD,,1,,\n")[-2]
    assert len(saved(tmp_path / "out.csv")) == 4


def test_nobody_is_paid_twice_if_the_passwords_are_lost(tmp_path):
    venue = ImportVenue()
    interrupt(venue, tmp_path, after=19)
    assert venue.admin.account("NORA").cash == 100_0000
    assert "user NORA already exists" in errors(venue, tmp_path, THREE, out="other.csv")


def test_an_account_that_somebody_took_meanwhile_is_not_adopted(tmp_path):
    venue = ImportVenue()
    interrupt(venue, tmp_path, after=4)
    venue.admin.add_trader("NORAD", participant="DESK")
    assert "row 2, account: account NORA already exists" in errors(venue, tmp_path, THREE)
    venue.run(tmp_path, "name,participant,cash,shares,account\nNORA,DESK,100,ALDER=5 ELM=6,N1\n")
    assert [venue.admin.account(name).cash for name in ("NORA", "N1")] == [0, 100_0000]


def test_another_administrator_stops_the_import_until_it_is_repeated(tmp_path):
    venue = ImportVenue()

    def intervene(_venue, record):
        venue.admin.deposit("NORA", "1")
        return record

    venue.faults = [lambda _, record: record] * 13 + [intervene]
    with pytest.raises(AdminRejected, match=r"(?s)incomplete from row 2.*same command again"):
        venue.run(tmp_path, THREE)
    assert "was changed to 1.00" in errors(venue, tmp_path, THREE)
    venue.admin.deposit("NORA", "99")
    venue.run(tmp_path, THREE)
    assert venue.admin.account("NORA").cash == 100_0000


def test_every_error_is_reported_with_its_row(tmp_path):
    content = (
        "EARLY;;5;\nname;account;cash;shares\nANNA;A1;1;\n\nanna;;1;\nGUEST;;1;\n"
        "BEN;TOOLONG;-1;NONE=1\nCARL;GST;1;\nDORA;a1;1;\n;;1;\nJÖRG;;1;ELM=0,5\nEVA;1\nTotal;;9;\n"
        "ANNA;A1;1;\n"
    )
    found = re.findall(r"^ *row ([^:]+):", errors(ImportVenue(), tmp_path, content), re.MULTILINE)
    assert found == [
        "1", "5, name", "6, name", "7, cash", "7, shares", "7, account", "8, account",
        "9, account", "10, name", "11, name", "11, shares", "12", "13", "14, name",
    ]  # fmt: skip
    assert not (tmp_path / "out.csv").exists()


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("name,cash\nA,100.000", "100.000 is ambiguous"),
        ("name;cash\nA;100.000", "100.000 is ambiguous"),
        ("name;cash\nA;100,000", "100,000 is ambiguous"),
        ('name,cash\nA,"100,000"\nB,"2,5"', "100,000 is ambiguous"),
        ("name,shares\nA,ELM=1.000", "1.000 is ambiguous"),
        ("name,cash,account\nA,100,500,", "this row has 4"),
        ("name,cash\nA,1.2E+11", "may have been rounded"),
        ("name,cash\nA,300000000000000\nB,300000000000000", "what the venue can hold"),
        ("name,cash,short_limit\nA,100,000", "split at a comma"),
        ("name,participant\nA,1", "write a name"),
        ("name,cash\nA,5\nInsgesamt,5", "appears to be a total"),
        ("name,cash\nA,5\nB,5\nC,5\nRazem,15", "total of the rows above"),
        ("name,password\nA,1234567", "must have 8 to"),
        ("name,password\nA,#NV", "error value"),
        ("name,password\nA,#N/A", "error value"),
        ('name,account,cash\nA,"A,1\nB,B,1', "not closed"),
        ("name,email\nA,a", "unknown column 'email'"),
        ("name,cash,Cash\nA,1,2", "appears twice"),
        ("name,\nA,1", "no heading"),
        ('name,account\nA,"A\nB,B', "not closed"),
        ("name,shares,shares\nA,ALDER=100,200", "not a number"),
        ('name,shares\nA,"ALDER=100\n200"', "not a number"),
        ("A,1\nB,2", "no header row"),
        ("name,cash\n", "no traders"),
        ("", "empty"),
        pytest.param("name\n" + "A\n" * 16_385, "more than 16,384", id="too long"),
    ],
)
def test_a_doubtful_list_is_rejected_with_its_cause(content, cause, tmp_path):
    assert cause in errors(ImportVenue(), tmp_path, content)


def test_the_instrument_and_currency_decide_what_a_number_can_mean(tmp_path):
    venue = ImportVenue(coins_config())
    assert "ambiguous" in errors(venue, tmp_path, 'name,shares\nA,"BTCUSDT=1,125"')
    lines = venue.run(tmp_path, 'name,cash,shares,shares\nA,"1,125",btcusdt=1.125,SOLUSDT=2')
    assert "cash 1,125.00, 1.125 BTCUSDT, 2 SOLUSDT" in lines[1]
    venue.admin.add_currency("USD")
    assert "first currency, USD" in errors(venue, tmp_path, "name,cash\nB,5 €")


def test_a_dry_run_prints_titles_and_accounts_and_changes_nothing(tmp_path):
    venue = ImportVenue()
    assert venue.run(tmp_path, "ZOE,\nname,account\nMARIA,\nBEN,MARI\n", is_dry_run=True) == [
        "skipped row 1 above the header as a title: 'ZOE'",
        (
            "an imported account lacks what other accounts have: a lower max-order-value, set with"
            " `oms admin set-risk`"
        ),
        "row 3: would add MARIA (account MA10, participant MARIA, cash 0.00)",
        "row 4: would add BEN (account MARI, participant BEN, cash 0.00)",
        "would import 2 traders with 0.00 in cash; nothing was changed",
    ]
    assert (venue.submitted, (tmp_path / "out.csv").exists()) == ([], False)


@pytest.mark.parametrize(
    ("key", "size"),
    [
        ("participants_max", 6 + 2),
        ("accounts_max", 9 + 3),
        ("users_max", 10 + 3),
        ("sessions_max", 10 + 8),
        ("positions_max", 72 + 3),
    ],
)
def test_the_whole_list_must_fit(key, size, tmp_path):
    assert f"can raise {key}" in errors(ImportVenue(**{key: size - 1}), tmp_path, THREE)
    with pytest.raises(InvalidArgument, match="shorten the list, or raise the capacities"):
        ImportVenue(**{key: size - 1}).run(tmp_path, THREE, is_dry_run=True)
    venue = ImportVenue(**{key: size})
    interrupt(venue, tmp_path, after=17)
    assert venue.run(tmp_path, THREE)[-1].startswith("imported 3 traders")


@pytest.mark.parametrize(
    "config", [demo_config(1), coins_config(), replace(demo_config(1), capacity=CapacityConfig())]
)
def test_a_new_venue_holds_a_thousand_traders(config, tmp_path):
    venue, shares = ImportVenue(config), " ".join(f"{one.symbol}=1" for one in config.instruments)
    before = len(venue.engine.directory().sessions)
    venue.run(tmp_path, "name,shares\n" + "".join(f"TRA{n:03},{shares}\n" for n in range(1_000)))
    assert len(venue.engine.directory().sessions) == before + 3_000


@pytest.mark.parametrize("step", [30, 290, 590])
def test_any_number_of_holdings_is_deposited_once_despite_an_interruption(step, tmp_path):
    quantities = {f"SHARE{number}": number for number in range(1, 301)}
    listed = [InstrumentConfig(symbol, reference_price="10") for symbol in quantities]
    config = demo_config(1)
    config = replace(config, instruments=[*config.instruments, *listed])
    venue = ImportVenue(config, instruments_max=400)
    shares = " ".join(f"{symbol}={quantity}" for symbol, quantity in quantities.items())
    content = f"name,shares\nNORA,{shares}\nOLAF,{shares}\n"
    interrupt(venue, tmp_path, after=step, content=content)
    venue.run(tmp_path, content)
    for account in ("NORA", "OLAF"):
        positions = venue.admin.account(account).positions
        assert sorted(one.qty for one in positions) == [*quantities.values()]


def test_the_passwords_are_private_and_stay_text(tmp_path, monkeypatch):
    drawn = iter(["2345678923", "23456789E2", "DECEMBER23", *["ABCDEFGH2K"] * 4])
    monkeypatch.setattr(password_file, "random_password", lambda: next(drawn))
    out, venue = tmp_path / "out.csv", ImportVenue()
    content = "name,participant\n=1+1,A\n007,A\nMAY5,A\nTRUE,A\n"
    out.touch(0o644)
    venue.run(tmp_path, content)
    assert out.stat().st_mode & 0o777 == 0o600
    assert [[*one.values()][:3] for one in saved(out)] == [
        [name, name, "ABCDEFGH2K"] for name in ("'=1+1", "'007", "'MAY5", "'TRUE")
    ]
    assert "(4 already imported)" in venue.run(tmp_path, content)[0]


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_no_other_file_is_replaced(is_dry_run, tmp_path):
    ImportVenue(cluster_id=6).run(tmp_path, THREE)
    (tmp_path / "link").symlink_to("nothing")
    for out, cause in {
        "out.csv": "another venue",
        "traders.csv": "the file exists",
        "link": "symbolic link",
        "no/out.csv": "does not exist",
    }.items():
        assert cause in errors(ImportVenue(), tmp_path, THREE, out=out, is_dry_run=is_dry_run)


def test_the_command_works_in_an_in_process_market(tmp_path):
    market, file = Market(), tmp_path / "traders.csv"
    words = "trader", "import", file, "--passwords", tmp_path / "out.csv"
    with pytest.raises(InvalidArgument, match="check the path"):
        market.admin(*words)
    file.write_text("name,cash\nNORA,5\n")
    market.admin(*words)
    market.admin(*words)
    assert market.administrator.account("NORA").cash == 5_0000


def test_shares_of_a_delisted_instrument_are_rejected_before_the_first_command(tmp_path):
    venue = ImportVenue()
    venue.admin.set_phase("ELM", "HALTED")
    venue.admin.delist("ELM", price="1", key=1)
    assert "was delisted" in errors(venue, tmp_path, "name,shares\nA,ALDER=1\nB,ELM=1")
    assert "A" not in [user.name for user in venue.engine.directory().users]

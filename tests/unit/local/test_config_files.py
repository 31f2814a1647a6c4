"""Configuration files as people save them, and the refusals of those that cannot be used."""

import os
import subprocess
import sys
import tomllib
from decimal import Decimal
from pathlib import Path

import msgspec
import pytest

from oms.config import NodeSettings, SettingsError, VenueConfig, load, venue_config
from oms.datadir.folder import VenueFile, open_folder, to_toml
from oms.local.new_venue import format_folder

ROOT = Path(__file__).parents[3]
TEXT = (ROOT / "config" / "venue.example.toml").read_text("utf-8")
ACCENTED = TEXT.replace("# A venue's", "# Où: Größe, 株式\n# A venue's").replace("NORTH", "NORTH")


def refusal(path: Path, data: bytes) -> list[str]:
    """The four lines with which a file of these bytes is refused."""
    path.write_bytes(data)
    with pytest.raises(SettingsError) as refused:
        load(path, VenueConfig)
    lines = str(refused.value).splitlines()
    assert [line.partition(":")[0] for line in lines] == ["error", "detail", "hint", "see"]
    assert str(path) in lines[0]
    assert lines[2] == "hint:   correct the file and run the command again"
    assert lines[3] == f"see:    {ROOT}/docs/configuration.md"
    return lines


@pytest.mark.parametrize(
    "data",
    [
        b"\xef\xbb\xbf" + ACCENTED.encode(),
        ACCENTED.replace("\n", "\r\n").encode(),
        b"\xef\xbb\xbf" + ACCENTED.replace("\n", "\r\n").encode(),
    ],
    ids=["byte-order mark", "Windows line ends", "both"],
)
def test_file_saved_on_windows_is_read(tmp_path: Path, data: bytes) -> None:
    """Notepad writes an invisible byte order mark."""
    path = tmp_path / "venue.toml"
    path.write_bytes(data)
    assert load(path, VenueConfig) == load(ROOT / "config" / "venue.example.toml", VenueConfig)


def test_locale_does_not_decide_what_a_file_says(tmp_path: Path) -> None:
    """TOML is UTF-8 wherever it is read."""
    path = tmp_path / "venue.toml"
    path.write_text(TEXT.replace('"VENUE"', '"VENUE"  # Größe'), "utf-8")
    code = (
        "import pathlib, sys, oms.config as c\n"
        "print(len(c.load(pathlib.Path(sys.argv[1]), c.VenueConfig).accounts))"
    )
    done = subprocess.run(
        [sys.executable, "-X", "utf8=0", "-c", code, str(path)],
        env={**os.environ, "LC_ALL": "C", "PYTHONCOERCECLOCALE": "0", "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stdout == "3\n"


def test_file_in_another_encoding_is_refused_by_place(tmp_path: Path) -> None:
    """An accent in a comment, saved by an old editor, is enough."""
    path = tmp_path / "venue.toml"
    for encoding in ("cp1252", "latin-1"):
        why = refusal(path, b"# one\n# Gr\xf6\xdfe\n" + TEXT.encode())[1]
        assert "line 2, byte 5: 0xf6 is not UTF-8" in why, encoding
        assert why.endswith("save it as UTF-8")
    assert "is in UTF-16" in refusal(path, TEXT.encode("utf-16"))[1]


@pytest.mark.parametrize(
    ("before", "after", "why"),
    [
        (
            'reference_price = "57.25"',
            "reference_price = 57.25",
            'ALDER, reference_price: Expected `str`, got `float`: write it in quotes, "57.25"',
        ),
        (
            'cash = "1000000.00"          #',
            "cash = 1000000 #",
            'account NRTH, cash: Expected `str`, got `int`: write it in quotes, "1000000"',
        ),
        (
            'tick_table = "WIDE"',
            'tick_tabel = "WIDE"',
            "instrument BIRCH: unknown key `tick_tabel`; did you mean `tick_table`?",
        ),
        ("orders_max = 131072", "order_max = 9", "`order_max`; did you mean `orders_max`?"),
        ('symbol = "BIRCH"\n', "", "instrument 2: missing required key `symbol`"),
        ("orders_max = 131072", "orders_max = 0", "capacity, orders_max: Expected `int` >= 1"),
        ('firm = "STH"', 'firm = "SOUTHERN"', "account SOUTHERN, firm: the limit is 4 characters"),
    ],
)
def test_mistake_is_named_as_the_file_names_things(
    tmp_path: Path, before: str, after: str, why: str
) -> None:
    """By symbol or firm; a table without a name has its number, from 1 on."""
    assert TEXT.count(before) == 1
    assert why in refusal(tmp_path / "venue.toml", TEXT.replace(before, after).encode())[1]


def test_a_durability_that_does_not_exist_is_rejected(tmp_path):
    path = tmp_path / "node.toml"
    settings = NodeSettings("n1", "0" * 16, [], "data", "keys", "genesis")
    path.write_text(to_toml(settings).replace('"disk"', '"memory"'))
    with pytest.raises(SettingsError, match="durability"):
        load(path, NodeSettings)


def test_missing_quote_is_shown(tmp_path: Path) -> None:
    """The refusal shows the line itself, not only its number."""
    number = TEXT[: TEXT.index('"57.25"')].count("\n") + 1
    why = refusal(tmp_path / "venue.toml", TEXT.replace('"57.25"', '"57.25').encode())[1]
    assert f"line {number}" in why
    assert 'reference_price = "57.25 ' in why


def test_path_and_dict_give_the_same_and_say_the_same(tmp_path: Path) -> None:
    """A fixture may have its instruments in Python or in a file beside it."""
    path = tmp_path / "venue.toml"
    path.write_text(
        'participants = ["NORTH"]\naccounts = []\nusers = []\n'
        '[[instruments]]\nsymbol = "OAK"\nreference_price = "1.5"\n',
        "utf-8",
    )
    given = {
        "participants": ["NORTH"],
        "accounts": [],
        "users": [],
        "instruments": [{"symbol": "OAK", "reference_price": Decimal("1.5")}],
    }
    made = venue_config(given)
    assert made == venue_config(path) == venue_config(str(path)) == venue_config(made)
    given["instruments"][0]["reference_price"] = 1.5
    with pytest.raises(SettingsError, match=r'OAK, reference_price: .* quotes, "1\.5"'):
        venue_config(given)


def test_folder_with_an_accent_opens_in_any_case(tmp_path: Path) -> None:
    """Its settings hold absolute paths; an editor may have put a mark before them."""
    config = venue_config({"participants": [], "accounts": [], "users": [], "instruments": []})
    made = format_folder(tmp_path / "Börse", config, node_count=1, gateway_count=1)
    for path in (made.path / "venue.toml", made.node_settings("n1"), made.gateway_settings("g1")):
        path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes())
    assert open_folder(made.path).venue == made.venue
    (made.path / "venue.toml").write_text(to_toml(made.venue), "utf-16")
    with pytest.raises(SettingsError, match="is in UTF-16") as refused:
        open_folder(made.path)
    assert "Startup errors" in str(refused.value)
    assert isinstance(made.venue, VenueFile)


def test_written_settings_keep_their_tables_and_any_text() -> None:
    class Node(msgspec.Struct):
        node_id: str
        core: int | None = None

    class Settings(msgspec.Struct):
        nodes: list[Node]
        name: str
        retired: list[str]
        gateways: list[Node] = []

    settings = Settings([Node("n1"), Node("n2", 3)], 'C:\\Größe "株式"\n\x7f', [])
    text = to_toml(settings)
    assert text.count("[[nodes]]\n") == 2
    assert msgspec.convert(tomllib.loads(text), Settings) == settings
    extended = tomllib.loads(f'{text}[[gateways]]\nnode_id = "g1"\n')
    assert extended["gateways"] == [{"node_id": "g1"}]

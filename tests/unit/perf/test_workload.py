"""The workload generator writes fixed bytes for fixed arguments, so figures remain comparable."""

import hashlib

import pytest

from perf import workload
from perf.workloads.conversions import MEB_HEADER, MEB_MAGIC, MEB_RECORD

LOBSTER_MESSAGES = """\
34200.1,1,20,100,1000000,1
34200.2,1,21,50,1000100,-1
34200.3,2,20,30,1000000,1
34200.4,4,7,10,1000000,1
34200.5,5,0,10,1000050,1
34200.6,4,21,50,1000100,-1
34200.7,3,7,5,1000000,1
34200.8,3,20,70,1000000,1
"""
MEB_RECORDS = [  # type, side, IOC, quantity, order ID, price
    (0, 0, 0, 10, 1, 100),
    (0, 1, 0, 10, 2, 102),
    (2, 1, 0, 15, 2, 100),
    (1, 0, 0, 0, 1, 0),
    (2, 0, 0, 5, 1, 99),
    (0, 0, 1, 2, 3, 100),
    (1, 1, 0, 0, 2, 0),
]


@pytest.fixture(autouse=True)
def in_temporary_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()[:16]


@pytest.mark.parametrize(
    ("arguments", "orders", "feed"),
    [
        ("exch", "917f729f730b2cb2", "dafaa71dddcc7c6a"),
        ("equity --symbols 20", "92a99b9b762fb6a1", "87d9f7f0bc7e340b"),
        ("sweep", "80ac75322aa96d2a", "cc7a99a1ad629977"),
        ("sparse", "ca9c986bcdaa84b9", "d9cab0aee0124383"),
    ],
)
def test_a_synthetic_flow_has_a_fixed_digest(arguments, orders, feed, tmp_path):
    workload.main([*arguments.split(), "out", "--ops", "3000", "--feed", "feed"])
    assert (digest(tmp_path / "out"), digest(tmp_path / "feed")) == (orders, feed)


def test_a_converted_lobster_file_has_a_fixed_digest(tmp_path):
    (tmp_path / "messages.csv").write_text(LOBSTER_MESSAGES, "utf-8")
    workload.main(["lobster", "messages.csv", "out", "feed"])
    assert digest(tmp_path / "out") == "3df9ce21fb24eee0"
    assert digest(tmp_path / "feed") == "eea80b1823a01598"


def test_a_converted_and_a_scrambled_file_have_fixed_digests(tmp_path):
    records = b"".join(MEB_RECORD.pack(*record) for record in MEB_RECORDS)
    (tmp_path / "meb").write_bytes(MEB_HEADER.pack(MEB_MAGIC, 1, len(MEB_RECORDS)) + records)
    workload.main(["meb", "meb", "out"])
    workload.main(["scramble", "out", "scrambled"])
    assert digest(tmp_path / "out") == "366b25872e3cbf9f"
    assert digest(tmp_path / "scrambled") == "45e57da899ffcda6"

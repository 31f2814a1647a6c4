"""The script player reports what it must report, and accepts only the documented differences."""

import pytest

from tests.fix_acceptance.comparison import Mismatch, Rules, compare
from tests.fix_acceptance.messages import SOH, complete, rename_comp_ids
from tests.fix_acceptance.player import play

EXPECTED = "35=8|34=2|52=20260101-00:00:00|11=7|37=<$order>|44=10.5|"


def message(fields):
    return complete(f"8=FIX.4.4|{fields}".encode().replace(b"|", SOH))


def test_field_order_number_format_and_time_may_differ():
    variables = {}
    received = message("35=8|52=20270202-01:02:03.456|34=2|44=10.50|37=A|11=7|")
    compare(message(EXPECTED), received, Rules(), variables)
    assert variables == {b"order": b"A"}


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("35=8|34=2", "35=9|34=3", "field 35: '8' expected, '9' received"),
        ("44=10.5", "44=10.6", "field 44: '10.5' expected, '10.6' received"),
        ("11=7", "11=07", "field 11: '7' expected, '07' received"),
        ("<$order>", "B", "field 37: '<$order>' expected, 'B' received"),
        ("11=7|", "", "field 11=7 missing"),
        ("11=7|", "11=7|11=7|", "field 11: 1 times expected, 2 times received"),
        ("11=7|", "11=7|58=x|", "field 58=x not expected"),
        ("11=7|", "11=7|43=Y|", "header field 43 after a body field"),
        ("35=8|34=2", "34=2|35=8", "message does not begin with 8, 9, 35"),
        ("35=8", "9=5|35=8", "BodyLength is 5, but should be 56"),
        ("44=10.5|", "44=10.5|10=999|", "CheckSum is 999, but should be "),
    ],
)
def test_a_difference_is_reported(old, new, reason):
    received = message(EXPECTED.replace(old, new))
    with pytest.raises(Mismatch) as caught:
        compare(message(EXPECTED), received, Rules(), {b"order": b"A"})
    assert caught.value.reason.startswith(reason)


def test_renaming_a_comp_id_preserves_a_wrong_body_length():
    renamed = rename_comp_ids(b"8=FIX.4.4\x019=3\x0149=TW\x0158=TW\x01", {b"TW": b"S044"})
    assert renamed == b"8=FIX.4.4\x019=5\x0149=S044\x0158=TW\x01"


@pytest.mark.parametrize(
    ("step", "status", "reason"),
    [
        ("iWAIT", "error", "ScriptError: script.def:2: not a valid step: iWAIT"),
        ("eDISCONNECT", "fail", "connection was not opened or was dropped"),
    ],
)
def test_a_script_that_cannot_be_run_does_not_pass(step, status, reason, tmp_path):
    path = tmp_path / "script.def"
    path.write_text(f"# The script never connects.\n{step}\n", "utf-8")
    result = play(path, "FIX44", port=0, rules=Rules())
    assert (result.status, result.reason) == (status, reason)

"""Every documented field of a market data format is honored, rejected or known to be harmless."""

import importlib
from pathlib import Path

import pytest

FORMATS = [
    one
    for path in sorted(Path(__file__).with_name("vendors").glob("*.py"))
    for one in importlib.import_module(f"tests.unit.replay.formats.vendors.{path.stem}").FORMATS
]
ROWS = [pytest.param(row, id=f"{one.name}: {row.field}") for one in FORMATS for row in one.rows]


@pytest.mark.parametrize("form", FORMATS, ids=lambda one: one.name)
def test_the_rows_cover_exactly_the_documented_fields(form):
    assert {row.field for row in form.rows} == set(form.documented)
    assert form.source
    assert all(row.reason for row in form.rows)


@pytest.mark.parametrize("row", ROWS)
def test_a_field_is_treated_as_its_row_states(row, tmp_path):
    plain, changed = tmp_path / "plain", tmp_path / "changed"
    plain.mkdir()
    changed.mkdir()
    row.check(row.probe(plain, False), lambda: row.probe(changed, True))
    assert files_in(plain) != files_in(changed), "the probe has not changed its file"


def files_in(folder):
    files = (path for path in folder.rglob("*") if path.is_file())
    return {path.relative_to(folder): path.read_bytes() for path in files}

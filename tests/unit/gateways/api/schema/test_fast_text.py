"""The gateway's own readers and writers for short texts agree with the general ones."""

from collections import Counter
from urllib.parse import parse_qsl
from uuid import UUID

import pytest
from hypothesis import given, seed
from hypothesis import strategies as st

from oms.gateways.api.schema.field_errors import read_query
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import read_time, write_time
from oms.gateways.dialects.alpaca.words import uuid_of
from tests.support.seeds import seed_of_this_run


@seed(seed_of_this_run())
@given(st.text("ab=&;?# \xff", max_size=12) | st.text("a=&%2+6", max_size=12))
def test_a_query_is_read_as_the_library_reads_it(query):
    pairs = parse_qsl(query, keep_blank_values=True)
    if max(Counter(name for name, _ in pairs).values(), default=0) > 1:
        with pytest.raises(Refusal, match="twice"):
            read_query(query.encode("latin-1"))
    else:
        assert read_query(query.encode("latin-1")) == dict(pairs)


@seed(seed_of_this_run())
@given(st.integers(0, 1 << 62), st.integers(0, 9))
def test_a_time_is_read_with_any_number_of_decimals(time_ns, digits):
    second, _, fraction = write_time(time_ns).partition(".")
    text = f"{second}.{fraction[:digits]}Z" if digits else f"{second}Z"
    assert read_time(text) == time_ns - time_ns % 10 ** (9 - digits)


@pytest.mark.parametrize(
    "text", ["2026-02-30T09:30:00.5Z", "2026-03-02T24:00:00Z", "2026-03-02T09:30:00Z\n"]
)
def test_an_invalid_time_is_not_read(text):
    assert read_time(text) is None


@seed(seed_of_this_run())
@given(st.integers(0, (1 << 64) - 1), st.integers(0, (1 << 64) - 1))
def test_an_id_has_the_form_of_a_uuid(kind, number):
    assert uuid_of(kind, number) == str(UUID(int=kind << 64 | number))

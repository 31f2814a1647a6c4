"""The benchmark of a growing venue omits no query or operation, and applies its bounds."""

import msgspec
import pytest

from oms.admin.operations import OPERATIONS, QUERIES
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.http.pages import openapi_json
from oms.grpc import quorate_pb2
from perf.bench_request_cost import OPERATION_REPEATS, all_cases, judge
from perf.request_cost.case import Case
from perf.request_cost.operations import NUMBERS_MAX

# Each key is an interface with the name of a route, method, query or operation.
MEASURED = {
    (words[0], word.partition("?")[0])
    for words in (case.name.split() for case, _, _ in all_cases())
    for word in words[1:]
}


def missing(interface, names):
    names = list(names)
    assert names
    return [name for name in names if (interface, name) not in MEASURED]


def test_every_operation_and_query_of_the_owner_is_measured():
    assert missing("Python", OPERATIONS | QUERIES) == []
    assert missing("shell", QUERIES) == []


def test_every_query_and_operation_in_the_openapi_document_is_measured():
    paths = msgspec.json.decode(openapi_json())["paths"]
    queries = [path for path in paths if "get" in paths[path] and not path.startswith("/v1/test/")]
    posts = [path for path in paths if "post" in paths[path] and path.startswith("/v1/admin/")]
    assert missing("REST", queries) == []
    assert missing("REST", [path.removeprefix("/v1/admin/") for path in posts]) == []


def test_every_grpc_query_is_measured():
    (service,) = quorate_pb2.DESCRIPTOR.services_by_name.values()
    names = [one.name for one in service.methods if one.name.startswith(("Get", "List"))]
    assert missing("gRPC", names) == []


@pytest.mark.parametrize(("title", "dialect"), [("Alpaca", ALPACA), ("Binance", BINANCE)])
def test_every_query_of_a_dialect_is_measured(title, dialect):
    operations = {**dialect.public, **dialect.private}
    answered = [name for name, one in operations.items() if not one.is_streamed]
    assert missing(title, [name[4:] for name in answered if name.startswith("GET ")]) == []


def test_each_interface_has_enough_numbers_of_its_own():
    assert 2 * OPERATION_REPEATS <= NUMBERS_MAX


@pytest.mark.parametrize(
    ("concerns_all", "costs", "result"),
    [
        (False, [1, 2], "met"),
        (False, [1, 2.1], "MISSED"),
        (False, [-1, 1], "MISSED"),
        (False, None, "FAILED"),
        (True, [1, 10], "met"),
        (True, [1, 12], "MISSED"),
    ],
)
def test_the_bound_depends_on_whom_a_request_concerns(concerns_all, costs, result):
    assert judge(Case("", None, concerns_all), [costs])["result"] == result

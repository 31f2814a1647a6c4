"""gRPC is an extra: without its libraries these tests are left out, as pytest's header shows."""

from importlib.util import find_spec

_IS_INSTALLED = find_spec("grpc") is not None
collect_ignore_glob = [] if _IS_INSTALLED else ["test_*.py"]


def pytest_report_header() -> str:
    return "" if _IS_INSTALLED else "tests/unit/gateways/grpc: left out, see scripts/setup --test"

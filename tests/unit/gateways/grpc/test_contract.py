"""quorate.proto has the fields of the HTTP API, and the stubs are made of it."""

import re
import subprocess
import sys
from pathlib import Path
from typing import get_args

import msgspec
import pytest
from google.protobuf.descriptor import Descriptor, FieldDescriptor

from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema import contract, stream_messages
from oms.gateways.grpc.methods import METHODS
from oms.grpc import quorate_pb2 as pb

ROOT = Path(__file__).resolve().parents[4]
STRUCTS = {
    name: kind
    for name, kind in (vars(contract) | vars(stream_messages)).items()
    if isinstance(kind, type) and issubclass(kind, msgspec.Struct)
}
OF_HTTP = {"Fault", "Problem"}  # gRPC has statuses with details


def test_messages_are_what_the_locked_tools_make(tmp_path: Path) -> None:
    """After a change of quorate.proto they are made by this command, with `.` for the path. The
    places of messages in the description are left out: only protobuf without its C parts needs
    them.
    """
    words = ["grpc_tools.protoc", "-I.", f"--python_out={tmp_path}", "oms/grpc/quorate.proto"]
    subprocess.run([sys.executable, "-m", *words], cwd=ROOT, check=True)
    made = (tmp_path / "oms/grpc/quorate_pb2.py").read_text().splitlines(keepends=True)
    kept = [line for line in made if not re.search(r"\._serialized_(start|end)=", line)]
    assert "".join(kept) == (ROOT / "oms/grpc/quorate_pb2.py").read_text()


@pytest.mark.parametrize("name", sorted(STRUCTS.keys() - OF_HTTP))
def test_every_message_has_the_fields_of_the_api(name: str) -> None:
    """What is added there is added here."""
    message: Descriptor = pb.DESCRIPTOR.message_types_by_name[name]
    fields = msgspec.structs.fields(STRUCTS[name])
    in_query = {"deadline"} if name in {"OrderEntry", "LinkEntry", "MassCancel"} else set()
    assert {field.name for field in fields} | in_query == set(message.fields_by_name)
    for field in fields:
        kind: FieldDescriptor = message.fields_by_name[field.name]
        if kind.enum_type is not None:
            values = {value for value in kind.enum_type.values_by_name if "UNSPEC" not in value}
            assert values >= words_of(field.type), field.name


@pytest.mark.parametrize("name", sorted(METHODS))
def test_whatever_http_can_be_asked_can_be_asked_here(name: str) -> None:
    """`min_seq` is among a call's metadata."""
    method = METHODS[name]
    parameters = {field.name for field in msgspec.structs.fields(method.route.parameters)}
    assert parameters - {"min_seq"} <= set(method.takes.DESCRIPTOR.fields_by_name)


def words_of(kind: object) -> set[str]:
    """Of a Literal, perhaps among others."""
    found = {one for one in get_args(kind) if isinstance(one, str)}
    return found.union(*(words_of(one) for one in get_args(kind) if not isinstance(one, str)))


def test_every_operation_is_offered() -> None:
    """Those of one order by its name go by the same method as by its number."""
    service = pb.DESCRIPTOR.services_by_name["Quorate"]
    streams = {method.name for method in service.methods if method.server_streaming}
    assert set(METHODS) == {method.name for method in service.methods} - streams
    offered = {method.route.path + method.route.method for method in METHODS.values()}
    by_name = [route for route in ROUTES if "by-client-order-id" in route.path]
    assert offered == {route.path + route.method for route in ROUTES if route not in by_name}

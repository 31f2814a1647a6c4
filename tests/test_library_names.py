"""Libraries pass over an option that they do not know without a word: each name is looked up."""

import ast
import functools
import logging
import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from oms.gateways.http.protocol import BoundedHttp

ROOT = Path(__file__).parent.parent


def texts() -> Iterator[str]:
    """Every piece of text in the product's source."""
    for folder in ("oms", "gateways"):
        for path in (ROOT / folder).rglob("*.py"):
            for node in ast.walk(ast.parse(path.read_bytes())):
                if isinstance(node, ast.Constant) and isinstance(node.value, str):
                    yield node.value


@functools.cache
def distinct_texts() -> frozenset[str]:
    return frozenset(texts())


def found(pattern: str) -> set[str]:
    """What in those has that form."""
    names = {name for text in distinct_texts() for name in re.findall(pattern, text)}
    assert names
    return names


def test_grpc_knows_each_option() -> None:
    library = pytest.importorskip("grpc._cython.cygrpc")
    known = Path(library.__file__).read_bytes()
    unknown = {
        name
        for name in found(r"^(?:grpc\.[a-z0-9_.]+_[a-z0-9_.]+|GRPC_[A-Z_]+)$")
        if name.encode() + b"\0" not in known
    }
    assert not unknown


def test_sqlite_knows_each_pragma() -> None:
    with closing(sqlite3.connect(":memory:")) as db:
        known = {name for (name,) in db.execute("PRAGMA pragma_list")}
    assert found(r"PRAGMA (?:\w+\.)?(\w+)") <= known


def test_uvicorn_has_each_method_that_we_replace() -> None:
    """Else nobody would call ours."""
    ours = {name for name, of in vars(BoundedHttp).items() if callable(of) and name[0] != "_"}
    assert "data_received" in ours
    assert ours <= set(dir(HttpToolsProtocol))


def test_libraries_log_under_the_names_that_we_read() -> None:
    pytest.importorskip("grpc.aio")
    logs = logging.root.manager.loggerDict
    assert isinstance(logs["uvicorn.error"], logging.Logger)
    assert any(name.startswith("grpc.") for name in logs)

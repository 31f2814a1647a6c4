"""Generates `POST /v1/admin/OPERATION` for each operation of `oms.admin.operations`.

The request's and the response's schemas, the descriptions and the required role all follow from the
operation's definition. The OpenAPI document carries them on to the console's forms.
"""

import functools
import hashlib
import operator
import os
import re
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms.admin import fields
from oms.admin.interfaces import Interface
from oms.admin.operation import Operation, Result
from oms.admin.operations import OPERATIONS
from oms.errors import QuorateError
from oms.gateways.api.calls import Answer, Call, Route, WithDeadline
from oms.gateways.api.roles import require_administration, require_role
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.http.admin import refusals
from oms.gateways.http.admin.performing import Performed, Performer
from oms.gateways.http.admin.scope import ROLES_FOR

PREFIX: Final = "/v1/admin/"
OFFERED: Final = {
    name: kind
    for name, kind in OPERATIONS.items()
    if kind.about.is_remote and kind.about.role in ROLES_FOR
}
_KEY_HEADER: Final = "Idempotency-Key"
_KEY_PATTERN: Final = r"^[!-~]{1,255}$(?!\n)"
_KEY_FORM: Final = "must have 1 to 255 printable ASCII characters without spaces"
_POSTING_KEY: Final = "key"  # Where this field is optional, the idempotency key takes its place.
_KEY_PARAMETER: Final = {
    "name": _KEY_HEADER,
    "in": "header",
    "required": False,
    "description": "A unique text, such as a UUID. A repeat of the request with the same key has no"
    " further effect, and returns the first outcome.",
    "schema": {"type": "string", "pattern": _KEY_PATTERN, "maxLength": 255},
}
_OF_EVERY_RESULT: Final = {
    "is_repeat": (bool, "Whether an earlier request with the same key applied the operation."),
    "idempotency_key": (str, "The request's idempotency key, which is generated if none was sent."),
    "applied": (int, "The number of commands that were applied."),
}


class KeyInQuery(WithDeadline, frozen=True, kw_only=True):
    """The parameters of an operation."""

    idempotency_key: (
        Annotated[
            str,
            Meta(
                description="Replaces the header `Idempotency-Key` in a signed request, because a"
                " signature does not cover headers."
            ),
        ]
        | None
    ) = None


def operation_routes(performer: Performer | None) -> list[Route]:
    """Without a performer, the routes can only be described."""
    return [_route(kind, performer) for kind in OFFERED.values()]


def why_not_offered(path: str) -> str:
    """Explain the absence of an operation's route. The text is empty for any other path."""
    kind = OPERATIONS.get(path.removeprefix(PREFIX)) if path.startswith(PREFIX) else None
    if kind is None:
        return ""
    return f"only the venue's owner can do this, with `oms admin {kind.about.words}`"


def _route(kind: type[Operation[Result]], performer: Performer | None) -> Route:
    about, roles = kind.about, ROLES_FOR[kind.about.role]
    takes, answers = _request_type(kind), _response_type(fields.result_type(kind))

    async def handle(call: Call) -> Answer:
        require_administration(call)
        require_role(call.asker, *roles)
        key = _idempotency_key(call)
        try:
            operation = fields.parse(kind, msgspec.structs.asdict(call.expect(takes)))
        except QuorateError as error:
            raise refusals.of_error(kind, error) from None
        assert performer is not None
        performed = await performer.perform(call, operation, key)
        response = _response(kind, answers, performed, key)
        return Answer(response, is_repeat=performed.answer.is_repeat)

    handle.__doc__ = Interface.REST.text(kind, fields.description(kind))
    extension = {"group": about.group, "roles": list(roles), "is_destructive": about.is_destructive}
    if about.withdraws_by:
        extension["withdraws_by"] = about.withdraws_by
    return Route(
        "POST", PREFIX + about.name, handle, answers, takes=takes, parameters=KeyInQuery,
        problems=refusals.PROBLEMS, roles=roles, headers=(_KEY_PARAMETER,),
        extensions={"x-operation": extension},
    )  # fmt: skip


def _idempotency_key(call: Call) -> str:
    header = call.headers.get(_KEY_HEADER.lower().encode())
    in_header = None if header is None else header.decode("latin-1")
    in_query = call.expect(KeyInQuery).idempotency_key
    if in_header is not None and not re.match(_KEY_PATTERN, in_header):
        raise Refusal("MALFORMED", f"the header {_KEY_HEADER} {_KEY_FORM}")
    if in_query is not None and not re.match(_KEY_PATTERN, in_query):
        raise wrong_field("idempotency_key", _KEY_FORM)
    if in_header is not None and in_query is not None and in_header != in_query:
        raise wrong_field("idempotency_key", f"must not differ from the header {_KEY_HEADER}")
    if not call.signed:
        return in_header or in_query or os.urandom(16).hex()
    # Whoever has a copy of a signed request must not be able to apply it again under another key.
    if in_header is not None and in_query is None:
        text = f"is required in the query, because a signature does not cover {_KEY_HEADER}"
        raise wrong_field("idempotency_key", text)
    return in_query or hashlib.sha256(call.signed).hexdigest()[:32]


@functools.cache
def _request_type(kind: type[Operation[Result]]) -> type[msgspec.Struct]:
    """Return the operation's fields with descriptions that name no command-line options."""
    declared: list[tuple[str, object, object]] = []
    for field in fields.fields_of(kind):
        if field.name == _POSTING_KEY and field.kind is int and not field.is_required:
            continue
        text = Interface.REST.text(kind, field.meta.description or "")
        kinds = [*_json_types(field), *([None] if field.is_optional else [])]
        union = functools.reduce(operator.or_, kinds)
        hint = Annotated[union, Meta(description=text)]  # type: ignore[valid-type]
        default = msgspec.NODEFAULT if field.is_required else field.default
        declared.append((field.name, hint, default))
    return _struct(
        f"{kind.__name__}Request", f"The request of `{PREFIX}{kind.about.name}`.", declared
    )


def _json_types(field: fields.Field) -> list[object]:
    """Return a field's types. `fields.parse` checks what only their schemas state."""
    old = field.meta
    if field.kind == dict[str, str]:  # An error of msgspec would not name the item.
        items = {"anyOf": [{"type": "string"}, {"type": "integer"}]}
        return [dict[str, Annotated[object, Meta(extra_json_schema=items)]]]
    meta = Meta(ge=old.ge, le=old.le, extra_json_schema=old.extra_json_schema)
    declared = Annotated[field.kind, meta]  # type: ignore[name-defined]
    if field.kind is int:
        return [declared, Annotated[str, Meta(extra_json_schema={"pattern": fields.DIGITS})]]
    return [declared, int] if field.is_decimal else [declared]


@functools.cache
def _response_type(result: type[Result]) -> type[msgspec.Struct]:
    """Return the result's fields and those of every response. A repeat may lack required ones."""
    declared: list[tuple[str, object, object]] = []
    for field in msgspec.structs.fields(result):
        if field.name not in _OF_EVERY_RESULT:
            hint, default = (
                (field.type | None, None) if field.required else (field.type, field.default)
            )
            declared.append((field.name, hint, default))
    for name, (kind, text) in _OF_EVERY_RESULT.items():
        declared.append((name, Annotated[kind, Meta(description=text)], msgspec.NODEFAULT))
    name = "OperationResult" if result is Result else result.__name__
    return _struct(name, (result.__doc__ or "").partition("\n")[0], declared)


def _struct(
    name: str, description: str, declared: list[tuple[str, object, object]]
) -> type[msgspec.Struct]:
    return msgspec.defstruct(
        name, declared, namespace={"__doc__": description}, module=__name__, frozen=True,
        kw_only=True, forbid_unknown_fields=True,
    )  # fmt: skip


def _response(
    kind: type[Operation[Result]], answers: type[msgspec.Struct], performed: Performed, key: str
) -> msgspec.Struct:
    result, answer = performed
    if result is None:
        result = Result(message="the operation was applied earlier", event_seq=answer.event_seq)
    is_repeat = answer.is_repeat or answer.is_key_repeated
    common = {"is_repeat": is_repeat, "idempotency_key": key, "applied": answer.applied}
    return answers(**msgspec.structs.asdict(Interface.REST.result(kind, result)) | common)

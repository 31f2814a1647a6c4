"""Replaces a bot's own key and signature, of any kind, with those that the venue accepts.

`translation.py` calls this module, which has no IO. Only credentials that are present are replaced.
A request without a key or a signature is therefore still rejected, and so is an old timestamp.
"""

import hmac
import re
from collections.abc import Mapping
from typing import Final, NamedTuple

import msgspec

_SIGNATURE: Final = re.compile(rb"(?<![^&])signature=[^&]+")
_ALPACA_KEY: Final = b"apca-api-key-id"
_ALPACA_SECRET: Final = b"apca-api-secret-key"
_BINANCE_KEY: Final = b"x-mbx-apikey"
_decode_object = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode
_decode_value = msgspec.json.Decoder(float_hook=str).decode  # A decimal is signed as it is written.
Headers = Mapping[bytes, bytes]  # The names are in lower case.


class Key(NamedTuple):
    """The API key that the venue has issued for the bot."""

    key_id: str
    secret: str

    def sign(self, text: bytes) -> str:
        return hmac.new(self.secret.encode(), text, "sha256").hexdigest()


def binance_headers(headers: Headers, key: Key) -> Headers:
    return {**headers, _BINANCE_KEY: key.key_id.encode()} if headers.get(_BINANCE_KEY) else headers


def binance_parameters(key: Key, *, query: bytes, body: bytes) -> tuple[bytes, bytes]:
    """Return the query and the body with a new signature in the place of the old one."""
    signed = b"".join(
        b"&".join(field for field in part.split(b"&") if not field.startswith(b"signature="))
        for part in (query, body)
    )
    signature = f"signature={key.sign(signed)}".encode()
    return _SIGNATURE.sub(signature, query), _SIGNATURE.sub(signature, body)


def binance_message(payload: bytes, key: Key) -> bytes:
    """Translate a request of the WebSocket API. Any other message is returned unchanged."""
    try:
        request = _decode_object(payload)
        params = _decode_object(request["params"])
        values = {name: _decode_value(raw) for name, raw in params.items()}
    except ValueError, KeyError, RecursionError:
        return payload
    if not values.get("apiKey"):
        return payload
    values["apiKey"] = key.key_id
    replaced = {"apiKey": key.key_id}
    if values.pop("signature", None):
        signed = "&".join(f"{name}={_as_text(values[name])}" for name in sorted(values))
        replaced["signature"] = key.sign(signed.encode())
    return msgspec.json.encode({**request, "params": {**params, **replaced}})


def alpaca_headers(headers: Headers, key: Key) -> Headers:
    """An OAuth token or HTTP basic authentication also counts as a key."""
    has_key = headers.get(_ALPACA_KEY) and headers.get(_ALPACA_SECRET)
    if not has_key and not headers.get(b"authorization"):
        return headers
    kept = {name: value for name, value in headers.items() if name != b"authorization"}
    return kept | {_ALPACA_KEY: key.key_id.encode(), _ALPACA_SECRET: key.secret.encode()}


def alpaca_message(payload: bytes, key: Key) -> bytes:
    """Translate the logon to a stream. Any other message is returned unchanged."""
    is_json = payload.lstrip().startswith(b"{")
    try:
        message = msgspec.json.decode(payload) if is_json else msgspec.msgpack.decode(payload)
    except ValueError, TypeError, RecursionError:
        return payload
    match message:
        case {"key": own_id, "secret": own_secret} if own_id and own_secret:
            message |= {"key": key.key_id, "secret": key.secret}
        case {"data": dict(own)} if own.get("oauth_token") or (
            own.get("key_id") and own.get("secret_key")
        ):
            message["data"] = {"key_id": key.key_id, "secret_key": key.secret}
        case _:
            return payload
    return msgspec.json.encode(message) if is_json else msgspec.msgpack.encode(message)


def _as_text(value: object) -> str:
    return value if isinstance(value, str) else msgspec.json.encode(value).decode()

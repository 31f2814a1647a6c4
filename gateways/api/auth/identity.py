"""Checks the signatures of API users, and makes tokens that any gateway can check.

Called by each gateway of the API. Pure; `now_ms` is the log's time, the same at all gateways. A
token has its user, its expiry, and a mark of the password or key behind it: when that changes, it
is void. Promises: with a copied signed request one can at most repeat it, within SKEW_MS.
"""

import hmac
import struct
from base64 import b64decode, urlsafe_b64decode, urlsafe_b64encode
from binascii import Error as Base64Error
from collections.abc import Callable, Sequence
from hashlib import blake2b
from typing import Final

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from oms.gateways.api.auth.token_seals import SEPARATOR, is_sealed, sealed
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.revocation import DISABLED, valid_verifiers
from oms.messages.enums import CredentialKind
from oms.messages.views import UserView

TOKEN_MS: Final = 900_000
RENEWED_MS: Final = 43_200_000  # after a login with password or key, tokens are renewed for so long
SKEW_MS: Final = 30_000  # between the client's clock and the venue's, either way
CHECKED_MAX: Final = 4_096  # remembered good tokens; beyond, all are checked once more
_BODY: Final = struct.Struct("<IQ8s")  # user_id, expiry in ms, fingerprint
_SINCE: Final = struct.Struct("<Q")  # follows in a renewed token: the time of the login in ms
_MAC_BYTES: Final = 16


def signed_text(venue_id: str, timestamp: str, method: str, target: str, body: bytes) -> bytes:
    """The text that a client signs: four lines and the body. `target`: the path with its query."""
    return f"{venue_id}\n{timestamp}\n{method}\n{target}\n".encode() + body


def fingerprint(user: UserView, verifier: bytes) -> bytes:
    """Identify a credential until its user is next disabled. A salt of zeros equals no salt."""
    return blake2b(verifier, digest_size=8, salt=user.login_epoch.to_bytes(8)).digest()


def fingerprint_in(token: str) -> bytes:
    """The fingerprint of the password or key behind a token that has been accepted."""
    mark: bytes = _BODY.unpack_from(_split_token(token)[0])[2]
    return mark


def claimed_user(token: str, names: Names) -> str:
    """The name of the user in a token that has not been verified, or an empty string."""
    body = _split_token(token)[0]
    asker = names.asker_by_id(_BODY.unpack_from(body)[0]) if len(body) >= _BODY.size else None
    return "" if asker is None else asker.user.name


def is_valid(user_id: int, mark: bytes, names: Names) -> bool:
    """Whether the user has a valid password or key with this fingerprint."""
    asker = names.asker_by_id(user_id)
    return asker is not None and any(
        mark == fingerprint(asker.user, one) for one in valid_verifiers(asker.user)
    )


class Identity:
    """See the module's header. `secret` is shared by the venue's gateways.

    `seal_keys` returns the keys of `token_seals.py`, or none unless this gateway may administer.
    `recent_seal_keys` reads no file. It can be a second late, so it must not grant any access.
    """

    def __init__(self, secret: bytes, seal_keys: Callable[[], Sequence[bytes]] = tuple) -> None:
        self.seal_keys = seal_keys
        self.recent_seal_keys = seal_keys
        self._key = blake2b(secret, person=b"quorate tokens", digest_size=32).digest()
        self._checked: dict[str, tuple[int, int]] = {}  # user_id and expiry, until names change
        self._names: Names | None = None

    def make_token(self, user: UserView, verifier: bytes, expiry_ms: int) -> str:
        token = self._encode(_BODY.pack(user.user_id, expiry_ms, fingerprint(user, verifier)))
        return sealed(token, self.seal_keys())

    def renew(self, token: str, now_ms: int) -> tuple[str, int]:
        """A new token and its expiry, for one that `of_token` has accepted. Raises: Refusal."""
        body = _split_token(token)[0]
        user_id, expiry_ms, mark = _BODY.unpack_from(body)
        since_ms = expiry_ms - TOKEN_MS
        if len(body) > _BODY.size:
            (since_ms,) = _SINCE.unpack_from(body, _BODY.size)
        expiry_ms = min(now_ms + TOKEN_MS, since_ms + RENEWED_MS)
        if expiry_ms <= now_ms:
            raise _unknown("a token cannot be renewed for more than 12 hours; log in again")
        renewed = self._encode(_BODY.pack(user_id, expiry_ms, mark) + _SINCE.pack(since_ms))
        keys = self.seal_keys()
        return sealed(renewed, keys if is_sealed(token, keys) else ()), expiry_ms

    def _encode(self, body: bytes) -> str:
        return urlsafe_b64encode(body + self._sign(body)).decode().rstrip("=")

    def _sign(self, body: bytes) -> bytes:
        return hmac.digest(self._key, body, "sha256")[:_MAC_BYTES]

    def of_token(self, token: str, names: Names, now_ms: int) -> Asker:
        if names is not self._names or len(self._checked) >= CHECKED_MAX:
            self._names = names
            self._checked.clear()
        user_id, expiry_ms = self._checked.get(token) or self._check_token(token, names)
        asker = names.asker_by_id(user_id)
        if asker is None or expiry_ms < now_ms:
            raise _unknown("the token has expired; request a new token with POST /v1/tokens")
        self._checked[token] = user_id, expiry_ms
        return asker

    def is_genuine(self, token: str) -> bool:
        """Whether this venue has issued the token, which may have expired or been revoked."""
        body, mac = _split_token(token)
        is_whole = len(body) in {_BODY.size, _BODY.size + _SINCE.size}
        return is_whole and hmac.compare_digest(mac, self._sign(body))

    def _check_token(self, token: str, names: Names) -> tuple[int, int]:
        if not self.is_genuine(token):
            text = "the token is not valid for this venue; request a token with POST /v1/tokens"
            raise _unknown(text)
        user_id, expiry_ms, mark = _BODY.unpack_from(_split_token(token)[0])
        if not is_valid(user_id, mark, names):
            asker = names.asker_by_id(user_id)
            if asker is not None and asker.user.is_disabled:
                raise _unknown(DISABLED)
            raise _unknown("the password or key used to obtain this token has been revoked")
        return user_id, expiry_ms

    def of_signature(
        self, user: str, timestamp: str, signature: str, text: bytes, names: Names, now_ms: int
    ) -> tuple[Asker, bytes]:
        """The user that has signed, and its public key. Raises: Refusal."""
        if not timestamp.isascii() or not timestamp.isdigit() or len(timestamp) > 16:
            raise _unknown("Quorate-Timestamp must be the Unix time in milliseconds")
        skew_ms = int(timestamp) - now_ms
        if abs(skew_ms) > SKEW_MS:
            where = "ahead of" if skew_ms > 0 else "behind"
            detail = f"the sender's clock is {abs(skew_ms) / 1000:.1f} s {where} the venue's"
            raise Refusal("CLOCK_SKEW", detail, skew_ms=skew_ms)
        try:
            made = b64decode(signature, validate=True)
        except (Base64Error, ValueError):
            raise _unknown("Quorate-Signature is not valid base64") from None
        asker = names.asker(user)
        for view in () if asker is None or asker.user.is_disabled else asker.user.credentials:
            if view.kind == CredentialKind.ED25519 and asker is not None:
                try:
                    Ed25519PublicKey.from_public_bytes(view.verifier).verify(made, text)
                except (InvalidSignature, ValueError):
                    continue
                return asker, view.verifier
        venue_id = f"{names.directory.cluster_id:016x}"
        raise _unknown(
            f"the signature matches no key of user {user!r}; sign these five lines: {venue_id},"
            " Quorate-Timestamp, method, path with query, and the body"
        )


def _split_token(token: str) -> tuple[bytes, bytes]:
    token = token.partition(SEPARATOR)[0]
    try:
        data = urlsafe_b64decode(token + "=" * (-len(token) % 4))
    except (Base64Error, ValueError):
        data = b""
    return data[:-_MAC_BYTES], data[-_MAC_BYTES:]


def _unknown(detail: str) -> Refusal:
    return Refusal("UNKNOWN_CREDENTIALS", detail)

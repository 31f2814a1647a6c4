"""Makes the commands that set or remove a user's passwords and public keys."""

import base64
import binascii
import re
from collections.abc import Sequence
from typing import Final

from zmq.utils import z85

from oms.admin.instruments import UNSIGNED
from oms.messages.admin_commands import SetCredential
from oms.messages.enums import CredentialKind
from oms.messages.passwords import KEY_BYTES
from oms.messages.views import CredentialView

PLACES: Final = 8  # for credentials of one user
PASSWORDS: Final = (CredentialKind.OUCH_PASSWORD, CredentialKind.PASSWORD)

_HEX: Final = re.compile(rf"[0-9a-fA-F]{{{2 * KEY_BYTES}}}")
_OPENSSH: Final = b"\0\0\0\x0bssh-ed25519\0\0\0\x20"  # RFC 8709: the name, then the key's length
_PEM: Final = re.compile(r"-----BEGIN PUBLIC KEY-----([\sA-Za-z0-9+/=]+)-----END PUBLIC KEY-----")
_DER: Final = bytes.fromhex("302a300506032b6570032100")  # RFC 8410: precedes every key


def free_places(has: Sequence[CredentialView]) -> list[int]:
    return [place for place in range(PLACES) if place not in {view.place for view in has}]


def remove(user_id: int, place: int) -> SetCredential:
    return SetCredential(*UNSIGNED, user_id, place, CredentialKind.NONE)


def public_text(view: CredentialView) -> str:
    """A public key as Z85 (ZeroMQ keys) or hex, or an API key's id; empty for a password."""
    if view.kind in {CredentialKind.FEED_KEY, CredentialKind.BACKUP_KEY}:
        return z85.encode(view.verifier).decode()
    if view.kind == CredentialKind.API_KEY:
        return view.verifier.rstrip(b"\0").decode()
    return view.verifier.hex() if view.kind == CredentialKind.ED25519 else ""


def read_public_key(text: str) -> bytes:
    """Read an Ed25519 key in hex, PEM or OpenSSH's form. Raises: ValueError, without its text."""
    text = text.strip()
    if "PRIVATE KEY" in text:
        raise ValueError("this is a private key, but the public key is required")
    if _HEX.fullmatch(text):
        return bytes.fromhex(text)
    pem, words = _PEM.fullmatch(text), text.split()
    if pem is not None:
        encoded, before = "".join(pem[1].split()), _DER
    elif len(words) > 1 and words[0].startswith(("ssh-", "ecdsa-", "sk-")):
        encoded, before = words[1], _OPENSSH
    else:
        msg = (
            f"the text is not in PEM or OpenSSH format, and is not {2 * KEY_BYTES} hexadecimal"
            " digits"
        )
        raise ValueError(msg)
    try:
        raw = base64.b64decode(encoded, validate=True)
    except binascii.Error as error:
        raise ValueError("the key is not valid base64") from error
    if not raw.startswith(before) or len(raw) != len(before) + KEY_BYTES:
        raise ValueError("the key is incomplete or is not an Ed25519 key")
    return raw[len(before) :]

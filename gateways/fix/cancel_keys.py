"""Gives a mass cancel or a list cancel the key by which the engine recognizes its resend.

`translate.py` calls this module, which is pure. Clients may reuse the ClOrdID of a mass cancel, and
a list cancel has none, so the key also covers the orders that are selected. The key's low half
covers TransactTime (60). That half is 0 with PossResend (97), because an application may update
TransactTime each time it resends. The log stores the keys, so a change of their calculation
requires a new rule version.
"""

import hashlib
from collections.abc import Mapping
from typing import Final

from msgspec.structs import replace

from oms.gateways.fix.objections import with_sentence
from oms.messages.commands import Meant, Named
from oms.messages.enums import NameOption
from oms.messages.reasons import RejectReason
from oms.wire.fix import SOH

_IDENTIFYING: Final = (b"35", b"11", b"66", b"530", b"1", b"54", b"55", b"48")
_REPEATED: Final = b"this request has already been carried out"


def with_cancel_key(command: Named, message: Mapping[bytes, bytes]) -> Named:
    """Return the cancel command with the key by which the engine recognizes a resend.

    The command is also marked as a repeat if the message has PossDupFlag (43) or PossResend (97).
    """
    # The key includes the session unless the request has Account (1), because only a request for a
    # whole account selects the same orders in every session.
    session = b"" if b"1" in message else b"%d" % command.session_id
    text = SOH.join([session, *(message.get(tag, b"") for tag in _IDENTIFYING)])
    high = _half_of(text)
    low = 0 if message.get(b"97") == b"Y" else _half_of(text + SOH + message.get(b"60", b""))
    meant = command.meant or Meant()
    options = meant.options | int(NameOption.HAS_CANCEL_KEY)
    meant = replace(meant, options=options, of_session_id=high, of_user_ref_num=low)
    if b"Y" not in {message.get(b"43"), message.get(b"97")}:
        return replace(command, meant=meant)
    echo = with_sentence(command.echo, RejectReason.DUPLICATE_ORDER, _REPEATED)
    return replace(command, meant=meant, options=int(NameOption.ANSWERS_REPEAT), echo=echo)


def _half_of(text: bytes) -> int:
    return int.from_bytes(hashlib.blake2b(text, digest_size=4).digest(), "little")

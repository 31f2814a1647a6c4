"""Adds to `logins.py` what only the HTTP gateway has: anonymous clients, and faults for reads.

A client is anonymous if it reads public data without an API key. It has no session, sends no
orders and receives no events of an account.
"""

from typing import Final

import msgspec

from oms.testvenue.faults.anonymous import ANONYMOUS, ANONYMOUS_ID
from oms.testvenue.faults.kinds import REQUESTS, FaultRequest, InvalidFault
from oms.testvenue.faults.logins import Logins

_NEED_AN_ACCOUNT: Final = (*REQUESTS, "balance")  # These are values of `FaultRequest.of`.


class HttpLogins(Logins):
    """The users and sessions of one version of the directory, and the anonymous clients."""

    def names_of(self, session_id: int) -> set[str]:
        return {ANONYMOUS} if session_id == ANONYMOUS_ID else super().names_of(session_id)

    def kind_of(self, name: str) -> str:
        return "client" if self._means_anonymous(name) else super().kind_of(name)

    def check_name(self, name: str) -> None:
        if name != ANONYMOUS:
            super().check_name(name)

    def check(self, request: FaultRequest) -> None:
        if self._means_anonymous(request.user):
            if request.of in _NEED_AN_ACCOUNT:
                text = (
                    f"anonymous clients have no account, so the fault {request.fault} with"
                    f" of={request.of} cannot happen to them"
                )
                raise InvalidFault("of", text)
        elif request.of in REQUESTS:
            super().check(request)
        else:
            # A fault for reads needs no right to trade. Like `late`, it only needs a login.
            super().check(msgspec.structs.replace(request, fault="late"))

    def _means_anonymous(self, name: str) -> bool:
        return name == ANONYMOUS and name not in self._all_names

"""Checks the passwords of API users off the loop, and gives out tokens.

Called by each gateway of the API. Promises: no right password is refused as wrong; a client that
guesses has to wait longer and longer, without effect on others.
"""

import asyncio
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from oms.gateways.api import contract as c
from oms.gateways.api.identity import TOKEN_MS, Identity, fingerprint, fingerprint_in, is_valid
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.api.venue import Venue
from oms.gateways.tcp.actions import CheckPassword
from oms.gateways.tcp.password_pool import PasswordPool
from oms.link.directory import NOBODY, Credentials, DirectoryIndex
from oms.link.events import Clock
from oms.messages.enums import Protocol

FREE_TRIES: Final = 5  # wrong passwords of one peer for one user before it has to wait
WAIT_MAX_S: Final = 60
GUESSERS_MAX: Final = 10_000  # pairs of peer and user remembered; beyond, the oldest is forgotten
_MS: Final = 1_000_000
_NS: Final = 1_000_000_000


class Credential(NamedTuple):
    """Identifies the password or key behind a login, so that its revocation can be noticed."""

    user_id: int
    mark: bytes  # the fingerprint of a password or public key
    api_key_id: str  # instead of that, for an API key

    def is_revoked(self, names: Names) -> bool:
        if not self.api_key_id:
            return not is_valid(self.user_id, self.mark, names)
        owner, _ = names.api_keys.get(self.api_key_id, (None, b""))
        return owner is None or owner.user.user_id != self.user_id


class Login(NamedTuple):
    """A user that is logged in, and the password hash, public key, token or API key used."""

    asker: Asker
    verifier: bytes
    token: str = ""
    api_key_id: str = ""

    @property
    def credential(self) -> Credential:
        mark = fingerprint_in(self.token) if self.token else fingerprint(self.verifier)
        return Credential(self.asker.user.user_id, mark, self.api_key_id)


class _Waiting:
    """A password check that waits for the pool's answer."""

    def __init__(self) -> None:
        self.session = self
        self.is_closed = False  # the answer is not needed any more
        self.answer: asyncio.Future[bool] = asyncio.get_running_loop().create_future()

    def password_checked(self, *, is_right: bool) -> None:
        if not self.answer.done():
            self.answer.set_result(is_right)

    def password_unchecked(self, error: BaseException) -> None:
        if not self.answer.done():
            self.answer.set_exception(
                Refusal("UNAVAILABLE", f"the password could not be checked: {error}")
            )


@dataclass(eq=False)
class Logins:
    """See the module's header."""

    _venue: Venue
    directory: DirectoryIndex
    identity: Identity
    _passwords: PasswordPool
    _clock: Clock
    # By peer and user: how many wrong passwords, and until when to wait.
    _wrong: dict[tuple[str, str], tuple[int, int]] = field(default_factory=dict)

    async def check(self, user: str, password: str, peer: str) -> Login:
        """Log in with a password. `peer`: the client's address. Raises: Refusal."""
        guesser = peer, user.upper()
        count, until_ns = self._wrong.get(guesser, (0, 0))
        wait_s = (until_ns - self._clock.monotonic_ns()) // _NS + 1
        if wait_s > 0 and until_ns:
            text = f"too many wrong passwords for {user!r}: try again in {wait_s} s"
            raise Refusal("TOO_MANY_REQUESTS", text, retry_after_s=wait_s)
        credentials = self.directory.credentials(user, Protocol.HTTP)
        is_right = await self._is_right(password, credentials)
        fresh = self.directory.credentials(user, Protocol.HTTP)
        if not is_right and fresh != credentials:  # changed a moment ago
            credentials = fresh
            is_right = await self._is_right(password, credentials)
        asker = self._venue.names.asker(user)
        if not is_right or credentials == NOBODY or asker is None:
            self._note_wrong(guesser, count + 1)
            raise Refusal("UNKNOWN_CREDENTIALS", "unknown user or wrong password")
        self._wrong.pop(guesser, None)
        return Login(asker, credentials.key_hash)

    async def _is_right(self, password: str, credentials: Credentials) -> bool:
        waiting = _Waiting()
        self._passwords.check(waiting, CheckPassword(password.encode(), credentials))
        try:
            return await waiting.answer
        finally:
            waiting.is_closed = True

    def _note_wrong(self, guesser: tuple[str, str], count: int) -> None:
        if len(self._wrong) >= GUESSERS_MAX:
            del self._wrong[next(iter(self._wrong))]
        wait_s = 0 if count < FREE_TRIES else min(WAIT_MAX_S, 1 << min(count - FREE_TRIES, 6))
        until_ns = self._clock.monotonic_ns() + wait_s * _NS if wait_s else 0
        self._wrong[guesser] = count, until_ns

    def renew(self, who: Login) -> c.Token:
        if not who.token:  # the request was signed
            return self.make_token(who)
        token, expiry_ms = self.identity.renew(who.token, self._clock.wall_ns() // _MS)
        return c.Token(token, write_time(expiry_ms * _MS))

    def make_token(self, who: Login) -> c.Token:
        expiry_ms = self._venue.requests.log_ns() // _MS + TOKEN_MS
        token = self.identity.make_token(who.asker.user.user_id, who.verifier, expiry_ms)
        return c.Token(token, write_time(expiry_ms * _MS))

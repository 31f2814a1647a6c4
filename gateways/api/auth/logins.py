"""Checks the passwords of API users off the loop, and gives out tokens.

Called by each gateway of the API. Promises: no right password is refused as wrong; a client that
guesses has to wait longer and longer, without effect on others.
"""

import asyncio
from dataclasses import dataclass
from typing import Final, NamedTuple

from oms.gateways.api.auth.identity import TOKEN_MS, Identity, fingerprint, fingerprint_in, is_valid
from oms.gateways.api.auth.key_guard import KeyGuard
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.venue import Venue
from oms.gateways.login_guard import WRONG, Attempt, PasswordGuard
from oms.gateways.login_throttle import Source
from oms.gateways.tcp.actions import CheckPassword
from oms.gateways.tcp.password_pool import PasswordPool
from oms.messages.enums import Protocol
from oms.venue.link.directory import NOBODY, Credentials, DirectoryIndex

_MS: Final = 1_000_000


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
        user = self.asker.user
        mark = fingerprint_in(self.token) if self.token else fingerprint(user, self.verifier)
        return Credential(user.user_id, mark, self.api_key_id)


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
    password_guard: PasswordGuard
    key_guard: KeyGuard

    async def check(self, user: str, password: str, peer: str) -> Login:
        """Log in with a password. `peer`: the client's address. Raises: Refusal."""
        guard = self.password_guard
        turn: asyncio.Queue[int] = asyncio.Queue()  # It receives the seconds to wait, or 0.
        attempt = Attempt(Source.of(user, peer), lambda: turn.put_nowait(0), turn.put_nowait)
        guard.enter(attempt)
        try:
            wait_s = await turn.get()
            login = None if wait_s else await self._login_with(user, password)
        except asyncio.CancelledError:
            guard.abandon(attempt)
            raise
        except Exception:
            guard.withdraw(attempt)
            raise
        if wait_s:
            text = f"too many wrong passwords for {user!r}: try again in {wait_s} s"
            raise Refusal("TOO_MANY_REQUESTS", text, retry_after_s=wait_s)
        if login is None:
            guard.fail(attempt)
            raise Refusal("UNKNOWN_CREDENTIALS", WRONG)
        guard.succeed(attempt)
        return login

    async def _login_with(self, user: str, password: str) -> Login | None:
        credentials = self.directory.credentials(user, Protocol.HTTP)
        is_right = await self._is_right(password, credentials)
        fresh = self.directory.credentials(user, Protocol.HTTP)
        if not is_right and fresh != credentials:  # changed a moment ago
            credentials = fresh
            is_right = await self._is_right(password, credentials)
        asker = self._venue.names.asker(user)
        if not is_right or credentials == NOBODY or asker is None:
            return None
        login = Login(asker, credentials.key_hash)
        # The password can have been changed, or the user disabled, during the check.
        return None if login.credential.is_revoked(self._venue.names) else login

    async def _is_right(self, password: str, credentials: Credentials) -> bool:
        waiting = _Waiting()
        self._passwords.check(waiting, CheckPassword(password.encode(), credentials))
        try:
            return await waiting.answer
        finally:
            waiting.is_closed = True

    def renew(self, who: Login) -> c.Token:
        if not who.token:  # the request was signed
            return self.make_token(who)
        token, expiry_ms = self.identity.renew(who.token, self._venue.requests.log_ns() // _MS)
        return c.Token(token, write_time(expiry_ms * _MS))

    def make_token(self, who: Login) -> c.Token:
        expiry_ms = self._venue.requests.log_ns() // _MS + TOKEN_MS
        token = self.identity.make_token(who.asker.user, who.verifier, expiry_ms)
        return c.Token(token, write_time(expiry_ms * _MS))

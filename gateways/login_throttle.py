"""Decides when a login may be checked, and which failed logins are logged.

Every gateway uses these decisions through `login_guard.py`. The module is pure, and `now_ns` is
monotonic. A check in progress uses up a try, so concurrent logins get no more tries than
consecutive ones. See docs/reference/credentials.md, Failed logins.
"""

from collections import Counter, OrderedDict
from typing import Final, NamedTuple

SOURCES_MAX: Final = 10_000  # Beyond this, the source with the oldest failure is forgotten.
NAME_LENGTH_MAX: Final = 64
LOG_PERIOD_S: Final = 60
LINES_MAX: Final = 200  # This many failures are logged in one period.
LINES_PER_SOURCE_MAX: Final = 20
_NS: Final = 1_000_000_000


class Policy(NamedTuple):
    """After `free_tries` failures in a row, the wait starts at one second and then doubles."""

    free_tries: int
    wait_max_s: int
    forget_after_s: int


API_PASSWORDS: Final = Policy(free_tries=5, wait_max_s=60, forget_after_s=900)
# These logins wait on their connection, and FIX engines commonly give up after ten seconds.
SESSION_PASSWORDS: Final = Policy(free_tries=5, wait_max_s=4, forget_after_s=900)
# Keys and tokens are too long to be guessed, and a client sends them with every request.
KEYS: Final = Policy(free_tries=20, wait_max_s=4, forget_after_s=60)


class Source(NamedTuple):
    """The user, the client's address without its port, and the kind of credential."""

    user: str
    address: str
    credential: str

    @classmethod
    def of(cls, user: str, address: str, credential: str = "password") -> Source:
        """Return the same source for every spelling of the user's name."""
        return cls(user.strip("\0").strip().upper()[:NAME_LENGTH_MAX], address, credential)


class _Failures(NamedTuple):
    in_a_row: int
    last_ns: int


class Throttle:
    """The recent failures of each source."""

    def __init__(self, policy: Policy) -> None:
        self._policy = policy
        self._failures: OrderedDict[Source, _Failures] = OrderedDict()

    def wait_s(self, source: Source, now_ns: int) -> int:
        """Return the seconds until the source's next check, rounded up."""
        excess = self._count(source, now_ns) - self._policy.free_tries
        if excess < 0:
            return 0
        longest_s = self._policy.wait_max_s
        total_s = min(longest_s, 1 << min(excess, longest_s.bit_length()))
        return max(0, total_s - (now_ns - self._failures[source].last_ns) // _NS)

    def may_check(self, source: Source, now_ns: int, *, in_progress: int) -> bool:
        """Return whether another check may begin beside those that are in progress."""
        tries_left = max(1, self._policy.free_tries - self._count(source, now_ns))
        return in_progress < tries_left and not self.wait_s(source, now_ns)

    def fail(self, source: Source, now_ns: int) -> None:
        self._failures[source] = _Failures(self._count(source, now_ns) + 1, now_ns)
        self._failures.move_to_end(source)
        if len(self._failures) > SOURCES_MAX:
            self._failures.popitem(last=False)

    def succeed(self, source: Source) -> None:
        self._failures.pop(source, None)

    def _count(self, source: Source, now_ns: int) -> int:
        found = self._failures.get(source)
        if found is None or now_ns - found.last_ns >= self._policy.forget_after_s * _NS:
            return 0
        return found.in_a_row


class LogBudget:
    """Limits the lines about failed logins. A period begins with its first failure."""

    def __init__(self) -> None:
        self._lines: Counter[Source] = Counter()
        self._omitted = 0
        self._ends_ns = 0

    def take(self, source: Source, now_ns: int) -> bool:
        """Count a failure, and return whether it gets a line."""
        if not self._lines:
            self._ends_ns = now_ns + LOG_PERIOD_S * _NS
        if self._lines[source] >= LINES_PER_SOURCE_MAX or self._lines.total() >= LINES_MAX:
            self._omitted += 1
            return False
        self._lines[source] += 1
        return True

    def renew(self, now_ns: int) -> int:
        """End the period if it is over, and then return the number of failures without a line."""
        if now_ns < self._ends_ns:
            return 0
        omitted, self._omitted = self._omitted, 0
        self._lines.clear()
        return omitted


def printable(name: str) -> str:
    """Shorten a name that a client has sent, and escape everything but printable ASCII."""
    return name[:NAME_LENGTH_MAX].encode("unicode_escape").decode("ascii")

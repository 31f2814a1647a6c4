"""Raises the rule version of an older venue to RULES_SERVED, below which no gateway listens.

Called by the loop on every status period. The leader logs in as the owner's session, and proposes
all steps in one log entry. It does so only while every process that it knows can follow.
Every node keeps earlier releases out of its data directory once they cannot follow the log.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from oms.bounds import COMMAND_TTL_NS
from oms.messages.admin_commands import SetRules
from oms.messages.commands import Command, Login
from oms.messages.directory_parts import SETTINGS, Also, RowSelection
from oms.messages.enums import Entitlement
from oms.messages.link import AnnounceGateway, Status
from oms.messages.rule_versions import RULES_SERVED
from oms.messages.views import Directory
from oms.venue.node.parts import NodeParts
from oms.venue.node.peer import Peer, recent_statuses

# `oms admin` uses this session.
OWNER_SESSION: Final = RowSelection(session_ids=(1,), also=Also.OWNERS)


class RuleFloor:
    """Proposes the raise, and logs its result or its obstacle. `peers` is the loop's own list."""

    def __init__(self, parts: NodeParts, peers: Sequence[Peer]) -> None:
        self._parts = parts
        self._peers = peers
        self._started_ns = parts.clock.now_ns()
        self._has_barred = False
        self._is_reached = False
        self._logged_obstacle = ""

    def run(self, now_ns: int, *, is_leading: bool) -> None:
        """`is_leading` is true for a leader that accepts commands."""
        if not self._has_barred and self._parts.replica.engine.has_genesis:
            self._bar_earlier_releases()
        if is_leading and not self._is_reached and self._parts.sequencer.is_idle:
            self._raise_rules(now_ns)

    def _bar_earlier_releases(self) -> None:
        parts = self._parts
        directory = parts.replica.engine.directory_part(SETTINGS)
        if directory.rule_version > RULES_SERVED or directory.rules_14_since_ns >= self._started_ns:
            self._has_barred = True
            try:
                parts.bar_earlier_releases()
            except OSError as error:  # The next start tries again.
                parts.say.error("format_not_raised", reason=str(error))

    def _raise_rules(self, now_ns: int) -> None:
        parts = self._parts
        directory = parts.replica.engine.directory_part(OWNER_SESSION)
        if directory.rule_version >= RULES_SERVED:
            self._is_reached = True
            if old := parts.status.loop_state.rules_proposed_from:
                parts.say.warning("rules_raised", old=old, new=RULES_SERVED)
            return
        followers = recent_statuses(self._peers, now_ns)
        if len(followers) < len(self._peers) // 2:  # The majority's releases are not known yet.
            return
        gateways = parts.requests.gateways.current(now_ns).announced
        if reason := obstacle(directory, followers, gateways):
            if reason != self._logged_obstacle:
                self._logged_obstacle = reason
                parts.say.error("rules_not_raised", reason=reason)
            return
        parts.status.loop_state.rules_proposed_from = directory.rule_version
        parts.sequencer.offer(raising_commands(directory, parts.clock.log_ns()))


def obstacle(
    directory: Directory, nodes: Iterable[Status], gateways: Iterable[AnnounceGateway]
) -> str:
    """Return why the version cannot be raised, or an empty string."""
    names = [one.node_id for one in nodes if one.rules_known < RULES_SERVED]
    names += [one.name for one in gateways if one.rules_known < RULES_SERVED]
    if names:
        return f"the release of {', '.join(names)} does not support rule version {RULES_SERVED}"
    (owner,) = directory.users
    if not owner.entitlements.get(0, 0) & Entitlement.ADMIN:
        return f"the user {owner.name} has lost the permission admin; restore an earlier state"
    return ""


def raising_commands(directory: Directory, now_ns: int) -> list[Command]:
    """Return the owner's login and each step. `directory` has the rows of OWNER_SESSION."""
    (session,) = directory.sessions
    session_id, conn_epoch = session.session_id, session.conn_epoch + 1
    versions = range(directory.rule_version + 1, RULES_SERVED + 1)
    steps = [
        SetRules(session_id, conn_epoch, client_seq, now_ns + COMMAND_TTL_NS, version)
        for client_seq, version in enumerate(versions, 1)
    ]
    return [Login(session_id=session_id, nonce=now_ns, gateway_id=0), *steps]

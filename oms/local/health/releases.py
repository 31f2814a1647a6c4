"""Finds what cannot run beside this release: older processes and older rule versions. Pure.

Called by the health check, and by the commands that start processes.
"""

from collections import defaultdict
from collections.abc import Mapping
from typing import Final

from oms.datadir.processes import Release
from oms.errors import CommandRejected
from oms.local.health.finding import Finding
from oms.local.releases import UNKNOWN, UNREPORTED
from oms.messages.rule_versions import RULES_SERVED
from oms.runtime.release import installed_version

PREVIOUS_RELEASE: Final = "0.39.0"  # RULES_SERVED is the highest rule version of this release.
UPGRADE_WITH_STOP: Final = (
    "back up the venue with its own release, stop every process on every host, and start them all"
    " with this release, which raises the rule version for good"
)
RAISE_RULES: Final = f"run `oms admin rules {RULES_SERVED}`, which cannot be undone"


def old_processes(releases: Mapping[str, Release | None]) -> list[Finding]:
    """Return a finding for each running release from before the previous release."""
    names = defaultdict[Release, list[str]](list)
    for name, release in releases.items():
        if release is not None and release != UNKNOWN and release.rules_known < RULES_SERVED:
            names[release].append(name)
    findings = []
    for release, its in names.items():
        which = "an older release" if release == UNREPORTED else f"release {release.version}"
        text = f"{which} cannot run beside {installed_version()}, which requires {PREVIOUS_RELEASE}"
        findings.append(Finding(", ".join(its), f"{text} or later", UPGRADE_WITH_STOP))
    return findings


def require_no_old_process(releases: Mapping[str, Release | None], what: str) -> None:
    """Raises: CommandRejected, with `what` as its first line."""
    if findings := old_processes(releases):
        raise CommandRejected(
            what=what,
            why="; ".join(map(str, findings)),
            do=UPGRADE_WITH_STOP,
            read="docs/upgrade-steps.md, Upgrade with a stop",
        )


def old_rules(rule_version: int) -> list[Finding]:
    if rule_version >= RULES_SERVED:
        return []
    text = f"has rule version {rule_version}, but this release's gateways require {RULES_SERVED}"
    return [Finding("the venue", text, RAISE_RULES)]

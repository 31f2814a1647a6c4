"""QuickFIX's acceptance scripts and this project's regression scripts, against a running venue."""

import pytest

from tests.support.acceptance_venue import (
    BUNDLED_SCRIPTS,
    NEED_RESETS,
    VERSIONS,
    play_both_ways,
    script_folders,
    waiver_of,
)

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]


def test_conversations_go_as_counterparties_expect():
    folders = [one for place in BUNDLED_SCRIPTS for one in script_folders(place, VERSIONS)]
    results, by_default = play_both_ways(folders)
    scripts = [one for one in BUNDLED_SCRIPTS[0].rglob("*.def") if one.stem not in NEED_RESETS]
    assert len(by_default) == len(scripts)
    assert len(results) > 50 * len(VERSIONS)
    assert len(results) == sum(len(list(place.rglob("*.def"))) for place in BUNDLED_SCRIPTS)
    failed = [one for one in results + by_default if one.status != "pass" and not waiver_of(one)]
    assert not failed

"""The console settles each kind of request whose response is lost, whatever became of it."""

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.console import with_console
from tests.support.lost_responses import KINDS, lose

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
]


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with browser(tmp_path_factory.mktemp("browser")) as window:
        window.screen(1440, 900)
        yield window


@pytest.mark.parametrize("interruption", ["none", "reload"])
@pytest.mark.parametrize("fate", ["accepted", "rejected", "lost"])
@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_the_screen_agrees_with_the_venue(page, kind, fate, interruption):
    with_console(page, lambda console: lose(console, kind, fate, interruption))

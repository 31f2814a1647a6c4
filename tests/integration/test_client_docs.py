"""The client's page, run against a real venue."""

from decimal import Decimal

import pytest

from tests.support.page_examples import python_examples
from tests.support.shared_venue import PRICES

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

EXAMPLES = python_examples("client.md")


def test_the_code_of_the_tutorial_runs(venue, new_user, venue_client, capsys):
    """Words about code are only true while it runs."""
    user, password, firm = new_user()
    venue_client("MAKE1").enter("ALDER", "SELL", 100, PRICES["ALDER"]).outcome(timeout=60)
    names: dict[str, object] = {"folder": str(venue.folder.path), "password": password}
    for number, (block, output) in enumerate(EXAMPLES, start=1):
        code = block.replace('"GUEST"', f'"{user}"')
        exec(compile(code, f"client.md, block {number}", "exec"), names)
        printed = capsys.readouterr().out
        if "FeedReader" in block:  # Other tests have published on this topic.
            assert printed.split()[1] == "ALDER"
        elif "event.seq" in block:  # A user that was added during the day has other numbers.
            assert printed.split()[1::2] == output.split()[1::2]
        elif "position:" in block:  # The new user starts with 1,000,000 shares, not with 1,000.
            assert printed == output.replace("1100", "1000100")
        else:
            assert printed == output.replace("GST", firm)
    (bought,) = names["frame"].to_dict("records")
    assert (bought["symbol"], bought["side"], bought["qty"]) == ("ALDER", "BUY", 100)
    assert bought["price"] == Decimal(PRICES["ALDER"])

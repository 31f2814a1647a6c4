"""A killed instrument does not trade until an operator resumes it, and no halt ends silently."""

import pytest

from oms.cli.cluster.endless_states import endless_auctions
from oms.client import Terms
from oms.lab import Market
from oms.messages.enums import Phase

CONFIG = {
    "participants": ["P"],
    "instruments": [{"symbol": name, "reference_price": "10.00"} for name in ("OAK", "ELM")],
    "accounts": [
        {"firm": name, "participant": "P", "cash": "9000", "all_shares": 100} for name in "ABC"
    ],
    "users": [
        {"name": name, "participant": "P", "password": "X", "accounts": [name]} for name in "ABC"
    ],
}
WEEK_S = 7 * 86_400
ENDINGS = {
    "open": ["phase all CONTINUOUS"],
    "halt and open": ["phase OAK HALTED", "phase all CONTINUOUS"],
    "own end": ["phase OAK OPENING_AUCTION --for 1"],
    "close": ["phase all CLOSING_AUCTION", "phase all CLOSED"],
    "new day": ["phase all CLOSING_AUCTION", "day end", "day start", "phase all CONTINUOUS"],
}


def admin(market, *commands):
    return "\n".join(market.admin(*command.split()) for command in commands)


def in_auction():
    """The auction would trade at 9.40, which triggers the last order, a stop-loss."""
    market = Market(CONFIG)
    admin(market, "phase OAK OPENING_AUCTION")
    lasting, stop = Terms(lives_s=WEEK_S), Terms(lives_s=WEEK_S, stop_price="9.50")
    clients = buyer, seller, owner = [market.client(name) for name in "ABC"]
    orders = [
        buyer.enter("OAK", "BUY", 200, "9.40", terms=lasting),
        seller.enter("OAK", "SELL", 100, "9.40", terms=lasting),
        owner.enter("OAK", "SELL", 100, None, terms=stop),
    ]

    def quantities():
        market.run(5)
        for client in clients:
            client.settle()
        return [(order.leaves_qty, order.cum_qty) for order in orders]

    quantities()
    return market, quantities


@pytest.mark.parametrize("commands", ENDINGS.values(), ids=ENDINGS)
@pytest.mark.parametrize("scope", ["instrument OAK", "venue"])
def test_nothing_trades_until_the_operator_resumes(scope, commands):
    market, quantities = in_auction()
    admin(market, f"kill {scope}", *commands)
    assert quantities() == [(200, 0), (100, 0), (100, 0)]
    admin(market, f"unkill {scope}", "phase OAK CONTINUOUS")
    assert quantities() == [(0, 200), (0, 100), (0, 100)]


@pytest.mark.parametrize("scope", ["instrument OAK", "venue"])
def test_the_commands_name_the_instrument_that_stays_stopped(scope):
    market, _ = in_auction()
    admin(market, f"kill {scope}", "day end")
    output = admin(market, "day start")
    assert f"kill switch is on for {'the venue' if scope == 'venue' else 'OAK'};" in output
    assert "ELM" not in output
    assert "is CONTINUOUS" not in admin(market, "phase OAK CONTINUOUS")
    assert "a killed instrument does not trade" in admin(market, "phase all CONTINUOUS")
    output = admin(market, f"unkill {scope}")
    assert "still halted in OAK;" in output
    assert "accepted again" not in output


@pytest.mark.parametrize("command", ["day end", "phase all CONTINUOUS"])
def test_a_command_for_all_names_the_halt_that_it_leaves(command):
    market = Market(CONFIG)
    assert "still halted in OAK;" in admin(market, "phase OAK HALTED", command)
    assert market.administrator.directory().instruments[0].phase == Phase.HALTED


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("user A", "account A"),
        ("account A", "user A"),
        ("user A", "venue"),
        ("account A", "venue"),
        ("instrument OAK", "venue"),
        ("venue", "instrument OAK"),
    ],
)
def test_unkill_names_the_switch_that_stays_on(first, second):
    market = Market(CONFIG)
    output = admin(market, f"kill {first}", f"kill {second}", f"unkill {first}")
    assert "accepted again" not in output
    assert f"`oms admin unkill {second}`" in output.replace("SYMBOL", "OAK")
    assert "accepted again" in admin(market, f"unkill {second}")
    market.client("A").enter("OAK", "BUY", 100, "10.00").outcome(1)


def test_health_warns_of_an_extension_without_an_end():
    market, quantities = in_auction()
    admin(market, "bands OAK --static 100", "phase OAK CLOSED")
    assert quantities() == [(200, 0), (100, 0), (100, 0)]
    [finding] = endless_auctions(market.administrator.directory())
    assert "`oms admin phase OAK CLOSED`" in finding.remedy


def test_an_instrument_that_is_added_under_a_kill_switch_trades_afterwards():
    market = Market(CONFIG)
    admin(market, "kill venue", "instrument add YEW --reference-price 10.00", "unkill venue")
    assert market.administrator.directory().instruments[-1].phase == Phase.CONTINUOUS

"""A drill names an obstacle only if it can explain why the program has not traded."""

from oms.drill.report.obstacles import OF_EACH_KIND_MAX, obstacles
from oms.drill.verdict.record import Exit, Kind, Message, Obstacle
from oms.drill.wire.fix_messages import read_fix
from oms.wire.fix import encode
from tests.unit.drill.records import bought, run_of

NAME = Obstacle(1, "name", "the name chat.invalid does not resolve")


def response(request_kind, status, text):
    request = Message("binance", request_kind, "request")
    return Message("binance", Kind.RESPONSE, f"{status} {text}", status=status, request=request)


def test_a_program_that_trades_has_an_obstacle_only_if_it_then_fails():
    assert obstacles(run_of(bought(1, 1), obstacles=[NAME], exit=Exit(2, 0))) == []
    assert obstacles(run_of(bought(1, 1), obstacles=[NAME], exit=Exit(2, 1))) == [NAME]


def test_an_ordinary_error_is_no_obstacle_and_a_repeated_one_appears_once():
    received = [response(Kind.ROUTINE, 400, "-2013 Order does not exist.")]
    received += [response(Kind.ORDER, 400, "-2010 Insufficient balance")] * 12
    assert [one.text for one in obstacles(run_of(received=received, obstacles=[NAME]))] == [
        "an order was rejected: 400 -2010 Insufficient balance",
        NAME.text,
    ]


def test_many_obstacles_of_one_kind_do_not_hide_another_kind():
    received = [response(Kind.ROUTINE, 400, f"-1104 GET /{number}") for number in range(20)]
    kinds = [one.kind for one in obstacles(run_of(received=received, obstacles=[NAME]))]
    assert kinds == ["endpoint"] * OF_EACH_KIND_MAX + ["name"]


def test_a_rejected_fix_order_is_an_obstacle():
    def report(exec_type):
        fields = {b"35": b"8", b"37": b"NONE", b"150": exec_type, b"58": b"unknown symbol"}
        return read_fix(encode(b"FIX.4.4", fields.items()), is_from_venue=True)

    [found] = obstacles(run_of(received=[report(b"I"), report(b"8")]))
    assert found.text.endswith("150=8 58=unknown symbol")

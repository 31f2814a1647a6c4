"""A drill names an obstacle only if it can explain why the program has not traded."""

import pytest

from oms.drill.report.obstacles import OF_EACH_KIND_MAX, obstacles, remedy
from oms.drill.verdict.record import Exit, Kind, Message, Obstacle
from oms.drill.wire.fix_messages import read_fix
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.wire.fix import encode
from tests.unit.drill.records import bought, run_of

NAME = Obstacle(1, "name", "the name chat.invalid does not resolve")


def response(request_kind, status, text, t=0):
    request = Message("binance", request_kind, "request")
    return Message(
        "binance", Kind.RESPONSE, f"{status} {text}", status=status, request=request, t=t
    )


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


@pytest.mark.parametrize(
    ("msg_type", "ref_type", "kind"),
    [
        (b"3", b"D", "order"),
        (b"j", b"E", "order"),
        (b"3", b"1", "message"),
        (b"j", b"V", "message"),
    ],
)
def test_a_fix_reject_concerns_an_order_only_if_it_refers_to_one(msg_type, ref_type, kind):
    fields = [(b"35", msg_type), (b"45", b"2"), (b"372", ref_type), (b"58", b"why")]
    reject = read_fix(encode(b"FIX.4.4", fields), is_from_venue=True)
    [found] = obstacles(run_of(received=[reject]))
    assert (found.kind, found.text.startswith("an order")) == (kind, kind == "order")


def test_the_latest_obstacles_of_a_kind_come_first():
    paths = [0, 1, 2, 3, 4, 5, 6, 0]
    received = [response(Kind.ROUTINE, 400, f"-1104 GET /{one}", t) for t, one in enumerate(paths)]
    assert [one.text[-1] for one in obstacles(run_of(received=received))] == list("06543")


def test_a_listen_key_has_its_own_remedy():
    alternative = BINANCE.alternatives["/api/v3/userDataStream"]
    received = [
        response(Kind.ROUTINE, 400, "-1104 GET /fapi/v1/time is not supported", 1),
        response(Kind.ROUTINE, 400, f"-1104 POST /api/v3/userDataStream; use {alternative}", 2),
    ]
    remedies = map(remedy, obstacles(run_of(received=received)))
    assert ["Ed25519" in one for one in remedies] == [True, False]

"""Parses requests with a client order id: `alice buy 100 AAPL @ 10.00 named x-1`.

Called by the language of scenarios, which parses the request itself (README.md here).
"""

from collections.abc import Callable

from msgspec.structs import replace

from oms.messages import commands as c
from oms.messages.enums import NameOption, Policy
from tests.scenarios import world
from tests.scenarios.words import SIDES, Signature, asked_side

Plain = Callable[[list[str], Signature, dict[str, str]], c.Command]
NOBODY = Signature(0, 0, 0, 0)


def parse_named(
    words: list[str], sign: Signature, options: dict[str, str], plain: Plain
) -> c.Named:
    """`[for alice] REQUEST named ID`; the ID `-` is an empty one. `plain` parses the request."""
    *request, _named, client_order_id = words
    asker = sign.session_id
    asker_session_id = 0
    if request[0] == "for":
        asker_session_id = asker = _session(request[1])
        request = request[2:]
    name = {
        "client_order_id": _id(client_order_id),
        "options": NameOption(int(options.pop("repeat", "0"))),
        "msg_seq": int(options.pop("msg", "0")),
        "asker_session_id": asker_session_id,
        "enter_before_ns": _time(options.pop("before", "0")),
        "echo": _id(options.pop("echo", "-")),
    }
    expire_date = int(options.pop("date", "0"))
    options.setdefault("policy", "fix")
    match request:
        case ["cancel", target]:
            meant = _meant(target, options)
            command = plain(["cancel", "#0"], NOBODY, options)
        case ["reduce", target, "to", qty]:
            meant = _meant(target, options)
            command = plain(["reduce", "#0", "to", qty], NOBODY, options)
        case ["replace", target, *terms]:
            meant = _meant(target, options)
            command = plain(["replace", "#0", "by", "#0", *terms], NOBODY, options)
        case ["mass", "cancel"]:
            del options["policy"]
            meant, command = None, plain(["mass", "cancel", "#0"], NOBODY, options)
        case ["asks", "about", "all"]:
            del options["policy"]
            meant, command = None, _query(options | {"whole": "1"})
            options.clear()
        case ["asks", "about", target]:
            del options["policy"]
            meant, command = _meant(target, options), _query(options)
        case [side, qty, symbol, "@", price, *rest]:
            if "account" not in options:
                options["account"] = world.PEOPLE[asker - 1]
            order = [side, qty, symbol, "@", price, "#0", *rest]
            meant, command = None, plain(order, NOBODY, options)
        case _:
            message = "no request that can have a name"
            raise ValueError(message)
    if expire_date:
        command = replace(command, user_ref_num=expire_date)
    return c.Named(*sign, command, meant=meant, **name)


def _query(options: dict[str, str]) -> c.OrderStatusQuery:
    return c.OrderStatusQuery(
        *NOBODY,
        Policy.WHOLE_ACCOUNT if options.pop("whole", "") else Policy(0),
        world.account_id(options.pop("account", "0")),
        world.instrument_id(options.pop("symbol", "0")),
        asked_side(options),
    )


def _meant(target: str, options: dict[str, str]) -> c.Meant:
    """The order meant: `x-1`, with `any=1` also by an id no longer in force; or `bob:3:17`, bob's
    #3, that is order 17. `of_account=bob of_symbol=AAPL of_side=sell`: what the order must have,
    like `of_order=17` and `of_capacity=A`.
    """
    must_have = {
        "account_id": world.account_id(options.pop("of_account", "0")),
        "instrument_id": world.instrument_id(options.pop("of_symbol", "0")),
        "side": int(SIDES[options.pop("of_side")]) if "of_side" in options else 0,
        "capacity": ord(options.pop("of_capacity", "\0")),
    }
    flags = NameOption.ANY_NAME if options.pop("any", "") else 0
    if ":" not in target:
        return c.Meant(_id(target), flags, int(options.pop("of_order", "0")), **must_have)
    name, number, order_id = target.split(":")
    return c.Meant(b"", flags, int(order_id), _session(name), int(number), **must_have)


def _session(name: str) -> int:
    return int(name) if name.isdigit() else world.session_id(name)


def _id(text: str) -> bytes:
    """An id; `-` is an empty one, `%20` and the like are characters that a line cannot have."""
    if text == "-":
        return b""
    first, *rest = text.encode().split(b"%")
    return first + b"".join(bytes.fromhex(part[:2].decode()) + part[2:] for part in rest)


def _time(text: str) -> int:
    """Milliseconds after the venue's start."""
    return world.START_NS + int(text) * world.STEP_NS if int(text) else 0

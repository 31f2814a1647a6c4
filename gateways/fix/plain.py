"""Sets up the compiled code that reads a login's plain orders and writes their reports.

Called by `conversation.py` and `outbound.py`. `translate.py` and `reports.py` handle all else.
"""

from typing import Final

from oms.gateways.fix.executions import LIQUIDITY, OVER
from oms.gateways.fix.head import CLOCKS_APART_NS
from oms.gateways.fix.order_terms import ORD_TYPES_42, TIMES_42, WITH_LIMIT
from oms.gateways.fix.reasons import CANCEL_TEXTS
from oms.gateways.fix.subjects import EXPIRED
from oms.gateways.fix.translate import ORD_TYPE_OF, POLICY, TIME_OF, Translator
from oms.messages.enums import OrdType, TimeInForce
from oms.wire.fix_orders import OrderReader
from oms.wire.fix_reports import ReportWriter

Head = tuple[bytes, bytes, bytes]  # BeginString, our CompID and the client's

_PLAIN_TYPES: Final = {value: int(ORD_TYPE_OF[value]) for value in (b"1", b"2")}
_REPORTED_TYPES: Final = (OrdType.MARKET, OrdType.LIMIT)  # which both versions have, without more
_PLAIN_TIMES: Final = {value: int(TIME_OF[value]) for value in (b"0", b"3", b"4")}


def order_reader(translator: Translator, head: Head) -> OrderReader:
    """Makes the commands that `translator` would make; it does not know any names yet."""
    return OrderReader(
        session_id=translator.session_id,
        conn_epoch=translator.conn_epoch,
        default_account_id=translator.default_account_id,
        policy=POLICY,
        head=head,
        apart_ns=CLOCKS_APART_NS,
        types=_PLAIN_TYPES,
        times=_PLAIN_TIMES | {b"": int(TimeInForce.DAY)},
    )


def report_writer(session_id: int, head: Head, time_digits: int) -> ReportWriter:
    """Writes the reports that `Reporter` would write; it does not know any names yet."""
    return ReportWriter(
        session_id=session_id,
        head=head,
        time_digits=time_digits,
        ord_types={ord_type: ORD_TYPES_42[ord_type] for ord_type in _REPORTED_TYPES},
        times=TIMES_42,
        with_limit=WITH_LIMIT,
        over=OVER,
        expired=EXPIRED,
        cancel_texts=CANCEL_TEXTS,
        liquidity=LIQUIDITY,
    )

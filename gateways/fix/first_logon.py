"""Checks the first message of a FIX connection, before any password is compared.

Called by the sessions of both FIX gateways. Pure. A problem here closes the connection, and its
text goes to the gateway's log.
"""

from oms.gateways.fix.dictionary import Dictionary
from oms.gateways.fix.head import is_in_time
from oms.gateways.fix.inbound import read_number
from oms.gateways.fix.logon import Terms
from oms.gateways.fix.resends import CLOCKS_APART_NS
from oms.wire.fix import Field
from oms.wire.fix_values import NS


def logon_problem(
    fields: list[Field], dictionary: Dictionary, terms: Terms, comp_id: bytes, log_ns: int
) -> str:
    """Return why a Logon cannot begin a session with the venue `comp_id`, or "" if it can."""
    logon = dict(fields)
    fault = dictionary.check(b"A", fields, keeps_user_tags=terms.keeps_user_tags)
    if fault is not None:
        tag = fault.tag.decode() if fault.tag.isdigit() else "with a non-numeric tag"
        return f"{fault.text} in the Logon: field {tag}"
    if read_number(logon[b"34"]) < 1:
        return "MsgSeqNum (34) of the Logon must be 1 or more"
    if logon[b"56"] != comp_id:
        return f"TargetCompID (56) of the Logon must be {comp_id.decode()}"
    if not is_in_time(logon, log_ns):
        apart_s = CLOCKS_APART_NS // NS
        return f"SendingTime (52) of the Logon is more than {apart_s} s from the venue's time"
    return ""

"""The faults of the group `engine`: client order ids, numbers of a session's messages."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
NAMES: Final = [
    Change(
        "names of all", "an id is found by its hash alone, whoever asks", "order_names.pxd",
        "name.owner != owner", "0", "or name.key[1] != key[1] or name.owner != owner",
    ),
    Change(
        "prevented trades count", "what self-trade prevention took counts as traded",
        "self_trade.pxd", "not order.flags & ORDER_NAMED", "1",
        "mode == SELF_TRADE_DECREMENT and not order.flags & ORDER_NAMED",
    ),
    Change(
        "number given twice", "a named replace has the number of the request before it",
        "naming.pxd", "next_number(session)", "session.last_user_ref_num",
        "request.plain.user_ref_num = next_number(session)",
    ),
    Change(
        "refused for ever", "the day's refusals hold after their request is too late",
        "order_names.pxd", "name.status == ORD_STATUS_REJECTED", "0",
        "if name.status == ORD_STATUS_REJECTED:",
    ),
    Change(
        "entered twice", "behind midnight nobody knows what may still enter", "order_names.pxd",
        "now_ns <= name.enter_before_ns", "0", "if now_ns <= name.enter_before_ns:",
    ),
    Change(
        "any request again", "whatever comes with a known id is taken for its repeat", "naming.pxd",
        "state.order_names.names[place].fingerprint != request.fingerprint", "0",
        "or state.order_names.names[place].fingerprint != request.fingerprint",
    ),
    Change(
        "all the room", "one owner may have every place", "known_names.pxd",
        "2 * <uint64_t>(names.held[owner] + count - 1) < names.counted_max", "1",
        "2 * <uint64_t>(names.held[owner] + count - 1) < names.counted_max",
    ),
    Change(
        "old ids stay", "nobody looks for ids that are over", "known_names.pxd",
        "name_drop(names, name_link(names, name.owner, name.key))", "pass",
    ),
    Change(
        "a new order_id", "what is said of an order changes its order_id with a replace",
        "name_events.pxd", "event.order_id = root.order_id", "pass",
    ),
    Change(
        "busted trades count", "a trade that is taken back stays in the sums", "bust.pxd",
        "order.cum -= trade.qty", "pass",
    ),
    Change(
        "text left behind", "an order that trades before it rests loses its text to echo",
        "placing.pxd", "state.order_names.echoes[slot] = state.order_names.echoes[0]", "pass",
    ),
    Change(
        "text not taken", "a replace does not change the text to echo", "name_events.pxd",
        "state.order_names.echoes[slot] = state.order_names.echoes[0]", "pass",
    ),
    Change(
        "asker's text", "what is said of an order echoes who asks about it", "standing_events.pxd",
        "echo_of(state, order)", "asked_echo(state)", "= echo_of(state, order) if slot",
    ),
    Change(
        "terms as they were", "an order says what it asked for before it was replaced",
        "order_terms.pxd", "order.flags |= ORDER_HAS_TERMS", "pass",
    ),
    Change(
        "stop price as entered", "a trailing stop that has entered says where it was at first",
        "stops.pxd", "state.pool.terms[slot].stop_price = stop.price",
        "pass",
    ),
    Change(
        "nothing said at the end", "an order that is over does not say what it asked for",
        "name_events.pxd", "root.said |= NAME_SAYS_TERMS", "pass",
    ),
    Change(
        "one dot is a name", "an instrument is called as no address can say", "state.pxd",
        "text[0] == 0x2E", "0", "size <= 2 and text[0] == 0x2E and",
    ),
    Change(
        "busted in vain", "a trade that is taken back stays in the sums of an order that has ended",
        "bust.pxd", "root.traded -= trade.qty", "pass",
    ),
    Change(
        "first trade's name", "an order that has ended is looked for by the trade taken back",
        "bust.pxd", "trade.match_id + later", "trade.match_id",
        "at = side_place(state, trade.match_id + later, which)",
    ),
    Change(
        "gap not seen", "a login is the client's next message, whatever its number", "logins.pxd",
        "record.msg_seq == <uint64_t>before + 1", "1",
        "if record.msg_seq == <uint64_t>before + 1:",
    ),
    Change(
        "client's numbers go on", "a day or a login that begins anew does so on one side alone",
        "sessions.pxd", "session.window[MSG_SEQS] = 0", "pass",
    ),
    Change(
        "yesterday for everyone", "REST and gRPC see yesterday's IDs", "yesterdays_ids.pxd",
        "asker.protocol == PROTOCOL_FIX", "1", "if asker.protocol == PROTOCOL_FIX else 0",
    ),
    Change(
        "any resend matches yesterday", "a resend with other terms is not entered", "naming.pxd",
        "names[place].fingerprint != request.fingerprint", "0",
        "place == 0 or names[place].fingerprint != request.fingerprint",
    ),
    Change(
        "cancel needs room", "a full table of IDs blocks a cancel", "naming.pxd",
        "kind == COMMAND_NAMED_CANCEL_ORDER", "0", "if kind == COMMAND_NAMED_CANCEL_ORDER and",
    ),
    Change(
        "outlives its date", "an order stays open after the day of its ExpireDate",
        "expire_dates.pxd", "return 0 < root_of(state, order).number <= trading_date",
        "return 0 < root_of(state, order).number < trading_date",
    ),
    Change(
        "no scale mark", "a finished order is reported in the new decimal places",
        "scale_admin.pxd",
        "mark_scale(&state.order_names, record.instrument_id, instrument.quantity_scale)", "pass",
    ),
    Change(
        "scale marked twice", "a second change of the decimal places alters the mark",
        "scale_marks.pxd", "not scale_mark_of(name)", "1", "and not scale_mark_of(name):",
    ),
    Change(
        "resend in other units", "a resend is entered again after the decimal places have changed",
        "scale_marks.pxd",
        "return scale_mark_of(name) != 0 and name.instrument_id == instrument_id", "return False",
    ),
    Change(
        "version 12 has no start", "the time at which rule version 12 began is not kept",
        "admin.pxd", "state.rules_12_since_ns = state.numbers.last_timestamp", "pass",
    ),
]

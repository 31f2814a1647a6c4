"""Queues the queries for all open orders of an account, which `mass_cancel.pxd` then answers.

`naming.pxd` calls this module. From RULES_CANCELS_FIRST on, lists have places of their own, so that
no list makes a mass cancel fail, and one session cannot take all of those places.
"""

from libc.string cimport memcpy

from oms._core.layout.types cimport *
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, grant_of, has_account
from oms._core.state.state_parts cimport CancelTask
from oms._core.trading.mass_cancel cimport add_task, check_scope, is_work_full


cdef inline uint8_t ask_for_orders(
    State* state, const Session* session, const OrderRecord* record, const uint64_t* own_id
) noexcept nogil:
    """Queue a query for all live orders of an account. Returns why not, or NONE."""
    cdef CancelTask* task
    cdef uint8_t reason = check_scope(state, record, are_lists_full(state, record.session_id))
    if record.account_id == 0:  # A drop copy asks for all accounts whose reports it receives.
        if state.numbers.rule_version < RULES_COPY_LISTS or not (
            session.options & OPTION_READS_COPIES
        ):
            return REJECT_NOT_ENTITLED
    elif not has_account(state, record.account_id) or (
        grant_of(state, session.user_id, record.account_id)[0] == 0
        and not session.options & OPTION_ASKS_FOR_OTHERS
    ):
        return REJECT_NOT_ENTITLED
    if reason:
        return reason
    task = add_task(state)
    task.of_account_id = record.account_id
    task.of_instrument_id = record.instrument_id
    task.side = record.side
    task.last_order_id = state.numbers.order_id
    task.asked_by = record.session_id
    task.conn_epoch = record.conn_epoch
    task.client_seq = record.client_seq
    task.is_question = 1
    memcpy(task.client_order_id, own_id, sizeof(task.client_order_id))
    return REJECT_NONE


cdef inline bint are_lists_full(const State* state, uint32_t session_id) noexcept nogil:
    """Whether a further list of this session has no place."""
    cdef const CancelTask* task
    cdef uint32_t i
    cdef uint32_t count = 0
    cdef uint32_t own_count = 0
    if state.numbers.rule_version < RULES_CANCELS_FIRST:
        return is_work_full(state)
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        count += task.is_question
        own_count += task.is_question != 0 and task.asked_by == session_id
    return count >= LISTS_MAX or own_count >= SESSION_LISTS_MAX


cdef inline bint is_gateways_list(
    const State* state, const Session* session, const OrderRecord* record, uint32_t asker_id
) noexcept nogil:
    """Whether a gateway's session asks for a list in its own name, which needs no permission."""
    return (
        asker_id == record.session_id and session.options & OPTION_ASKS_FOR_OTHERS != 0
        and record.kind == COMMAND_ORDER_STATUS_QUERY and record.policy & POLICY_WHOLE_ACCOUNT != 0
        and state.numbers.rule_version >= RULES_GATEWAY_LISTS
    )

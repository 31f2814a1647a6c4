/* Forces the functions between `apply_entry` and a plain order inline.
 *
 * They are close to gcc's limit for inlining, so an unrelated change can turn one into a call,
 * which costs each order 3%. Cython has no syntax for attributes, so these declarations use the
 * names that it generates. */

#ifndef QUORATE_PLAIN_PATH_H
#define QUORATE_PLAIN_PATH_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* The debug build passes the general path's result for an order that the fast path accepts. */
__attribute__((unused)) static void quorate_require_accepted(uint8_t reason)
{
    if (reason == 0)
        return;
    fprintf(stderr,
            "The fast path in oms/_core/trading/plain.pxd accepts an order that the general path "
            "rejects with reason %d. Move the check to check_order_limits, or set a gate bit for "
            "it (docs/extending.md, Add a risk check).\n",
            reason);
    fflush(stderr);
    abort();
}

typedef struct __pyx_t_3oms_5_core_5state_5state_State QuorateState;
typedef struct __pyx_t_3oms_5_core_5state_8sessions_Session QuorateSession;
typedef struct __pyx_t_3oms_5_core_6layout_10vocabulary_CommandRecord QuorateCommand;
typedef struct __pyx_t_3oms_5_core_6layout_10vocabulary_OrderRecord QuorateOrder;

#define QUORATE_INLINED __attribute__((always_inline, unused)) static inline

QUORATE_INLINED int __pyx_f_3oms_5_core_8dispatch_apply_command(
    QuorateState *, const QuorateCommand *);

QUORATE_INLINED int __pyx_f_3oms_5_core_8dispatch_apply_order_command(
    QuorateState *, const QuorateOrder *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_6orders_new_order(
    QuorateState *, QuorateSession *, const QuorateOrder *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_5plain_enter_plainly(
    QuorateState *, QuorateSession *, const QuorateOrder *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_7changes_replace_order(
    QuorateState *, QuorateSession *, const QuorateOrder *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_7changes_cancel_order(
    QuorateState *, QuorateSession *, const QuorateOrder *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_5plain_cancel_plainly(
    QuorateState *, QuorateSession *, uint32_t *, const QuorateOrder *);

#endif

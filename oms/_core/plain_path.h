/* Forces the functions between `apply_entry` and a plain order inline.
 *
 * They are close to gcc's limit for inlining, so an unrelated change can turn one into a call,
 * which costs each order 3%. Cython has no syntax for attributes, so these declarations use the
 * names that it generates. */

#ifndef QUORATE_PLAIN_PATH_H
#define QUORATE_PLAIN_PATH_H

struct __pyx_t_3oms_5_core_5state_5state_State;
struct __pyx_t_3oms_5_core_5state_8sessions_Session;
struct __pyx_t_3oms_5_core_6layout_10vocabulary_OrderRecord;

#define QUORATE_INLINED __attribute__((always_inline, unused)) static inline

QUORATE_INLINED int __pyx_f_3oms_5_core_8dispatch_apply_order_command(
    struct __pyx_t_3oms_5_core_5state_5state_State *,
    const struct __pyx_t_3oms_5_core_6layout_10vocabulary_OrderRecord *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_6orders_new_order(
    struct __pyx_t_3oms_5_core_5state_5state_State *,
    struct __pyx_t_3oms_5_core_5state_8sessions_Session *,
    const struct __pyx_t_3oms_5_core_6layout_10vocabulary_OrderRecord *);

QUORATE_INLINED int __pyx_f_3oms_5_core_7trading_5plain_enter_plainly(
    struct __pyx_t_3oms_5_core_5state_5state_State *,
    struct __pyx_t_3oms_5_core_5state_8sessions_Session *,
    const struct __pyx_t_3oms_5_core_6layout_10vocabulary_OrderRecord *);

#endif

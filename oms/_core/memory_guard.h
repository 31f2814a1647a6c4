/* Decides what happens when the system refuses memory. Included by machine.h.
 *
 * The engine's functions cannot return an error, and a check after each of them would slow every
 * order. A failed allocation therefore jumps to the innermost `quorate_guarded`, or aborts the
 * process if there is none. The caller holds the interpreter's lock, and guarded code never calls
 * Python, so one guard serves all threads.
 */
#ifndef QUORATE_MEMORY_GUARD_H
#define QUORATE_MEMORY_GUARD_H

#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#define QUORATE_SCRATCH_MAX 32

static sigjmp_buf *quorate_guard;

/* The temporary arrays that are in use, which a jump would otherwise leak. */
static void *quorate_scratch[QUORATE_SCRATCH_MAX];
static unsigned quorate_scratch_count;

/* Handle a failed allocation: jump to the innermost guard, or else print a message and abort.
 * oms/datadir/last_words.py recognizes that message. */
__attribute__((noreturn, noinline, cold, unused)) static void quorate_lack_memory(void)
{
    if (quorate_guard != NULL)
        siglongjmp(*quorate_guard, 1);
    fputs("Cannot allocate memory for the matching engine\n", stderr);
    fflush(stderr);
    abort();
}

static inline void quorate_require_memory(int is_allocated)
{
    if (__builtin_expect(!is_allocated, 0))
        quorate_lack_memory();
}

/* Call work(job). Return 0 if it was cut short by a lack of memory, and 1 otherwise. */
__attribute__((unused)) static int quorate_guarded(void (*work)(void *), void *job)
{
    sigjmp_buf *const outer = quorate_guard;
    const unsigned outer_scratch = quorate_scratch_count;
    sigjmp_buf here;
    if (sigsetjmp(here, 0) != 0) {
        quorate_guard = outer;
        while (quorate_scratch_count > outer_scratch)
            free(quorate_scratch[--quorate_scratch_count]);
        return 0;
    }
    quorate_guard = &here;
    work(job);
    quorate_guard = outer;
    return 1;
}

/* Allocate a zeroed array that is released before the present call of the engine ends. */
__attribute__((noinline, unused)) static void *quorate_take_scratch(size_t count, size_t size)
{
    void *const array = calloc(count, size);
    quorate_require_memory(array != NULL);
    INVARIANT(quorate_scratch_count < QUORATE_SCRATCH_MAX);
    quorate_scratch[quorate_scratch_count++] = array;
    return array;
}

__attribute__((noinline, unused)) static void quorate_release_scratch(void *array)
{
    unsigned at = 0;
    while (at < quorate_scratch_count && quorate_scratch[at] != array)
        at++;
    INVARIANT(at < quorate_scratch_count);
    quorate_scratch[at] = quorate_scratch[--quorate_scratch_count];
    free(array);
}

#endif

/* Runs quorate_stretch on Linux as it is compiled for a system without mremap.
 * test_macos_build.py builds and runs this program, which aborts if a check fails. */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#undef MREMAP_MAYMOVE
#pragma GCC poison mremap
#include "machine.h"

#define ARRAYS 70 /* The arrays begin at each of the 64 offsets within a page. */

/* Return 1 if the page of `address` takes memory, 0 if it does not, and -1 if it is not mapped. */
static int residence(const void *address)
{
    const uintptr_t page = (uintptr_t)address & ~((uintptr_t)sysconf(_SC_PAGESIZE) - 1);
    unsigned char state;
    if (mincore((void *)page, 1, &state) == 0)
        return state & 1;
    INVARIANT(errno == ENOMEM);
    return -1;
}

static void check_contents(size_t before, size_t after)
{
    unsigned char *const old = quorate_stretch(NULL, 0, before);
    for (size_t at = 0; at < before; at++)
        old[at] = at % 251 + 1;
    unsigned char *const array = quorate_stretch(old, before, after);
    INVARIANT(residence(old) == -1 && residence(old + before - 1) == -1);
    INVARIANT((uintptr_t)array % QUORATE_LINE == 0);
    for (size_t at = 0; at < after; at++)
        INVARIANT(array[at] == (at < before ? at % 251 + 1 : 0));
    memset(array, 1, after);
    quorate_release(array, after);
    INVARIANT(residence(array) == -1 && residence(array + after - 1) == -1);
}

static void check_that_unused_pages_take_no_memory(void)
{
    const size_t size = (size_t)1 << 20;
    char *array = quorate_take(size);
    array[0] = array[size - 1] = 1;
    array = quorate_stretch(array, size, 2 * size);
    INVARIANT(residence(array) == 1 && residence(array + size / 2) == 0);
    INVARIANT(array[0] == 1 && array[size - 1] == 1);
    quorate_release(array, 2 * size);
}

int main(void)
{
    size_t count;
    (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); /* A huge page would be resident as a whole. */
    for (count = 0; count < ARRAYS; count++)
        check_contents(1 + count * 819, 1 + count * 5000);
    check_that_unused_pages_take_no_memory();
    printf("%zu arrays grew.\n", count);
    return 0;
}

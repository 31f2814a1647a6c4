/* Writes data to a file in a child process, which has the engine's memory as of the fork, and ends.
 * Included by engine.pyx through aside.pxd.
 *
 * The child has only the calling thread: it must not use Python, and it runs only this file and the
 * snapshot writer (the C library's fork() keeps malloc usable). It has no open file but that one
 * and no signal handlers, and runs at a lower priority. On Linux it dies with the thread that made
 * it. On other systems it outlives that thread until it has written the file. It inherits that
 * thread's CPUs, so a pinned caller must move it (oms/venue/node/recovery/state_copy.py).
 */
#ifndef QUORATE_ASIDE_H
#define QUORATE_ASIDE_H

#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#include <sys/syscall.h>
#endif

#define QUORATE_ASIDE_FD 3 /* the file's number in the child; below it only stderr */
#define QUORATE_PIECE_BYTES ((size_t)2 << 20)

#ifdef __APPLE__
/* sysconf returns the process's own limit, which may be LONG_MAX. This applies the kernel's too. */
int getdtablesize(void); /* <unistd.h> omits it if _POSIX_C_SOURCE is defined. */
#define QUORATE_OPEN_MAX getdtablesize()
/* write fails with EINVAL if the size exceeds INT_MAX. */
#define QUORATE_WRITE_SIZE(bytes) ((bytes) < INT32_MAX ? (bytes) : INT32_MAX)
#else
#define QUORATE_OPEN_MAX sysconf(_SC_OPEN_MAX)
#define QUORATE_WRITE_SIZE(bytes) (bytes)
#endif

__attribute__((unused)) static void quorate_close_from(int first)
{
#ifdef SYS_close_range
    if (syscall(SYS_close_range, (unsigned)first, ~0u, 0u) == 0)
        return;
#endif
    for (long fd = first, end = QUORATE_OPEN_MAX; fd < end; fd++)
        (void)close((int)fd);
}

/* Like fork(): 0 in the child, which can only write to QUORATE_ASIDE_FD. */
__attribute__((unused)) static int quorate_fork_aside(int file)
{
    const pid_t parent = getpid();
    sigset_t all, before;
    pid_t child;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    child = fork();
    if (child != 0) {
        (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
        return child;
    }
#ifdef __linux__
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
    if (getppid() != parent)
        _exit(1); /* it ended before the line above took effect */
    if (file != QUORATE_ASIDE_FD && dup2(file, QUORATE_ASIDE_FD) < 0)
        _exit(1);
    (void)close(0);
    (void)close(1);
    quorate_close_from(QUORATE_ASIDE_FD + 1);
    (void)!nice(5);
    return 0;
}

/* Write the data and end the child, with status 0 if all of it is in the file. */
__attribute__((noreturn, unused)) static void quorate_end_aside(const void *data, size_t bytes)
{
    const char *at = (const char *)data;
    while (bytes) {
        ssize_t done = write(QUORATE_ASIDE_FD, at, QUORATE_WRITE_SIZE(bytes));
        if (done <= 0)
            _exit(1);
        at += done;
        bytes -= (size_t)done;
    }
    _exit(0);
}

/* After a fork the kernel splits large pages when they are written: join them again, piece by
 * piece. Only advice; Linux before 6.1 ignores it, and other systems have no such call. */
__attribute__((unused)) static void quorate_join_pages(void *pages, size_t bytes)
{
#ifdef __linux__
#ifndef MADV_COLLAPSE
#define MADV_COLLAPSE 25
#endif
    const uintptr_t last_byte = QUORATE_PIECE_BYTES - 1;
    const uintptr_t first = ((uintptr_t)pages + last_byte) & ~last_byte;
    const uintptr_t end = (uintptr_t)pages + bytes;
    for (uintptr_t at = first; at + QUORATE_PIECE_BYTES <= end; at += QUORATE_PIECE_BYTES)
        (void)madvise((void *)at, QUORATE_PIECE_BYTES, MADV_COLLAPSE);
#else
    (void)pages;
    (void)bytes;
#endif
}

#endif

// Logs the CPU time of each long turn of a process's main loop. bench_pauses.py preloads it.
//
// A turn lasts from one wait to the next. A gateway waits in epoll_pwait, and a node in a poll of
// several descriptors. ZeroMQ's own polls have one descriptor, and do not end a turn.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#ifndef LOGGED_US
#define LOGGED_US 500
#endif

static __thread long began_us;

static long read_us(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void end_turn(void)
{
    long used_us = read_us(CLOCK_THREAD_CPUTIME_ID) - began_us;
    if (used_us >= LOGGED_US) {
        int file = open(getenv("TURN_LOG"), O_WRONLY | O_APPEND | O_CREAT, 0600);
        dprintf(file, "%d %ld %ld\n", gettid(), read_us(CLOCK_MONOTONIC), used_us);
        close(file);
    }
}

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    static int (*real)(struct pollfd *, nfds_t, int);
    if (!real)
        real = dlsym(RTLD_NEXT, "poll");
    if (count < 2)
        return real(fds, count, timeout_ms);
    end_turn();
    int result = real(fds, count, timeout_ms);
    began_us = read_us(CLOCK_THREAD_CPUTIME_ID);
    return result;
}

int epoll_pwait(int fd, struct epoll_event *events, int count, int timeout_ms, const sigset_t *mask)
{
    static int (*real)(int, struct epoll_event *, int, int, const sigset_t *);
    if (!real)
        real = dlsym(RTLD_NEXT, "epoll_pwait");
    end_turn();
    int result = real(fd, events, count, timeout_ms, mask);
    began_us = read_us(CLOCK_THREAD_CPUTIME_ID);
    return result;
}

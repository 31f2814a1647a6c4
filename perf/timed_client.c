// Sends prepared OUCH and FIX requests on connected sockets, and times their responses.
//
// timed_client.py builds this file as a library, and mirrors its structures and codes. The client
// shares the cores with the venue, so it does as little as it can: it sleeps until a request is due
// or a response arrives, and examines only the type and the executed quantity of a response.

#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { OUCH, FIX };
enum { ACCEPTED, REPLACED, CANCELED, REJECTED, EXECUTED_QTY, COUNTERS };
enum { DONE, TIMED_OUT, DISCONNECTED, UNEXPECTED, INTERRUPTED };
enum { INPUT_BYTES = 1 << 16, READY_MAX = 64, SECOND_NS = 1000000000, SOH = 1 };

typedef struct {
    // The caller sets these fields.
    int64_t fd, protocol;
    const char *requests;
    const int64_t *offsets; // Request n is between offsets[n] and offsets[n + 1].
    int64_t request_count, response_count, executed_qty;
    int64_t *requested_ns; // The client stores the time from which each request's wait counts.
    int64_t *responded_ns; // The client stores the arrival time of each response.
    // These fields start at zero.
    int64_t released, written_bytes, responses, is_blocked, is_complete;
    int64_t counters[COUNTERS];
    int64_t input_bytes;
    unsigned char input[INPUT_BYTES];
} Connection;

typedef struct {
    Connection *connections;
    int64_t connection_count;
    // With a schedule, the connection senders[n] sends its next request at due_ns[n]. Without one,
    // each connection keeps `window` requests in flight. All times count from the round's start.
    const int64_t *senders, *due_ns;
    int64_t schedule_count, window;
    int64_t silence_ns;       // The round fails if it waits this long for a response.
    int64_t counts_only_new;  // Only a response to a new order counts as a response.
    int64_t failed;           // The client stores the connection that has ended the round.
    int64_t poller, began_ns; // The client stores its epoll descriptor and its start.
} Round;

static int64_t elapsed_ns(const Round *round)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * (int64_t)SECOND_NS + time.tv_nsec - round->began_ns;
}

// ---- responses

static int count_response(const Round *round, Connection *one, int counter, int64_t now_ns)
{
    one->counters[counter]++;
    if (round->counts_only_new && counter != ACCEPTED && counter != REJECTED)
        return DONE;
    if (one->responses == one->response_count)
        return UNEXPECTED;
    one->responded_ns[one->responses++] = now_ns;
    return DONE;
}

// Returns the position of a type in a protocol's list of the four types of response, or -1.
static int counter_of(const char *types, int type)
{
    const char *found = memchr(types, type, REJECTED + 1);
    return found ? found - types : -1;
}

// Both parsers examine the first unit of the input, which is a SoupBinTCP packet or a FIX field.
// They return its size, 0 if it is incomplete, or -1 if the unit ends the round.

static long parse_packet(const Round *round, Connection *one, const unsigned char *packet,
                         long size, int64_t now_ns)
{
    if (size < 2)
        return 0;
    long length = 2 + (packet[0] << 8 | packet[1]);
    if (size < length)
        return 0;
    if (length < 4 || packet[2] != 'S')
        return length;
    int counter = counter_of("AUCJ", packet[3]);
    if (counter >= 0)
        return count_response(round, one, counter, now_ns) == DONE ? length : -1;
    if (packet[3] == 'E' && length >= 20) {
        const unsigned char *qty = packet + 16;
        one->counters[EXECUTED_QTY] += (int64_t)qty[0] << 24 | qty[1] << 16 | qty[2] << 8 | qty[3];
    }
    return length;
}

static long parse_field(const Round *round, Connection *one, const unsigned char *field, long size,
                        int64_t now_ns)
{
    const unsigned char *end = memchr(field, SOH, size);
    if (!end)
        return 0;
    long length = end + 1 - field;
    if (length == 5 && !memcmp(field, "35=", 3) && memchr("359j", field[3], 4))
        return -1; // The message is a Logout, or a reject other than an ExecutionReport.
    if (length == 6 && !memcmp(field, "150=", 4)) {
        int counter = counter_of("0548", field[4]);
        if (counter >= 0 && count_response(round, one, counter, now_ns) != DONE)
            return -1;
    } else if (length > 4 && !memcmp(field, "32=", 3)) {
        int64_t qty = 0;
        for (const unsigned char *digit = field + 3; *digit >= '0' && *digit <= '9'; digit++)
            qty = 10 * qty + *digit - '0';
        one->counters[EXECUTED_QTY] += qty;
    }
    return length;
}

// After UNEXPECTED, the input begins with the unit that was not expected.
static int receive(const Round *round, Connection *one)
{
    long room = INPUT_BYTES - one->input_bytes;
    long size = recv(one->fd, one->input + one->input_bytes, room, MSG_DONTWAIT);
    if (size <= 0)
        return size < 0 && errno == EAGAIN ? DONE : DISCONNECTED;
    int64_t now_ns = elapsed_ns(round);
    long done = 0, length;
    size += one->input_bytes;
    do {
        const unsigned char *unit = one->input + done;
        length = one->protocol == OUCH ? parse_packet(round, one, unit, size - done, now_ns)
                                       : parse_field(round, one, unit, size - done, now_ns);
        done += length > 0 ? length : 0;
    } while (length > 0);
    one->input_bytes = size - done;
    memmove(one->input, one->input + done, one->input_bytes);
    return length < 0 || one->input_bytes == INPUT_BYTES ? UNEXPECTED : DONE;
}

// ---- requests

static void watch(const Round *round, Connection *one, int operation)
{
    struct epoll_event event = {EPOLLIN | (one->is_blocked ? EPOLLOUT : 0), {.ptr = one}};
    epoll_ctl(round->poller, operation, one->fd, &event);
}

// Writes the released requests as far as the socket takes them. A full socket never stops the
// schedule or the reading of responses.
static int flush(const Round *round, Connection *one)
{
    long size = one->offsets[one->released] - one->written_bytes;
    if (!size)
        return DONE;
    const char *data = one->requests + one->written_bytes;
    long sent = send(one->fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN)
        return DISCONNECTED;
    one->written_bytes += sent > 0 ? sent : 0;
    if (one->is_blocked != (sent < size)) {
        one->is_blocked = sent < size;
        watch(round, one, EPOLL_CTL_MOD);
    }
    return DONE;
}

static int fill_window(const Round *round, Connection *one)
{
    int64_t now_ns = elapsed_ns(round);
    int64_t end = round->window ? one->responses + round->window : 0;
    while (one->released < one->request_count && one->released < end)
        one->requested_ns[one->released++] = now_ns;
    return flush(round, one);
}

// ---- the round

// Returns the change in the number of complete connections. A connection is not complete within a
// packet, because its next round would begin with the rest of that packet.
static int update_completion(Connection *one)
{
    int was_complete = one->is_complete;
    one->is_complete = one->responses == one->response_count && !one->input_bytes &&
                       one->counters[EXECUTED_QTY] >= one->executed_qty;
    return one->is_complete - was_complete;
}

// Returns the number of ready connections, or -1 after a signal. ppoll does the waiting, because
// the timeout of epoll_wait is in whole milliseconds.
static int wait_until(const Round *round, int64_t until_ns, struct epoll_event *ready)
{
    int64_t left_ns = until_ns - elapsed_ns(round);
    if (left_ns > 0) {
        struct pollfd poller = {round->poller, POLLIN, 0};
        struct timespec timeout = {left_ns / SECOND_NS, left_ns % SECOND_NS};
        int count = ppoll(&poller, 1, &timeout, NULL);
        if (count <= 0)
            return count;
    }
    return epoll_wait(round->poller, ready, READY_MAX, 0);
}

static int run(Round *round)
{
    int64_t next = 0, incomplete = round->connection_count, progress_ns = 0;
    for (round->failed = 0; round->failed < round->connection_count; round->failed++) {
        Connection *one = round->connections + round->failed;
        incomplete -= update_completion(one);
        if (fill_window(round, one) != DONE)
            return DISCONNECTED;
    }
    while (incomplete || next < round->schedule_count) {
        for (int64_t now_ns = elapsed_ns(round);
             next < round->schedule_count && round->due_ns[next] <= now_ns; next++) {
            Connection *one = round->connections + (round->failed = round->senders[next]);
            one->requested_ns[one->released++] = round->due_ns[next];
            progress_ns = now_ns;
            if (!one->is_blocked && flush(round, one) != DONE)
                return DISCONNECTED;
        }
        int has_next = next < round->schedule_count;
        int64_t until_ns = has_next ? round->due_ns[next] : progress_ns + round->silence_ns;
        struct epoll_event ready[READY_MAX];
        int count = wait_until(round, until_ns, ready);
        if (count < 0)
            return INTERRUPTED;
        for (int place = 0; place < count; place++) {
            Connection *one = ready[place].data.ptr;
            int64_t responses = one->responses;
            int result = ready[place].events == EPOLLOUT ? DONE : receive(round, one);
            round->failed = one - round->connections;
            if (result != DONE || (result = fill_window(round, one)) != DONE)
                return result;
            if (one->responses > responses) // Heartbeats are not progress.
                progress_ns = one->responded_ns[one->responses - 1];
            incomplete -= update_completion(one);
        }
        if (incomplete && !has_next && elapsed_ns(round) >= progress_ns + round->silence_ns)
            return TIMED_OUT;
    }
    return DONE;
}

int play(Round *round)
{
    // The default slack would send each request up to 50 microseconds late. Child processes inherit
    // the setting, so it is restored before the next venue starts.
    int slack_ns = prctl(PR_GET_TIMERSLACK);
    prctl(PR_SET_TIMERSLACK, 1);
    round->poller = epoll_create1(EPOLL_CLOEXEC);
    for (int64_t place = 0; place < round->connection_count; place++)
        watch(round, round->connections + place, EPOLL_CTL_ADD);
    round->began_ns = 0;
    round->began_ns = elapsed_ns(round);
    int result = run(round);
    close(round->poller);
    prctl(PR_SET_TIMERSLACK, slack_ns);
    return result;
}

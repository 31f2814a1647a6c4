// What an order has to wait for on this machine, whatever the program: the way through the venue,
// with nothing in it.
//
//     floor gateway PORT LEADER_PORT
//     floor leader PORT LOG FOLLOWER_PORT FOLLOWER_PORT
//     floor follower PORT LOG
//
// Built and started by floor.py. Processes, sockets and promise are the product's: an order goes to
// the leader by PUSH, into an entry of three logs, one entry on its way, and back by PUB once two
// disks have it. There are no checks, no engine, and no cipher but ZeroMQ's own. Records have the
// product's sizes. A cancel takes the same way as an order.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// Of zmq.h, which comes with no Python package; the library does.
void *zmq_ctx_new(void);
void *zmq_socket(void *, int);
int zmq_setsockopt(void *, int, const void *, size_t);
int zmq_getsockopt(void *, int, void *, size_t *);
int zmq_bind(void *, const char *);
int zmq_connect(void *, const char *);
int zmq_send(void *, const void *, size_t, int);
int zmq_recv(void *, void *, size_t, int);
enum { PUB = 1, SUB = 2, PULL = 7, PUSH = 8 };
enum { SUBSCRIBE = 6, FD = 14, EVENTS = 15, LINGER = 17 };
enum { CURVE_SERVER = 47, CURVE_PUBLICKEY = 48, CURVE_SECRETKEY = 49, CURVE_SERVERKEY = 50 };
enum { READABLE = 1, DONT_WAIT = 1, KEY_BYTES = 41 };

enum {
    COMMAND_BYTES = 160,
    EVENT_BYTES = 128,
    BATCH_COMMANDS = 1024,
    ROOM = 4 << 20,
    MESSAGE_BYTES = 1 << 20,
    LOG_BYTES = 8 << 20,
    ANSWER_BYTES = 68, // a packet with OUCH's Accepted
    NUMBER_AT = 12,    // in it: the order's number
    CLIENTS_MAX = 16,
    READ_BYTES = 1 << 16,
};

typedef struct {
    uint64_t index;
    uint32_t commands;
    char rest[36];
} Head; // of an entry: 48 bytes

typedef struct {
    int file;
    off_t at;
} Log;

// The part of a command that its event repeats.
typedef struct {
    char number[4];
    char client;
    char answer_type;
} Origin;

typedef struct {
    unsigned char data[READ_BYTES];
    long size;
} Input;

static void check(int is_good, const char *what)
{
    if (!is_good) {
        perror(what);
        exit(1);
    }
}

// ---- TCP

static struct sockaddr_in address(int port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int at_once(int socket)
{
    int one = 1;
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    fcntl(socket, F_SETFL, O_NONBLOCK);
    return socket;
}

static int listening(int port)
{
    int one = 1, door = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in own = address(port);
    setsockopt(door, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    check(!bind(door, (void *)&own, sizeof own) && !listen(door, CLIENTS_MAX), "listen");
    return door;
}

static int accepted(int door)
{
    int other = accept(door, NULL, NULL);
    check(other >= 0, "accept");
    return at_once(other);
}

static int connected(int port)
{
    struct sockaddr_in there = address(port);
    for (int attempt = 0; attempt < 500; attempt++) {
        int own = socket(AF_INET, SOCK_STREAM, 0);
        if (!connect(own, (void *)&there, sizeof there))
            return at_once(own);
        close(own);
        usleep(10000);
    }
    check(0, "connect");
    return -1;
}

static void put(int socket, const char *data, long size)
{
    while (size) {
        long sent = write(socket, data, size);
        if (sent < 0) {
            check(errno == EAGAIN, "write");
            struct pollfd room = {socket, POLLOUT, 0};
            poll(&room, 1, -1);
        } else {
            data += sent;
            size -= sent;
        }
    }
}

static long get(int socket, void *data, long room)
{
    long size = read(socket, data, room);
    if (!size)
        exit(0); // the other end is gone
    check(size > 0 || errno == EAGAIN, "read");
    return size < 0 ? 0 : size;
}

// ---- ZeroMQ

static void *zmq_end(void *context, int kind, int port, int is_server)
{
    int zero = 0, one = 1;
    char place[32], *public = getenv("FLOOR_PUBLIC"), *secret = getenv("FLOOR_SECRET");
    void *end = zmq_socket(context, kind);
    zmq_setsockopt(end, LINGER, &zero, sizeof zero);
    zmq_setsockopt(end, CURVE_PUBLICKEY, public, KEY_BYTES);
    zmq_setsockopt(end, CURVE_SECRETKEY, secret, KEY_BYTES);
    if (is_server)
        zmq_setsockopt(end, CURVE_SERVER, &one, sizeof one);
    else
        zmq_setsockopt(end, CURVE_SERVERKEY, public, KEY_BYTES);
    if (kind == SUB)
        zmq_setsockopt(end, SUBSCRIBE, "", 0);
    snprintf(place, sizeof place, "tcp://127.0.0.1:%d", port);
    check(!(is_server ? zmq_bind(end, place) : zmq_connect(end, place)), place);
    return end;
}

static int zmq_option(void *end, int option)
{
    int value;
    size_t size = sizeof value;
    zmq_getsockopt(end, option, &value, &size);
    return value;
}

static int has_message(void *end) { return zmq_option(end, EVENTS) & READABLE; }

static long messages(void *end, char *data, long room)
{
    long size = 0;
    while (room - size >= MESSAGE_BYTES && has_message(end)) {
        int more = zmq_recv(end, data + size, MESSAGE_BYTES, DONT_WAIT);
        size += more > 0 ? more : 0;
    }
    return size;
}

// ---- the log

static Log new_log(const char *path)
{
    char *zeros = calloc(1, LOG_BYTES); // blocks that exist: a sync writes data alone
    Log log = {open(path, O_RDWR | O_CREAT | O_TRUNC, 0600), 0};
    check(write(log.file, zeros, LOG_BYTES) == LOG_BYTES && !fsync(log.file), path);
    free(zeros);
    return log;
}

static void append(Log *log, const char *data, long size)
{
    if (log->at + size > LOG_BYTES)
        log->at = 0;
    check(pwrite(log->file, data, size, log->at) == size, "append");
    log->at += size;
}

// ---- the processes

static void follow(int port, const char *path)
{
    Log log = new_log(path);
    int leader = accepted(listening(port));
    char *data = malloc(ROOM);
    struct pollfd ready = {leader, POLLIN, 0};
    for (long have = 0;;) {
        poll(&ready, 1, -1);
        have += get(leader, data + have, ROOM - have);
        uint64_t last = 0;
        long done = 0;
        while (have - done >= (long)sizeof(Head)) {
            Head *head = (Head *)(data + done);
            long size = sizeof *head + head->commands * COMMAND_BYTES;
            if (have - done < size)
                break;
            append(&log, data + done, size);
            last = head->index;
            done += size;
        }
        memmove(data, data + done, have -= done);
        if (last) {
            check(!fdatasync(log.file), "fdatasync");
            put(leader, (char *)&last, sizeof last);
        }
    }
}

static void lead(int port, const char *path, int first, int second)
{
    Log log = new_log(path);
    int followers[2] = {connected(first), connected(second)};
    void *context = zmq_ctx_new();
    void *pull = zmq_end(context, PULL, port, 1), *pub = zmq_end(context, PUB, port + 1, 1);
    char *waiting = malloc(ROOM), *events = calloc(BATCH_COMMANDS, EVENT_BYTES);
    char *entry = malloc(sizeof(Head) + BATCH_COMMANDS * COMMAND_BYTES);
    Head *head = memset(entry, 0, sizeof *head);
    int is_on_its_way = 0;
    struct pollfd ready[3] = {
        {zmq_option(pull, FD), POLLIN, 0}, {followers[0], POLLIN, 0}, {followers[1], POLLIN, 0}};
    for (long have = 0;;) {
        if (!has_message(pull))
            poll(ready, 3, -1);
        have += messages(pull, waiting + have, ROOM - have);
        for (int i = 0; i < 2; i++) {
            uint64_t held[64];
            long size = get(followers[i], held, sizeof held);
            if (size && held[size / sizeof *held - 1] == head->index && is_on_its_way) {
                const char *command = entry + sizeof *head;
                for (uint32_t one = 0; one < head->commands; one++, command += COMMAND_BYTES)
                    memcpy(events + one * EVENT_BYTES, command, sizeof(Origin));
                zmq_send(pub, events, head->commands * EVENT_BYTES, DONT_WAIT);
                is_on_its_way = 0;
            }
        }
        if (have < COMMAND_BYTES || is_on_its_way)
            continue;
        long count = have / COMMAND_BYTES;
        head->commands = count < BATCH_COMMANDS ? count : BATCH_COMMANDS;
        head->index++;
        long size = head->commands * COMMAND_BYTES;
        memcpy(entry + sizeof *head, waiting, size);
        memmove(waiting, waiting + size, have -= size);
        append(&log, entry, sizeof *head + size);
        for (int i = 0; i < 2; i++)
            put(followers[i], entry, sizeof *head + size);
        check(!fdatasync(log.file), "fdatasync");
        is_on_its_way = 1;
    }
}

// Turns a client's complete packets into commands, and returns their size.
static long read_commands(int socket, int client, Input *input, char *commands)
{
    long done = 0, size = 0;
    input->size += get(socket, input->data + input->size, READ_BYTES - input->size);
    while (input->size - done >= 2) {
        unsigned char *packet = input->data + done;
        long length = 2 + (packet[0] << 8 | packet[1]);
        if (input->size - done < length)
            break;
        if (packet[2] == 'L') { // a login: accepted, of any session
            char answer[33] = {0, 31, 'A'};
            put(socket, memset(answer + 3, ' ', 30) - 3, sizeof answer);
        } else if (packet[2] == 'U' && (packet[3] == 'O' || packet[3] == 'X')) {
            Origin *origin = memset(commands + size, 0, COMMAND_BYTES);
            memcpy(origin->number, packet + 4, sizeof origin->number);
            origin->client = client;
            origin->answer_type = packet[3] == 'O' ? 'A' : 'C';
            size += COMMAND_BYTES;
        }
        done += length;
    }
    memmove(input->data, input->data + done, input->size -= done);
    return size;
}

// Answers one client's events with one write.
static void answer(int socket, int client, const char *events, long events_size, char *answers)
{
    long size = 0;
    for (long at = 0; at < events_size; at += EVENT_BYTES) {
        const Origin *origin = (const Origin *)(events + at);
        if (origin->client != client)
            continue;
        memset(answers + size, 0, ANSWER_BYTES);
        memcpy(answers + size, (char[]){0, ANSWER_BYTES - 2, 'S', origin->answer_type}, 4);
        memcpy(answers + size + NUMBER_AT, origin->number, sizeof origin->number);
        size += ANSWER_BYTES;
    }
    put(socket, answers, size);
}

static void serve(int port, int leader)
{
    static Input inputs[CLIENTS_MAX];
    void *context = zmq_ctx_new();
    void *push = zmq_end(context, PUSH, leader, 0), *sub = zmq_end(context, SUB, leader + 1, 0);
    char *commands = malloc(ROOM), *events = malloc(ROOM), *answers = malloc(ROOM);
    struct pollfd ready[2 + CLIENTS_MAX] = {
        {zmq_option(sub, FD), POLLIN, 0}, {listening(port), POLLIN, 0}};
    struct pollfd *door = &ready[1], *clients = &ready[2];
    for (int count = 0;;) {
        poll(ready, 2 + count, has_message(sub) ? 0 : -1);
        for (int one = 0; one < count; one++) {
            if (!clients[one].revents)
                continue;
            long size = read_commands(clients[one].fd, one, &inputs[one], commands);
            if (size)
                zmq_send(push, commands, size, DONT_WAIT);
        }
        long size = messages(sub, events, ROOM);
        for (int one = 0; one < count; one++)
            answer(clients[one].fd, one, events, size, answers);
        if (door->revents && count < CLIENTS_MAX)
            clients[count++] = (struct pollfd){accepted(door->fd), POLLIN, 0};
    }
}

int main(int count, char **words)
{
    if (count == 4 && !strcmp(words[1], "gateway"))
        serve(atoi(words[2]), atoi(words[3]));
    if (count == 4 && !strcmp(words[1], "follower"))
        follow(atoi(words[2]), words[3]);
    if (count == 6 && !strcmp(words[1], "leader"))
        lead(atoi(words[2]), words[3], atoi(words[4]), atoi(words[5]));
    return 2;
}

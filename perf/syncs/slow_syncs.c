// Delays the syncs of the nodes n1 to n3. disks.py preloads it, and sets the delays in a file.

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { NODE_COUNT = 3 };

struct disk {
    double median_s, sigma, pause_s, longest_s;
};

static volatile struct disk *disks;

__attribute__((constructor)) static void map_disks(void)
{
    int file = open(getenv("SLOW_SYNCS"), O_RDWR);
    disks = mmap(NULL, NODE_COUNT * sizeof *disks, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
}

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

static volatile struct disk *disk_of(int fd)
{
    char link[40], path[512] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    char *name = readlink(link, path, sizeof path - 1) > 0 ? strstr(path, "/venue/n") : NULL;
    int number = name ? atoi(name + strlen("/venue/n")) : 0;
    return number >= 1 && number <= NODE_COUNT ? disks + number - 1 : NULL;
}

// The duration is log-normal. A sync that would end in the pause of a second ends after the pause.
static void wait_for(volatile struct disk *disk, double began_s)
{
    static __thread unsigned short seed[3];
    if (!seed[2]) {
        seed[2] = disk - disks + 1;
        prctl(PR_SET_TIMERSLACK, 1);
    }
    double normal = sqrt(-2 * log(1 - erand48(seed))) * cos(2 * M_PI * erand48(seed));
    double end_s = began_s + disk->median_s * exp(disk->sigma * normal);
    end_s += fmax(0, disk->pause_s - fmod(end_s, 1));
    struct timespec end = {(time_t)end_s, (long)(fmod(end_s, 1) * 1e9)};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {
    }
}

int fdatasync(int fd)
{
    double began_s = now_s();
    volatile struct disk *disk = disk_of(fd);
    if (disk && disk->median_s)
        wait_for(disk, began_s);
    int result = syscall(SYS_fdatasync, fd);
    if (disk)
        disk->longest_s = fmax(disk->longest_s, now_s() - began_s);
    return result;
}

"""A wall clock that a test sets for all the processes that it starts, including their C code."""

import ctypes
import mmap
import os
import subprocess
import time
from datetime import datetime
from pathlib import Path

_SOURCE = """
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile long *shift_ns;

__attribute__((constructor)) static void map_shift(void) {
    int file = open(SHIFT_FILE, O_RDONLY);
    shift_ns = mmap(NULL, sizeof(long), PROT_READ, MAP_SHARED, file, 0);
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = syscall(SYS_clock_gettime, clock, now);
    if (!result && clock == CLOCK_REALTIME && shift_ns) {
        long ns = now->tv_sec * 1000000000L + now->tv_nsec + *shift_ns;
        now->tv_sec = ns / 1000000000L;
        now->tv_nsec = ns % 1000000000L;
    }
    return result;
}
"""


class ShiftedClock:
    """A process with `environment` has this clock. It requires Linux and a C compiler."""

    def __init__(self, folder: Path) -> None:
        shift, library = folder / "shift", folder / "shifted_clock.so"
        shift.write_bytes(bytes(8))
        with shift.open("r+b") as file:
            self._shift_ns = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 0))
        options = ["-std=gnu23", "-shared", "-fPIC", f'-DSHIFT_FILE="{shift}"']
        command = ["cc", *options, "-o", library, "-xc", "-"]
        subprocess.run(command, input=_SOURCE, text=True, check=True)
        self.environment = os.environ | {"LD_PRELOAD": str(library)}

    def set(self, moment: datetime) -> None:
        """Step the clock, as after a sleep of the host. The clock then continues to run."""
        self._shift_ns.value = round(moment.timestamp() * 1e9) - time.time_ns()

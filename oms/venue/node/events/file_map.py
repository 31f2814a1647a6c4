"""A file's bytes as an array that takes no descriptor.

Called by the event log, whose map is made anew as the file grows: Python's own `mmap` keeps a copy
of the descriptor, and a process that has none left must still read what it has written.
"""

import ctypes
import mmap
import os
import weakref
from typing import Final

import numpy as np
import numpy.typing as npt

_FAILED: Final = ctypes.c_void_p(-1).value
_libc = ctypes.CDLL(None, use_errno=True)
_libc.mmap.restype = ctypes.c_void_p
_libc.mmap.argtypes = [
    ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_int64,
]  # fmt: skip
_libc.munmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t]


def map_file(fd: int, length: int) -> npt.NDArray[np.uint8]:
    """The first `length` bytes, read only, for as long as somebody holds a view on them.

    Raises: OSError.
    """
    address = _libc.mmap(None, length, mmap.PROT_READ, mmap.MAP_SHARED, fd, 0)
    if address == _FAILED:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    memory = (ctypes.c_ubyte * length).from_address(address)
    # Not at the end of the process: whoever still reads then must not fall.
    weakref.finalize(memory, _libc.munmap, address, length).atexit = False
    return np.frombuffer(memoryview(memory).toreadonly(), np.uint8)

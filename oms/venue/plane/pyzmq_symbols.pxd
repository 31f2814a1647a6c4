"""Finds C functions in pyzmq's extension module and the libraries that it links.

These are libzmq and, for CURVE, libsodium. Every caller has a fallback for a missing function.
"""

from posix.dlfcn cimport RTLD_NOW, dlopen, dlsym


cdef inline void* open_pyzmq() except? NULL:
    """Return the handle of the extension module, or NULL if it cannot be opened."""
    import os
    import sys

    import zmq.backend

    cdef bytes path = os.fsencode(sys.modules[zmq.backend.Socket.__module__].__file__)
    return dlopen(path, RTLD_NOW)


cdef inline void* find(void* library, const char* name) noexcept:
    return NULL if library == NULL else dlsym(library, name)

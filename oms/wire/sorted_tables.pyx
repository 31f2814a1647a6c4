"""Sorted tables with integer keys, in which the HTTP and gRPC gateways find an account's orders.

One large dictionary would stop the gateway whenever it is resized. A dictionary that has only
integers and orders is also skipped by the garbage collector, unlike a sorted list of its keys.
"""

from cpython.bytearray cimport PyByteArray_AS_STRING
from libc.stdint cimport INT64_MAX, INT64_MIN, int64_t
from libc.string cimport memmove

from array import array
from bisect import bisect_right
from itertools import chain

PAGE_KEYS_MAX = 1_024


cdef struct Pair:
    int64_t key
    int64_t value


cdef class PagedMap:
    cdef list _pages
    cdef list _starts  # The lowest possible key of each page except the first.
    cdef Py_ssize_t _size

    def __cinit__(self):
        self._pages, self._starts = [{}], []

    def __len__(self):
        return self._size

    def __iter__(self):
        return chain.from_iterable(map(sorted, self._pages))

    def get(self, key):
        return (<dict> self._pages[bisect_right(self._starts, key)]).get(key)

    def put(self, key, value):
        cdef Py_ssize_t number = bisect_right(self._starts, key)
        cdef dict page = self._pages[number]
        self._size -= len(page)
        page[key] = value
        self._size += len(page)
        if len(page) > PAGE_KEYS_MAX:
            keys, middle = sorted(page), len(page) // 2
            halves = [{one: page[one] for one in half} for half in (keys[:middle], keys[middle:])]
            self._pages[number : number + 1] = halves
            self._starts.insert(number, keys[middle])

    def pop(self, key):
        cdef Py_ssize_t number = bisect_right(self._starts, key)
        cdef dict page = self._pages[number]
        self._size -= len(page)
        value = page.pop(key, None)
        self._size += len(page)
        if number + 1 < len(self._pages) and len(page) < PAGE_KEYS_MAX // 4:
            following = self._pages[number + 1]
            # Merge the page into the next one to free its memory, because a dictionary does not
            # shrink by itself.
            if len(page) + len(following) <= PAGE_KEYS_MAX:
                following.update(page)
                del self._pages[number], self._starts[number]
        return value

    def beyond(self, key, *, is_descending=False):
        number = bisect_right(self._starts, key)
        for page in self._pages[number::-1] if is_descending else self._pages[number:]:
            for one in sorted(page, reverse=is_descending):
                if one < key if is_descending else one > key:
                    yield page[one]


cdef class SortedPairs:
    # The pairs are in a bytearray, which unlike an array drops its first bytes without moving the
    # others.
    cdef bytearray _data

    def __cinit__(self):
        self._data = bytearray()

    def __len__(self):
        return self._count()

    def values_of(self, key):
        # The key may be out of range, because a client can request any order ID.
        if not INT64_MIN <= key <= INT64_MAX:
            return []
        cdef int64_t wanted = key
        cdef Py_ssize_t place = self._locate(wanted, INT64_MIN)
        found = []
        while place < self._count() and self._pairs()[place].key == wanted:
            found.append(self._pairs()[place].value)
            place += 1
        return found

    def values_beyond(self, key, *, is_descending):
        border = key if is_descending else key + 1
        place = self._count() if border > INT64_MAX else self._locate(border, INT64_MIN)
        values = array("q", self._data)[1::2]
        return reversed(values[:place]) if is_descending else iter(values[place:])

    def add(self, int64_t key, int64_t value):
        cdef Py_ssize_t place = self._locate(key, value), count = self._count()
        if self._has(place, key, value):
            return
        self._data.extend(bytes(sizeof(Pair)))
        cdef Pair* pairs = self._pairs()
        memmove(pairs + place + 1, pairs + place, (count - place) * sizeof(Pair))
        pairs[place] = Pair(key, value)

    def discard(self, int64_t key, int64_t value):
        cdef Py_ssize_t place = self._locate(key, value)
        if not self._has(place, key, value):
            return
        if place < self._count() // 2:  # Close the gap by moving the shorter side of the table.
            memmove(self._pairs() + 1, self._pairs(), place * sizeof(Pair))
            place = 0
        del self._data[place * sizeof(Pair) : (place + 1) * sizeof(Pair)]

    def keep_values(self, is_kept):
        cdef bytearray kept = bytearray()
        cdef Py_ssize_t place = 0
        while place < self._count():
            if is_kept(self._pairs()[place].value):
                kept += self._data[place * sizeof(Pair) : (place + 1) * sizeof(Pair)]
            place += 1
        self._data = kept

    cdef Pair* _pairs(self) noexcept:
        return <Pair*> PyByteArray_AS_STRING(self._data)

    cdef Py_ssize_t _count(self) except -1:
        return len(self._data) // sizeof(Pair)

    cdef bint _has(self, Py_ssize_t place, int64_t key, int64_t value) except -1:
        cdef const Pair* pairs = self._pairs()
        return place < self._count() and pairs[place].key == key and pairs[place].value == value

    cdef Py_ssize_t _locate(self, int64_t key, int64_t value) except -1:
        """Return the position of (key, value) in the sorted table: the number of lower pairs."""
        cdef const Pair* pairs = self._pairs()
        cdef Py_ssize_t low = 0, high = self._count(), middle
        while low < high:
            middle = (low + high) // 2
            if pairs[middle].key < key or pairs[middle].key == key and pairs[middle].value < value:
                low = middle + 1
            else:
                high = middle
        return low

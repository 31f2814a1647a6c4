# AES-256-GCM for the frames between nodes.
#
# libsodium is used if pyzmq has loaded it and the processor supports AES, because it needs a
# fraction of OpenSSL's time for a short frame. Otherwise the package `cryptography` is used.

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport free
from libc.string cimport memcpy
from posix.stdlib cimport posix_memalign

from oms.venue.plane.pyzmq_symbols cimport find, open_pyzmq

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from oms.venue.plane.log_constants import KEY_BYTES, SEALED_HEAD, TAG_BYTES


# This struct must have the layout of SEALED_HEAD, which is checked below at import.
cdef packed struct SealedHead:
    uint32_t length
    uint64_t number
    uint64_t cluster_id
    uint64_t term
    uint32_t trading_date


cdef packed struct Nonce:
    uint32_t zero
    uint64_t number


cdef SealedHead example_head = SealedHead(1, 2, 3, 4, 5)
if (<char*> &example_head)[:sizeof(SealedHead)] != SEALED_HEAD.pack(1, 2, 3, 4, 5):
    raise ImportError("the compiled log requires a little-endian processor")

cdef Py_ssize_t head_bytes = sizeof(SealedHead)
cdef Py_ssize_t tag_bytes = TAG_BYTES

ctypedef unsigned long long Length
ctypedef int (*StatusFunction)() noexcept nogil
ctypedef size_t (*StateSizeFunction)() noexcept nogil
ctypedef int (*PrepareFunction)(void* state, const char* key) noexcept nogil
ctypedef int (*EncryptFunction)(
    char* sealed, Length* sealed_bytes, const char* body, Length body_bytes, const void* head,
    Length head_bytes, const void* unused, const Nonce* nonce, const void* state,
) noexcept nogil
ctypedef int (*DecryptFunction)(
    char* body, Length* body_bytes, void* unused, const char* sealed, Length sealed_bytes,
    const void* head, Length head_bytes, const Nonce* nonce, const void* state,
) noexcept nogil

cdef void* library = open_pyzmq()
cdef StatusFunction sodium_init = <StatusFunction> find(library, b"sodium_init")
cdef StatusFunction gcm_is_available = <StatusFunction> find(
    library, b"crypto_aead_aes256gcm_is_available"
)
cdef StateSizeFunction gcm_state_bytes = <StateSizeFunction> find(
    library, b"crypto_aead_aes256gcm_statebytes"
)
cdef PrepareFunction gcm_prepare = <PrepareFunction> find(
    library, b"crypto_aead_aes256gcm_beforenm"
)
cdef EncryptFunction gcm_encrypt = <EncryptFunction> find(
    library, b"crypto_aead_aes256gcm_encrypt_afternm"
)
cdef DecryptFunction gcm_decrypt = <DecryptFunction> find(
    library, b"crypto_aead_aes256gcm_decrypt_afternm"
)
HAS_SODIUM = bool(
    sodium_init != NULL and gcm_is_available != NULL and gcm_state_bytes != NULL
    and gcm_prepare != NULL and gcm_encrypt != NULL and gcm_decrypt != NULL
    and sodium_init() >= 0 and gcm_is_available()
)


@cython.final
cdef class Cipher:
    """Encrypts or decrypts the frames of one direction of one connection.

    The nonce is the frame's number, which is never reused with a key. A frame's header is
    authenticated.
    """

    cdef void* state  # libsodium's expanded key, or NULL if `fallback` is used.
    cdef object fallback

    def __cinit__(self, bytes key not None):
        if len(key) != KEY_BYTES:
            raise ValueError(f"the key has {len(key)} bytes, but {KEY_BYTES} are required")
        if not HAS_SODIUM:
            self.fallback = AESGCM(key)
        elif posix_memalign(&self.state, 64, gcm_state_bytes()) != 0:
            raise MemoryError
        elif gcm_prepare(self.state, key) != 0:
            raise RuntimeError("libsodium could not expand the key")

    def __dealloc__(self):
        free(self.state)

    cdef bytes seal(self, const SealedHead* head, bytes body):
        """Encrypt `body`, and return the frame: header, ciphertext and authentication tag."""
        cdef Nonce nonce = Nonce(0, head.number)
        cdef bytes frame
        cdef char* start
        if self.state == NULL:
            frame = (<const char*> head)[:head_bytes]
            return frame + self.fallback.encrypt((<char*> &nonce)[:sizeof(nonce)], body, frame)
        frame = PyBytes_FromStringAndSize(NULL, head_bytes + len(body) + tag_bytes)
        start = PyBytes_AS_STRING(frame)
        memcpy(start, head, head_bytes)
        if gcm_encrypt(
            start + head_bytes, NULL, body, len(body), head, head_bytes, NULL, &nonce, self.state
        ) != 0:
            raise RuntimeError("libsodium could not seal a frame")
        return frame

    cdef bytes open(self, const char* frame, Py_ssize_t size):
        """Decrypt a frame and return its body, or None if its authentication fails.

        `size` must cover at least the header and the authentication tag.
        """
        cdef Nonce nonce = Nonce(0, (<const SealedHead*> frame).number)
        cdef bytes body
        if self.state == NULL:
            try:
                return self.fallback.decrypt(
                    (<char*> &nonce)[:sizeof(nonce)], frame[head_bytes:size], frame[:head_bytes]
                )
            except InvalidTag:
                return None
        body = PyBytes_FromStringAndSize(NULL, size - head_bytes - tag_bytes)
        if gcm_decrypt(
            PyBytes_AS_STRING(body), NULL, NULL, frame + head_bytes, size - head_bytes, frame,
            head_bytes, &nonce, self.state,
        ) != 0:
            return None
        return body

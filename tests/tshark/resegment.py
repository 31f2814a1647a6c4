"""Rewrites a capture so that each SoupBinTCP packet is one TCP segment.

Wireshark's SoupBinTCP dissector starts a new conversation at Login Accepted. It never reassembles a
packet that begins in that segment and ends in a later one. Rewriting avoids this. It changes only
the segment boundaries, and it reports gaps and incomplete packets.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, NamedTuple

from tests.support.recording_proxy import Endpoint, PcapWriter
from tests.tshark.command import read_fields

SEGMENT_BYTES_MAX: Final = 65_000  # A longer packet would not fit into an IPv4 datagram.
PUSH_AND_ACK: Final = 0x18
SEQ_MODULUS: Final = 1 << 32
RAW_TCP: Final = ("-o", "tcp.desegment_tcp_streams:FALSE", "--disable-protocol", "soupbintcp")
FIELDS: Final = (
    *("frame.number", "ip.src", "tcp.srcport", "ip.dst", "tcp.dstport"),
    *("tcp.seq_raw", "tcp.flags.syn", "tcp.payload"),
)

Address = tuple[str, int]


class Resegmented(NamedTuple):
    original_frames: list[int]  # for each new frame, the number of the frame that completed it
    problems: list[str]


@dataclass
class Stream:
    """One direction of a TCP connection."""

    name: str
    next_seq: int
    waiting: dict[int, tuple[int, bytes]] = field(default_factory=dict)  # seq: (frame, payload)
    buffer: bytes = b""

    def add(self, frame: int, seq: int, payload: bytes) -> Iterator[tuple[int, bytes]]:
        """Add a segment, and yield each packet that is now complete with its frame number."""
        self.waiting[seq] = frame, payload
        while self.waiting:
            first = max(self.waiting, key=self._bytes_already_seen)
            overlap = self._bytes_already_seen(first)
            if overlap < 0:
                return
            frame, payload = self.waiting.pop(first)
            new_bytes = payload[overlap:]
            self.next_seq = (self.next_seq + len(new_bytes)) % SEQ_MODULUS
            self.buffer += new_bytes
            while len(self.buffer) >= (size := 2 + int.from_bytes(self.buffer[:2], "big")):
                yield frame, self.buffer[:size]
                self.buffer = self.buffer[size:]

    def problems(self) -> Iterator[str]:
        """Yield what is incomplete at the end of the stream."""
        if self.buffer:
            yield (
                f"{self.name}: the last {len(self.buffer)} bytes are not a complete SoupBinTCP "
                f"packet ({self.buffer[:16].hex()})"
            )
        if self.waiting:
            yield f"{self.name}: the capture has a gap at sequence number {self.next_seq}"

    def _bytes_already_seen(self, seq: int) -> int:
        """Return the signed distance from `seq` to the next byte. It is negative after a gap."""
        half = SEQ_MODULUS // 2
        return (self.next_seq - seq + half) % SEQ_MODULUS - half


def _packets(
    capture: Path, port: int, problems: list[str]
) -> Iterator[tuple[int, Address, Address, bytes]]:
    """Yield the frame number, source, target and bytes of each packet, and append any problems."""
    streams: dict[tuple[Address, Address], Stream] = {}
    for values in read_fields(capture, f"tcp.port=={port}", RAW_TCP, FIELDS):
        frame, source_ip, source_port, target_ip, target_port, seq, syn, payload = values
        direction = (source_ip, int(source_port)), (target_ip, int(target_port))
        name = f"{source_ip}:{source_port} to {target_ip}:{target_port}"
        if syn in {"1", "True"}:
            if direction in streams:
                problems.extend(streams[direction].problems())
            streams[direction] = Stream(name, (int(seq) + 1) % SEQ_MODULUS)
        elif payload:
            stream = streams.setdefault(direction, Stream(name, int(seq)))
            data = bytes.fromhex(payload.replace(":", ""))
            for last_frame, packet in stream.add(int(frame), int(seq), data):
                yield last_frame, *direction, packet
    for stream in streams.values():
        problems.extend(stream.problems())


def resegment(capture: Path, port: int, out: Path) -> Resegmented:
    """Write the IPv4 traffic of one TCP port to a new capture file."""
    result = Resegmented([], [])
    senders: dict[tuple[Address, Address], Endpoint] = {}

    def sender(source: Address, target: Address) -> Endpoint:
        ip = bytes(map(int, source[0].split(".")))
        return senders.setdefault((source, target), Endpoint(ip, source[1], seq=1))

    with out.open("wb") as file:
        writer = PcapWriter(file)
        for frame, source, target, packet in _packets(capture, port, result.problems):
            for start in range(0, len(packet), SEGMENT_BYTES_MAX):
                piece = packet[start : start + SEGMENT_BYTES_MAX]
                writer.segment(sender(source, target), sender(target, source), PUSH_AND_ACK, piece)
                result.original_frames.append(frame)
    return result

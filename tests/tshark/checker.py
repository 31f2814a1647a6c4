"""Checks captured OUCH 5.0 traffic with Wireshark's SoupBinTCP dissector.

Called by tests/integration/test_tshark.py. Nothing in this directory imports the product, so a
mistake in the product's codecs cannot cancel itself out. A capture passes if:

* every byte of every TCP stream belongs to a complete SoupBinTCP packet;
* every packet has a valid type, length and direction;
* every OUCH message has a length that the specification allows for its type;
* Wireshark reports no warning, error, malformed frame or short frame.
"""

import io
import tempfile
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from tests.tshark.command import VALUE_SEPARATOR, read_fields, run_tshark
from tests.tshark.ouch_lengths import length_problem
from tests.tshark.resegment import resegment

PACKET_LENGTHS: Final = {  # None allows any length.
    "+": None,  # Debug
    "A": (31,),  # Login Accepted
    "J": (2,),  # Login Rejected
    "S": None,  # Sequenced Data
    "H": (1,),  # Server Heartbeat
    "Z": (1,),  # End of Session
    "L": (47, 52),  # Login Request, versions 3.00 and 4.1
    "U": None,  # Unsequenced Data
    "R": (1,),  # Client Heartbeat
    "O": (1,),  # Logout Request
}
SERVER_PACKETS: Final = "AJSHZ"
CLIENT_PACKETS: Final = "LRO"
DATA_PACKETS: Final = "SU"
WARNING_SEVERITY: Final = 0x600000


@dataclass
class Report:
    """The number of OUCH messages in a capture, and everything that is wrong with the capture."""

    messages: int
    problems: list[str]


def check_capture(capture: Path, port: int) -> Report:
    """Check the connections to one server port. Raises: RuntimeError if tshark fails."""
    with tempfile.TemporaryDirectory() as directory:
        rewritten = Path(directory, "resegmented.pcap")
        original_frames, problems = resegment(capture, port, rewritten)
        dissection = Dissection(rewritten, port, original_frames)
        problems += dissection.packet_problems()
        problems += dissection.expert_problems()
    return Report(dissection.messages, list(dict.fromkeys(problems)))


class Dissection:
    """Checks what tshark reads from a capture that has one SoupBinTCP packet per segment."""

    def __init__(self, capture: Path, port: int, original_frames: list[int]) -> None:
        self.messages = 0
        self._capture = capture
        self._port = port
        self._original_frames = original_frames
        self._options = [
            *("-d", f"tcp.port=={port},soupbintcp"),
            *("-o", "tcp.desegment_tcp_streams:TRUE"),
            *("-o", "soupbintcp.desegment:TRUE"),
            *("-o", "tcp.analyze_sequence_numbers:FALSE"),
            *("--disable-heuristic", "ouch_soupbintcp"),  # That dissector is for OUCH 4.2.
        ]

    def packet_problems(self) -> Iterator[str]:
        """Check every packet, and check that the packets account for all bytes."""
        tcp_bytes: Counter[str] = Counter()
        packet_bytes: Counter[str] = Counter()
        for frame in self._frames():
            fields = _fields_of(frame)
            # tcp.stream cannot identify a stream, because the dissector renumbers it at login.
            names = ("ip.src", "tcp.srcport", "ip.dst", "tcp.dstport")
            stream = "{}:{} to {}:{}".format(*(fields[name].get("show") for name in names))
            is_inbound = _number(fields["tcp.srcport"]) != self._port
            tcp_bytes[stream] += _number(fields["tcp.len"])
            for packet in map(_fields_of, frame.findall("proto[@name='soupbintcp']")):
                packet_bytes[stream] += 2 + _number(packet["soupbintcp.packet_length"])
                for problem in self._check_packet(packet, is_inbound=is_inbound):
                    yield self._in_frame(_number(fields["frame.number"]), problem)
        for stream, total in tcp_bytes.items():
            if total != packet_bytes[stream]:
                yield f"{stream}: {packet_bytes[stream]} of {total} bytes are in SoupBinTCP packets"

    def expert_problems(self) -> Iterator[str]:
        """Yield Wireshark's own warnings and errors."""
        display_filter = f"_ws.expert.severity >= {WARNING_SEVERITY} || _ws.malformed || _ws.short"
        fields = ("frame.number", "_ws.expert.message", "_ws.malformed", "_ws.short")
        for frame, *texts in read_fields(self._capture, display_filter, self._options, fields):
            problem = "; ".join(text.replace(VALUE_SEPARATOR, "; ") for text in texts if text)
            yield self._in_frame(int(frame), f"Wireshark reports: {problem}")

    def _frames(self) -> Iterator[ET.Element]:
        xml = run_tshark(self._capture, "tcp.len>0", [*self._options, "-T", "pdml"])
        for _, element in ET.iterparse(io.BytesIO(xml)):
            if element.tag == "packet":
                yield element
                element.clear()

    def _check_packet(self, packet: dict[str, ET.Element], *, is_inbound: bool) -> Iterator[str]:
        kind = _raw(packet["soupbintcp.packet_type"]).decode("latin-1")
        length = _number(packet["soupbintcp.packet_length"])
        if kind not in PACKET_LENGTHS:
            yield f"unknown SoupBinTCP packet type {kind!r}"
            return
        allowed = PACKET_LENGTHS[kind]
        if allowed is not None and length not in allowed:
            yield f"length {length} is not valid for SoupBinTCP packet type {kind!r}"
        if kind in (SERVER_PACKETS if is_inbound else CLIENT_PACKETS):
            yield f"SoupBinTCP packet type {kind!r} was sent in the wrong direction"
        if kind not in DATA_PACKETS:
            return
        message = _raw(packet["soupbintcp.message"]) if "soupbintcp.message" in packet else b""
        if not message:
            yield f"SoupBinTCP packet type {kind!r} has no message"
            return
        self.messages += 1
        if problem := length_problem(message, is_inbound=is_inbound):
            yield problem

    def _in_frame(self, number: int, problem: str) -> str:
        return f"frame {self._original_frames[number - 1]}: {problem}"


def _fields_of(element: ET.Element) -> dict[str, ET.Element]:
    return {field.attrib["name"]: field for field in element.iterfind(".//field[@name]")}


def _number(field: ET.Element) -> int:
    return int(field.attrib["show"])


def _raw(field: ET.Element) -> bytes:
    return bytes.fromhex(field.get("value", ""))

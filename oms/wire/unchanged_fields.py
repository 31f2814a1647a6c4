"""The optional field Unchanged, a Quorate extension of OUCH's Replace Order.

Called by the client, which writes the field, and by the OUCH gateway, which reads it. Pure. Its
bits are the `SAME_` bits of a replace's policy, in the same order (docs/protocols/ouch.md, Leave
fields unchanged).
"""

from oms.messages.enums import UNCHANGED_FIELDS, Policy


def write(policy: int) -> int:
    return policy // Policy.SAME_QUANTITY


def read(value: int) -> int | None:
    """Convert the OUCH field Unchanged to a replace's policy bits. Return None for unknown bits."""
    policy = value * Policy.SAME_QUANTITY
    return policy if policy & UNCHANGED_FIELDS.value == policy else None

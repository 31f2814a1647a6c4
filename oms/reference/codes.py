"""Flags and codes as plain integers, because an operation on an `IntFlag` creates an object."""

from oms.messages.enums import Entitlement, EventFlag, SessionOption

ADMINISTERS, GETS_COPIES = int(Entitlement.ADMIN), int(Entitlement.DROP_COPY)
READS_COPIES = int(SessionOption.READS_COPIES)
ASKS_FOR_OTHERS = int(SessionOption.ASKS_FOR_OTHERS)
NUMBERS_LOGINS = int(SessionOption.NUMBERS_LOGINS)
IS_LIVE, IS_HIDDEN = int(EventFlag.LIVE), int(EventFlag.HIDDEN)
IS_DORMANT = int(EventFlag.DORMANT)
HIDES = ord("N")  # in `display`
HAS_TERMS, HAS_NAME = int(EventFlag.HAS_TERMS), int(EventFlag.HAS_NAME)

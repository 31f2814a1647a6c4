"""Adds new codes and the FIX texts of new reject reasons to the golden files, and signs those.

Run `python -m tests.support.pin_codes` after adding a code. An existing entry is never changed, so
the tests still fail if a code or a text that was pinned before differs.
"""

import hashlib
import json
import re
from pathlib import Path

from oms.gateways.fix.texts import CURRENT
from oms.gateways.fix.texts_before_rules_9 import BEFORE_RULES_9
from tests.unit.gateways.fix.test_fix_wording import texts_of
from tests.unit.messages.test_enums import LISTS

GOLDEN = Path(__file__).parents[1] / "golden"


def with_new_entries(pinned: object, present: object) -> object:
    if not (isinstance(pinned, dict) and isinstance(present, dict)):
        return pinned
    kept = {key: with_new_entries(value, present.get(key)) for key, value in pinned.items()}
    return kept | {key: value for key, value in present.items() if key not in pinned}


def pin(name: str, present: object) -> None:
    path, signatures = GOLDEN / name, GOLDEN / "signatures.toml"
    pinned = json.loads(path.read_text(encoding="utf-8"))
    extended = with_new_entries(pinned, present)
    if extended == pinned:
        return
    content = (json.dumps(extended, indent=1) + "\n").encode()
    path.write_bytes(content)
    signature = hashlib.sha256(content).hexdigest()[:8]
    text = signatures.read_text(encoding="utf-8")
    signed = re.sub(rf'(?m)^("{re.escape(name)}" = ")\w+', rf"\g<1>{signature}", text)
    signatures.write_text(signed, encoding="utf-8")


if __name__ == "__main__":
    codes = {kind.__name__: {member.name: int(member) for member in kind} for kind in LISTS}
    pin("records.json", {"enums": codes})
    pin("fix_texts.json", {"before 9": texts_of(BEFORE_RULES_9), "since 9": texts_of(CURRENT)})

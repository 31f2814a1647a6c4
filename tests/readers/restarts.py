"""Compares every field of the responses from before and after a restart."""

from tests.readers.truth import agree

# These fields contain the log's position at the moment of the query.
OF_THE_QUERY = {"account.seq", "instrument/book.seq"}
MISSING = "(missing)"


def compare(before, after):
    """Compare the responses by reader and query."""
    for reader, responses in before.items():
        for query, old in responses.items():
            new = after[reader].get(query, MISSING)
            for field, shown, expected, row in differences(query[0], new, old, query):
                if field not in OF_THE_QUERY:
                    agree(f"{reader} after a restart", field, shown, expected, f"{query}: {row}")


def differences(field, new, old, row):
    """Yield the path of each field that differs, both values, and the old object around it."""
    if new == old:
        return
    if isinstance(new, dict) and isinstance(old, dict):
        for name in old | new:
            values = new.get(name, MISSING), old.get(name, MISSING)
            yield from differences(f"{field}.{name}", *values, old)
    elif isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        for values in zip(new, old, strict=True):
            yield from differences(field, *values, row)
    else:
        yield field, new, old, row

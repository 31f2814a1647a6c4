"""An index from a key, such as a name or a public key, to the directory's rows that have it. Pure.

Several rows can have the same key. The index keeps all their IDs, so that it still equals a newly
built index after one of the rows has lost the key. An index is immutable, and `moved` returns
another one.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping


class RowKeys[Key: Hashable](Mapping[Key, int]):
    """Maps each key, such as a name, to the highest ID among the directory rows that have it."""

    def __init__(self, keys_and_ids: Iterable[tuple[Key, int]] = ()) -> None:
        found: dict[Key, set[int]] = {}
        for key, row_id in keys_and_ids:
            found.setdefault(key, set()).add(row_id)
        self._ids = {key: tuple(sorted(ids)) for key, ids in found.items()}

    def __getitem__(self, key: Key) -> int:
        return self._ids[key][-1]

    def __iter__(self) -> Iterator[Key]:
        return iter(self._ids)

    def __len__(self) -> int:
        return len(self._ids)

    def ids(self, key: Key) -> tuple[int, ...]:
        """Return the IDs of all rows with this key, in ascending order."""
        return self._ids.get(key, ())

    def moved(
        self, *, before: Iterable[tuple[Key, int]], after: Iterable[tuple[Key, int]]
    ) -> RowKeys[Key]:
        """Return the index after a change, given the old and the new keys of the changed rows."""
        old, new = dict.fromkeys(before), dict.fromkeys(after)
        if old == new:
            return self
        result: RowKeys[Key] = RowKeys()
        result._ids = self._ids.copy()
        changed: dict[Key, set[int]] = {key: set() for key, _ in (*old, *new)}
        for key, ids in changed.items():
            ids.update(row_id for row_id in self.ids(key) if (key, row_id) not in old)
        for key, row_id in new:
            changed[key].add(row_id)
        for key, ids in changed.items():
            if ids:
                result._ids[key] = tuple(sorted(ids))
            else:
                del result._ids[key]
        return result

from array import array

def add_positions(
    data: bytes,
    base: int,
    accounts: dict[int, array[int]],
    instruments: dict[int, array[int]],
    sessions: dict[int, array[int]],
    logins: dict[int, int],
    ended: dict[int, list[array[int]]],
) -> list[int]: ...

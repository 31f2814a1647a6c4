"""The first of the two stages in which `Market.day` loads a day.

`prepare_day` converts the recordings, or takes the result from the cache. `open_day.py` then
applies the terms that do not affect the conversion.
"""

import os
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import cast

from oms.datadir.folder import VENUE_FILE
from oms.lab.backtest.convert_day import Source, convert_day
from oms.lab.backtest.day_arguments import check_names, invalid, is_by_symbol
from oms.lab.backtest.day_cache import cached_day
from oms.lab.backtest.fingerprint import DATA_OPTIONS, data_fingerprint
from oms.lab.backtest.load_progress import load_progress
from oms.lab.backtest.open_day import LogDay, refuse_for_a_log
from oms.lab.backtest.prepared_day import PreparedDay
from oms.lab.past import is_log
from oms.lab.user_path import user_path
from oms.local.backup.kept import FILE as BACKUP_FILE
from oms.replay.packed_file import refuse_parquet_directory
from oms.wire.transport.published_keys import CLUSTER_FILE


def prepare_day(
    source: Source | Mapping[str, Source], /, *, cache: object = None, progress: object = None,
    **options: object,
) -> PreparedDay | LogDay:  # fmt: skip
    """Take all arguments of `Market.day` except `OPENING_TERMS`. Raises: InvalidArgument."""
    check_names(dict.fromkeys(options.keys() - {"symbol", "tick", "lot", "time_zone"}))
    source = cast("Source | Mapping[str, Source]", _expanded(source))
    options |= {name: _expanded(options[name]) for name in DATA_OPTIONS if name in options}
    if isinstance(source, str | os.PathLike) and is_log(Path(source)):
        if not any(Path(source, one).exists() for one in (VENUE_FILE, CLUSTER_FILE, BACKUP_FILE)):
            refuse_parquet_directory(Path(source))
        symbol = cast("str | Sequence[str] | None", options.pop("symbol", None))
        refuse_for_a_log(options)
        if cache is not None:
            raise invalid(
                "cache= does not apply to a log, which needs no conversion", "omit cache="
            )
        return LogDay(Path(source).absolute(), symbol)
    with load_progress(progress) as bar:
        convert = partial(convert_day, source, bar, **options)  # type: ignore[arg-type]
        if cache is None:
            return convert()
        return cached_day(cache, partial(data_fingerprint, source, options), convert, bar)


def _expanded(data: object) -> object:
    """Replace `~` in a path, or in the paths of a dictionary by symbol."""
    if is_by_symbol(data):
        return {symbol: _expanded(one) for symbol, one in data.items()}
    if isinstance(data, str | os.PathLike) and os.fspath(data).startswith("~"):
        return user_path(data)
    return data

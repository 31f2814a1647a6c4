"""Runs the tasks of `oms.lab.sweep` in local processes, or on the user's Executor.

Placing and repeating tasks is left to the Executor. A task reaches another process as bytes that
are unpickled only after that process has proved to have the same release.
"""

import functools
import pickle
import platform
import threading
import warnings
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import BrokenExecutor, CancelledError, Executor, Future, ThreadPoolExecutor
from contextlib import closing, contextmanager
from queue import SimpleQueue
from typing import Final, NamedTuple, cast

from oms.lab.backtest.fingerprint import release_fingerprint
from oms.lab.sweeps.shipping.parcel import CannotStart, Parcel, pickle_task, unpack
from oms.lab.sweeps.shipping.survey import Survey
from oms.lab.sweeps.shipping.thread_locals import using_thread_values, values_of_this_thread
from oms.lab.sweeps.shipping.working_directory import noting_misread_paths, working_directory
from oms.lab.sweeps.strategy_variables import UserCode
from oms.lab.sweeps.study.tasks import Shared
from oms.lab.sweeps.user_modules import UnknownModules, refusal
from oms.lab.sweeps.workers import Failed, in_processes, in_this_process, worker_count

type Task[T] = Callable[[Shared], T]
type Keep[T] = Callable[[int, T | Failed], None]  # It receives the number and the result of a task.

_RUNS_PER_TASK_MAX: Final = 8
_TASKS_MIN: Final = 512  # Runs are grouped only if this many tasks remain to occupy a cluster.
_CALLER: Final = 6  # The level of the user's frame, seen from `perform`.
_LOADING_LOCK: Final = threading.Lock()


class _NotLoaded(NamedTuple):
    """The answer of a worker that cannot load the strategy, or has other modules."""

    why: str


class _MisreadPath(NamedTuple):
    """The answer of a worker in which a relative path has led to another file."""

    why: str


# An answer other than a task's result. A text describes a worker with another release.
_Other = str | _NotLoaded | _MisreadPath | UnknownModules


class LocalWorkers:
    """Child processes, or with `workers=1` this process."""

    def __init__(self, shared: Shared, workers: int | None) -> None:
        self._shared = shared
        self._count = worker_count(workers)
        self._has_processes = workers != 1

    def runs_per_task(self, _runs: int) -> int:
        return 1

    def perform[T](self, tasks: Sequence[Task[T]], keep: Keep[T]) -> None:
        work, count = functools.partial(_perform_one, self._shared, tasks), len(tasks)
        if self._has_processes and tasks:
            try:
                own = self._shared.strategy, self._shared.parameters.values
                with closing(in_processes(work, count, min(self._count, count), *own)) as results:
                    for number, result in results:
                        keep(number, result)
            except CannotStart as why:
                self._has_processes = False
                text = f"the sweep uses only one core, because {why}"
                warnings.warn(text, RuntimeWarning, stacklevel=_CALLER)
            else:
                return
        for number, result in in_this_process(work, count):
            keep(number, result)


def _perform_one[T](shared: Shared, tasks: Sequence[Task[T]], number: int) -> T:
    return tasks[number](shared)


class ExecutorWorkers:
    """The user's Executor, which is never shut down here."""

    def __init__(self, shared: Shared, executor: Executor) -> None:
        # A Dask client has a method `submit` too, but its futures are of another kind.
        if hasattr(executor, "get_executor") or not hasattr(executor, "submit"):
            raise TypeError(
                f"executor must be a concurrent.futures.Executor, not {type(executor).__name__}; "
                "for Dask, pass client.get_executor(pure=False)"
            )
        own = shared.strategy, shared.parameters.values
        survey = Survey(own, UserCode(shared.strategy), for_copying=False)
        shared = shared._replace(thread_values=values_of_this_thread(survey))
        self._executor = executor
        self._shared = shared
        self._parcel = None
        if not isinstance(executor, ThreadPoolExecutor):
            with _refusing():
                self._parcel = Parcel(shared, *own)

    def runs_per_task(self, runs: int) -> int:
        return max(1, min(runs // _TASKS_MIN, _RUNS_PER_TASK_MAX))

    def perform[T](self, tasks: Sequence[Task[T]], keep: Keep[T]) -> None:
        pending: dict[Future[T | _Other], int] = {}
        done: SimpleQueue[Future[T | _Other]] = SimpleQueue()
        has_copies: dict[int, bool] = {}  # Whether a task was sent with the user's modules.

        def submit(number: int) -> None:
            has_copies[number] = self._parcel is not None and self._parcel.is_complete
            future = self._submit(tasks[number])
            pending[future] = number
            future.add_done_callback(done.put)

        def collect(future: Future[T | _Other]) -> None:
            result, number = _result_of(future), pending[future]
            if isinstance(result, _NotLoaded):
                assert self._parcel is not None
                if has_copies[number] or not self._parcel.is_complete:
                    with _refusing():
                        self._parcel.complete(result.why)
                submit(number)
            else:
                keep(number, result)
            del pending[future]

        try:
            for number in range(len(tasks)):
                submit(number)
                while not done.empty():
                    collect(done.get())
            while pending:
                collect(done.get())
        except KeyboardInterrupt:
            for future in [one for one in pending if one.done() and not one.cancelled()]:
                if future.exception() is None and not isinstance(future.result(), _Other):
                    collect(future)
            raise
        finally:
            for future in pending:
                future.cancel()

    def _submit[T](self, task: Task[T]) -> Future[T | _Other]:
        pickled = self._parcel.pickled if self._parcel else b""
        try:
            return self._executor.submit(_Call(task, self._shared, pickled))
        except BrokenExecutor as error:
            failed: Future[T | _Other] = Future()
            failed.set_exception(error)
            return failed


class _Call[T]:
    """A task that a thread calls directly, and that another process receives as bytes.

    A Dask worker exits if it cannot unpickle a task, as happens without this module. The pickled
    form therefore names only the standard library, and imports Quorate when it is called.
    """

    def __init__(self, task: Task[T], shared: Shared, pickled_shared: bytes) -> None:
        self._task, self._shared, self._pickled_shared = task, shared, pickled_shared
        self.__name__ = "sweep"  # Dask names its tasks after the function.

    def __call__(self) -> T | _Other:
        return _perform(self._task, self._shared)

    def __reduce__(self) -> tuple[object, ...]:
        with _refusing():
            request = _Request(_release(), self._pickled_shared, pickle_task(self._task))
        return functools.partial, (pickle.loads, pickle.dumps(request))


class _Request(NamedTuple):
    """Unpickling a request performs its task."""

    release: str
    shared: bytes
    task: bytes

    def __reduce__(self) -> tuple[object, ...]:
        return perform_request, tuple(self)


def perform_request(release: str, shared: bytes, task: bytes) -> object:
    """Perform a task in a worker, or describe the worker if it has another release.

    Other releases call this function, so it must keep its name and signature.
    """
    if release != _release():
        return f"the worker on {platform.node()} has {_release()}"
    with _LOADING_LOCK:
        loaded = _load_once(shared)
    if isinstance(loaded, _NotLoaded):
        return loaded
    function = pickle.loads(task)  # noqa: S301 - from the user's own program
    work = cast("Shared", loaded)
    with noting_misread_paths(work.directory) as paths:
        result = _perform(function, work)
    if paths:
        return _MisreadPath(
            f"the strategy reads the relative path {paths[0]}, and the working directory is "
            f"{work.directory} here but {working_directory()} in a worker"
        )
    return result


def _perform[T](task: Task[T], shared: Shared) -> T | UnknownModules:
    try:
        with using_thread_values(shared.thread_values or []):
            return task(shared)
    except UnknownModules as unknown:  # An executor may end its worker for a BaseException.
        return unknown


def _release() -> str:
    """The code of a pickled function is valid for only one version of Python."""
    python = ".".join(platform.python_version_tuple()[:2])
    return f"Quorate {release_fingerprint()} on Python {python}"


def _result_of[T](future: Future[T | _Other]) -> T | _NotLoaded | Failed:
    error = CancelledError("the task was canceled") if future.cancelled() else future.exception()
    if isinstance(error, KeyboardInterrupt):  # Ctrl-C also reaches the processes of a pool.
        raise error
    result: T | _Other
    if error is None:
        result = future.result()
    elif isinstance(error, ModuleNotFoundError) and f"{__name__}.".startswith(f"{error.name}."):
        result = "a worker has an older release of Quorate or none"
    else:
        return Failed(error)
    if isinstance(result, str):
        why = f"{result}, but this program has {_release()}"
        raise refusal(why, "install the same release on every host, and restart the workers")
    if isinstance(result, _MisreadPath):
        raise refusal(result.why, "use an absolute path, or start the workers in this directory")
    return Failed(result) if isinstance(result, UnknownModules) else result


@contextmanager
def _refusing() -> Iterator[None]:
    try:
        yield
    except CannotStart as why:
        do = (
            "give the workers the same modules, libraries and environment variables, create files "
            "and connections inside the strategy, or omit executor="
        )
        raise refusal(str(why), do) from why


@functools.lru_cache(1)
def _load_once(shared: bytes) -> object:
    """All tasks of a sweep have the same bytes, and no two sweeps have."""
    try:
        return unpack(shared)
    except CannotStart as why:
        return _NotLoaded(str(why))

"""Runs the tasks of a sweep in several processes, and ends them whatever happens.

Workers are forked where that is safe, so they share the day's memory and can call any function.
Otherwise, as in a notebook, they are new interpreters that receive the work pickled. Those never
import the user's main module, so a script needs no `if __name__ == "__main__"`.
"""

import errno
import io
import operator
import os
import pickle
import pkgutil
import signal
import subprocess
import sys
import threading
import traceback
import warnings
from collections.abc import Callable, Generator
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe, wait
from typing import Final, NamedTuple, NoReturn, cast

from oms.lab.sweeps.shipping.parcel import CannotStart, Parcel, unpack
from oms.runtime.children import child_environment, module_command
from oms.runtime.memory_limit import lack_of_memory

type Work[T] = Callable[[int], T]  # of the task with this number

_EXIT_NO_MEMORY: Final = errno.ENOMEM  # The worker has no memory left for an answer.


class Failed(NamedTuple):
    """The result of a task that has raised an exception, or whose process has ended."""

    error: BaseException


class _Failure(NamedTuple):
    """An exception on its way from a worker."""

    pickled: bytes  # empty if it cannot be pickled
    summary: str
    trace: str


def in_this_process[T](work: Work[T], count: int) -> Generator[tuple[int, T | Failed]]:
    """Yield the number and the result of each task."""
    for task in range(count):
        result: T | Failed
        try:
            result = work(task)
        except Exception as error:  # noqa: BLE001 - it is passed on
            result = Failed(error)
        yield task, result


def in_processes[T](
    work: Work[T], count: int, workers: int, strategy: object, parameters: object
) -> Generator[tuple[int, T | Failed]]:
    """Like `in_this_process`, in the order of completion. Raises CannotStart before any result.

    A process that ends fails only its present task, and is replaced. `strategy` and `parameters`
    are the user's objects within the work.
    """
    started: list[_Worker[T]] = []
    parcel = None if is_fork_safe() else Parcel(work, strategy, parameters)
    left = [range(count * one // workers, count * (one + 1) // workers) for one in range(workers)]
    try:
        for _ in range(workers):
            started.append(_Worker())
            started[-1].start(work, started, is_forked=parcel is None)
        for worker in started:
            worker.load(parcel)
        busy = {one.pipe: at for at, one in enumerate(started) if one.begin(_next_task(left, at))}
        while busy:
            for pipe in wait(list(busy)):
                assert isinstance(pipe, Connection)
                at = busy.pop(pipe)
                yield started[at].task, started[at].result()
                if started[at].has_ended and any(left):
                    started[at] = _Worker()
                    started[at].start(work, started, is_forked=parcel is None)
                    with suppress(CannotStart):  # `result` reports that the process has ended.
                        started[at].load(parcel)
                if started[at].begin(_next_task(left, at)):
                    busy[started[at].pipe] = at
    finally:
        for worker in started:
            worker.kill()
        for worker in started:
            worker.reap()


def _next_task(left: list[range], worker: int) -> int | None:
    """A worker takes consecutive tasks, which share a day, and then half of the largest rest."""
    if not left[worker]:
        largest = max(left, key=len)
        half = len(largest) // 2
        left[left.index(largest)], left[worker] = largest[:half], largest[half:]
    task, left[worker] = next(iter(left[worker]), None), left[worker][1:]
    return task


def worker_count(workers: int | None) -> int:
    """The number of processes that the argument `workers` of a sweep allows."""
    if workers is None:
        return os.process_cpu_count() or 1
    if operator.index(workers) < 1:
        raise ValueError(f"workers must be at least 1, not {workers!r}")
    return workers


def is_fork_safe() -> bool:
    """A forked process has only one thread, and waits forever for a lock that another one held.

    Polars has threads that Python does not count, and so have the system libraries of macOS.
    """
    return sys.platform == "linux" and threading.active_count() == 1 and "polars" not in sys.modules


class _Worker[T]:
    """The parent's end of one process."""

    def __init__(self) -> None:
        self.pipe, self._far_end = Pipe()
        self.task = 0
        self.has_ended = False
        self._pid = 0
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, work: Work[T], started: list[_Worker[T]], *, is_forked: bool) -> None:
        if is_forked:
            self.fork(work, started)
        else:
            self.spawn()

    def fork(self, work: Work[T], started: list[_Worker[T]]) -> None:
        _flush()
        # An interrupt must not arrive before the parent has the ID and the child ignores it.
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
        try:
            # Python also warns about the idle threads of pyarrow and of NumPy's BLAS, which handle
            # a fork. As an error, the warning would be raised after the child has been created.
            with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
                self._pid = os.fork()
            if not self._pid:
                for worker in started:
                    worker.pipe.close()
                _serve_and_exit(self._far_end, work)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
        self._far_end.close()

    def spawn(self) -> None:
        descriptor = self._far_end.fileno()
        self._process = subprocess.Popen(  # noqa: S603 - our own module
            [*module_command("oms.lab.sweeps.worker_main"), str(descriptor)],
            env=child_environment(),
            pass_fds=[descriptor], stdin=subprocess.DEVNULL, process_group=0,
        )  # fmt: skip
        self._far_end.close()

    def load(self, parcel: Parcel | None) -> None:
        if parcel is None:  # A forked process already has the work.
            return
        with suppress(OSError):  # `_offer` reports that the process has ended.
            self.pipe.send((sys.path, sys.argv))
        try:
            while why_not := self._offer(parcel.pickled):
                parcel.complete(why_not)
        except CannotStart:
            self._offer(b"")
            raise

    def _offer(self, pickled: bytes) -> str:
        """Return why the process cannot load the work. Empty bytes end the process."""
        try:
            self.pipe.send_bytes(pickled)
            return str(self.pipe.recv())
        except EOFError, OSError:
            return "the process has ended"

    def begin(self, task: int | None) -> bool:
        if task is not None:
            self.task = task
            with suppress(OSError):  # `result` reports that the process has ended.
                self.pipe.send(task)
        return task is not None

    def result(self) -> T | Failed:
        try:
            answer: T | _Failure = self.pipe.recv()
        except EOFError, OSError:
            self.has_ended = True
            self.kill()
            if self.reap() == _EXIT_NO_MEMORY:
                return Failed(lack_of_memory())
            return Failed(
                RuntimeError("a worker process has ended, for example for lack of memory")
            )
        return Failed(_restored(answer)) if isinstance(answer, _Failure) else answer

    def kill(self) -> None:
        self.pipe.close()
        self._far_end.close()
        if self._process is not None:
            self._process.kill()
        elif self._pid:
            with suppress(ProcessLookupError):
                os.kill(self._pid, signal.SIGKILL)

    def reap(self) -> int | None:
        """Wait for the process, and return its exit code if that is known."""
        if self._process is not None:
            return self._process.wait()
        pid, self._pid = self._pid, 0
        if pid:
            with suppress(ChildProcessError):  # The program ignores SIGCHLD.
                return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        return None


class _ErrorPickler(pickle.Pickler):
    """Passes a class by its name, even if this process has only a copy of the parent's class."""

    def reducer_override(self, value: object) -> object:  # type: ignore[override]
        if isinstance(value, type) and issubclass(value, BaseException):
            return pkgutil.resolve_name, (f"{value.__module__}:{value.__qualname__}",)
        return NotImplemented


def _restored(failure: _Failure) -> BaseException:
    error: BaseException = RuntimeError(failure.summary)
    with suppress(Exception):  # Many exceptions cannot be created from their own arguments.
        error = pickle.loads(failure.pickled)  # noqa: S301 - from our own worker
    error.add_note(f"In the worker process:\n{failure.trace.rstrip()}")
    return error


def _serve_and_exit[T](pipe: Connection[object, int], work: Work[T]) -> NoReturn:
    """Answer tasks until the parent has closed the pipe or died. The parent handles Ctrl-C."""
    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        with suppress(RuntimeError):  # Without memory for a thread, the tasks report that lack.
            threading.Thread(target=_exit_with_parent, args=(os.getppid(),), daemon=True).start()
        while True:
            answer = _answer(work, pipe.recv())
            _flush()
            pipe.send(answer)
    except MemoryError:
        os._exit(_EXIT_NO_MEMORY)
    finally:
        os._exit(0)  # A forked worker must never return into the parent's program.


def _exit_with_parent(parent: int) -> None:
    """A parent that was killed cannot end a worker whose strategy loops forever."""
    while os.getppid() == parent:
        threading.Event().wait(1)
    os._exit(0)


def _answer[T](work: Work[T], task: int) -> T | _Failure:
    try:
        return work(task)
    except BaseException as error:  # noqa: BLE001 - it is passed on
        pickled = b""
        with suppress(Exception):
            file = io.BytesIO()
            _ErrorPickler(file).dump(error)
            pickled = file.getvalue()
        return _Failure(pickled, f"{type(error).__name__}: {error}", traceback.format_exc())


def _flush() -> None:
    for stream in sys.stdout, sys.stderr:
        with suppress(AttributeError, OSError, ValueError):  # It is missing or closed.
            stream.flush()


def serve_parent(descriptor: int) -> None:
    """The main program of a worker that is a new interpreter."""
    pipe = Connection(descriptor)
    with suppress(EOFError, OSError):  # The parent has ended.
        sys.path[:], sys.argv[:] = pipe.recv()
        while pickled := pipe.recv_bytes():
            try:
                work = cast("Work[object]", unpack(pickled))
            except CannotStart as why:
                pipe.send(str(why))
            else:
                del pickled
                pipe.send("")
                _serve_and_exit(pipe, work)

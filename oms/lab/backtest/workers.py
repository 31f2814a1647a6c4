"""Runs the tasks of a sweep in several processes, and ends them whatever happens.

Workers are forked where that is safe, so they share the day's memory and can call any function.
Otherwise, as in a notebook, they are new interpreters that receive the work pickled. Those never
import the user's main module, so a script needs no `if __name__ == "__main__"`.
"""

import io
import os
import pickle
import signal
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable, Generator
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe, wait
from typing import Generic, NamedTuple, NoReturn, TypeVar

from oms.runtime.children import child_environment, module_command

T = TypeVar("T")
Work = Callable[[int], T]  # of the task with this number


class CannotStart(Exception):
    """The work cannot be given to another process. The text is the reason."""


class TaskFailed(Exception):
    """The task with the number `task` has raised `error`."""

    def __init__(self, task: int, error: BaseException) -> None:
        super().__init__(task, error)
        self.task, self.error = task, error


class _Failure(NamedTuple):
    """An exception on its way from a worker."""

    pickled: bytes  # empty if it cannot be pickled
    summary: str
    trace: str


def in_this_process(work: Work[T], count: int) -> Generator[tuple[int, T], None, None]:
    """Yield the number and the result of each task. Raises: TaskFailed."""
    for task in range(count):
        try:
            result = work(task)
        except Exception as error:  # noqa: BLE001 - it is passed on
            raise TaskFailed(task, error) from None
        yield task, result


def in_processes(work: Work[T], count: int, workers: int) -> Generator[tuple[int, T], None, None]:
    """Like `in_this_process`, in the order of completion. Raises CannotStart before any result."""
    started: list[_Worker[T]] = []
    try:
        if is_fork_safe():
            for _ in range(workers):
                started.append(_Worker())
                started[-1].fork(work, started)
        else:
            pickled = _pickled(work)
            for _ in range(workers):
                started.append(_Worker())
                started[-1].spawn()
            for worker in started:
                worker.load(pickled)
        tasks = iter(range(count))
        busy = {one.pipe: one for one in started if one.begin(next(tasks, None))}
        while busy:
            for pipe in wait(list(busy)):
                assert isinstance(pipe, Connection)
                yield busy[pipe].task, busy[pipe].result()
                if not busy[pipe].begin(next(tasks, None)):
                    del busy[pipe]
    finally:
        for worker in started:
            worker.kill()
        for worker in started:
            worker.reap()


def is_fork_safe() -> bool:
    """A forked process has only one thread, and waits forever for a lock that another one held.

    Polars has threads that Python does not count, and so have the system libraries of macOS.
    """
    return sys.platform == "linux" and threading.active_count() == 1 and "polars" not in sys.modules


class _Worker(Generic[T]):
    """The parent's end of one process."""

    def __init__(self) -> None:
        self.pipe, self._far_end = Pipe()
        self.task = 0
        self._pid = 0
        self._process: subprocess.Popen[bytes] | None = None

    def fork(self, work: Work[T], started: "list[_Worker[T]]") -> None:
        _flush()
        # An interrupt must not arrive before the parent has the ID and the child ignores it.
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
        try:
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
            [*module_command("oms.lab.backtest.worker_main"), str(descriptor)],
            env=child_environment(),
            pass_fds=[descriptor], stdin=subprocess.DEVNULL, process_group=0,
        )  # fmt: skip
        self._far_end.close()

    def load(self, pickled: bytes) -> None:
        try:
            self.pipe.send(sys.path)
            self.pipe.send_bytes(pickled)
            why_not = self.pipe.recv()
        except (EOFError, OSError):
            why_not = "the process has ended"
        if why_not:
            raise CannotStart(f"a worker process could not load the strategy ({why_not})")

    def begin(self, task: int | None) -> bool:
        if task is not None:
            self.task = task
            with suppress(OSError):  # `result` reports that the process has ended.
                self.pipe.send(task)
        return task is not None

    def result(self) -> T:
        try:
            answer: T | _Failure = self.pipe.recv()
        except (EOFError, OSError):
            error = RuntimeError("a worker process has ended, for example for lack of memory")
            raise TaskFailed(self.task, error) from None
        if isinstance(answer, _Failure):
            raise TaskFailed(self.task, _restored(answer))
        return answer

    def kill(self) -> None:
        self.pipe.close()
        self._far_end.close()
        if self._process is not None:
            self._process.kill()
        elif self._pid:
            with suppress(ProcessLookupError):
                os.kill(self._pid, signal.SIGKILL)

    def reap(self) -> None:
        if self._process is not None:
            self._process.wait()
        elif self._pid:
            with suppress(ChildProcessError):  # The program ignores SIGCHLD.
                os.waitpid(self._pid, 0)


def _pickled(work: Work[T]) -> bytes:
    """Prefer cloudpickle, which also copies closures and the functions of a notebook."""
    hint, file = "", io.BytesIO()
    try:
        from cloudpickle import Pickler  # noqa: PLC0415 - it is optional
    except ImportError:
        Pickler, hint = _PicklerOfImports, "; run `pip install cloudpickle`"  # noqa: N806
    try:
        Pickler(file, pickle.HIGHEST_PROTOCOL).dump(work)
    except Exception as error:
        raise CannotStart(
            f"the strategy or a parameter cannot be pickled ({error}){hint}"
        ) from error
    return file.getvalue()


class _PicklerOfImports(pickle.Pickler):
    """Refuses what a worker would look up in its own main module."""

    def persistent_id(self, obj: object) -> None:
        if getattr(obj, "__module__", "") == "__main__":
            raise pickle.PicklingError(f"{obj!r} is defined in the main program")


def _restored(failure: _Failure) -> BaseException:
    error: BaseException = RuntimeError(failure.summary)
    with suppress(Exception):  # Many exceptions cannot be created from their own arguments.
        error = pickle.loads(failure.pickled)  # noqa: S301 - from our own worker
    error.add_note(f"In the worker process:\n{failure.trace.rstrip()}")
    return error


def _serve_and_exit(pipe: "Connection[object, int]", work: Work[T]) -> NoReturn:
    """Answer tasks until the parent has closed the pipe or died. The parent handles Ctrl-C."""
    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        threading.Thread(target=_exit_with_parent, args=(os.getppid(),), daemon=True).start()
        while True:
            answer = _answer(work, pipe.recv())
            _flush()
            pipe.send(answer)
    finally:
        os._exit(0)  # A forked worker must never return into the parent's program.


def _exit_with_parent(parent: int) -> None:
    """A parent that was killed cannot end a worker whose strategy loops forever."""
    while os.getppid() == parent:
        threading.Event().wait(1)
    os._exit(0)


def _answer(work: Work[T], task: int) -> T | _Failure:
    try:
        return work(task)
    except BaseException as error:  # noqa: BLE001 - it is passed on
        pickled = b""
        with suppress(Exception):
            pickled = pickle.dumps(error)
        return _Failure(pickled, f"{type(error).__name__}: {error}", traceback.format_exc())


def _flush() -> None:
    for stream in sys.stdout, sys.stderr:
        with suppress(AttributeError, OSError, ValueError):  # It is missing or closed.
            stream.flush()


def serve_parent(descriptor: int) -> None:
    """The main program of a worker that is a new interpreter."""
    pipe = Connection(descriptor)
    with suppress(EOFError, OSError):  # The parent has ended.
        sys.path[:] = pipe.recv()
        pickled = pipe.recv_bytes()
        try:
            work = pickle.loads(pickled)  # noqa: S301 - from our own parent
        except Exception as error:  # noqa: BLE001 - it is passed on
            pipe.send(f"{type(error).__name__}: {error}")
            return
        del pickled
        pipe.send("")
        _serve_and_exit(pipe, work)

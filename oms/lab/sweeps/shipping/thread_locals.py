"""Gives the thread that performs a task the calling thread's values in `threading.local` objects.

An executor's thread has none of them, even if they were assigned when a module was imported.
"""

import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from oms.lab.sweeps.shipping.survey import Survey
from oms.lab.sweeps.strategy_variables import Variable, thread_values

ThreadValues = list[tuple[threading.local, dict[str, object]]]


def values_of_this_thread(survey: Survey) -> ThreadValues:
    return [(one, values) for one in survey.thread_locals if (values := thread_values(one))]


@contextmanager
def using_thread_values(found: ThreadValues) -> Iterator[None]:
    """The thread has its own values again afterwards."""
    with ExitStack() as restore:
        for local, values in found:
            for name, value in values.items():
                variable = Variable(vars(local), name)
                restore.callback(variable.set, variable.get())
                variable.set(value)
        yield

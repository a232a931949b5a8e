"""``queue`` and ``concurrent.futures`` on tasks: Python's own source, with the stand-ins inside."""

import concurrent.futures
import queue
import time
from concurrent.futures import Future, as_completed, wait
from queue import LifoQueue, PriorityQueue, Queue, SimpleQueue

import pytest

from tests.framework.engine.stand_ins.calls_in_a_run import gives, of, seconds, started


@pytest.mark.parametrize("kind", [Queue, LifoQueue, PriorityQueue, SimpleQueue])
def test_a_consumer_waits_for_what_a_producer_puts(kind):
    def work():
        box = getattr(queue, kind.__name__)()
        got = []
        started(lambda: [(time.sleep(1), box.put(number)) for number in (3, 1, 2)])
        got = [box.get() for _ in range(3)]
        for number in (3, 1, 2):
            box.put(number)
        return got, [box.get() for _ in range(box.qsize())], time.monotonic()

    order = {LifoQueue: [2, 1, 3], PriorityQueue: [1, 2, 3]}.get(kind, [3, 1, 2])
    assert of(work) == ([3, 1, 2], order, seconds(3))


# -- concurrent.futures


def squared(number):
    time.sleep(1)
    return number * number


@gives((9, True, [1, 2, 3], 3))
def test_futures_give_results_and_exceptions_as_they_are_completed_or_time_out():
    pool = concurrent.futures.ThreadPoolExecutor()
    good = pool.submit(squared, 3)
    bad = pool.submit(lambda: 1 / 0)
    with pytest.raises(concurrent.futures.TimeoutError):
        good.result(timeout=0.5)
    with pytest.raises(ZeroDivisionError):
        bad.result()
    futures = [pool.submit(lambda s=s: (time.sleep(s), s)[1]) for s in (3, 1, 2)]
    completed = [future.result() for future in as_completed(futures)]
    return good.result(), isinstance(good, Future), completed, len(wait(futures).done)

"""``threading`` on tasks: what a thread of a device is and what locks promise."""

import threading
import time
from threading import Thread

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from tests.framework.device_runs import Note, both, run
from tests.framework.engine.stand_ins.calls_in_a_run import gives, joined, of, seconds, started

# -- threads


@both
def test_a_thread_works_for_its_device_and_ends_with_the_run(emulator):
    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.got = []
            Thread(target=self.listen, daemon=True).start()
            self.began = list(self.got)

        def listen(self):
            try:
                while True:
                    self.got += [message.text for message in self.medium.receive_all()]
                    self.medium.wait_for_next_round()
            finally:
                self.got.append("ended")

        def run(self):
            (thread,) = started(lambda: self.medium.send(Note(self.index, 1 - self.index, "hi")))
            thread.join()
            for _ in range(10):
                self.medium.wait_for_next_round()

    ran = run(emulator, Kind)
    assert ran.simulation.all_terminated
    assert ran.simulation.statistics.sent_by == [1, 1]
    assert [(made.began, made.got) for made in ran.devices] == [([], ["hi", "ended"])] * 2


@pytest.mark.parametrize(
    ("misuse", "says"),
    [
        (lambda: Thread().join(), "before it is started"),
        (lambda: [thread.start() for thread in [Thread()] * 2], "started once"),
        (lambda: threading.current_thread().join(), "cannot join current thread"),
        (lambda: threading.Lock().release(), "release"),
        (lambda: threading.RLock().release(), "release"),
        (lambda: threading.Condition().wait(), "un-acquired"),
        (lambda: threading.Condition().notify(), "un-acquired"),
        (lambda: threading.Condition().notify_all(), "un-acquired"),
    ],
)
@gives([True])
def test_misuse_is_an_error_as_usual(misuse, says):
    def body():
        with pytest.raises(RuntimeError, match=says):
            misuse()
        seen.append(True)

    seen = []
    joined(body)
    return seen


@gives(([seconds(3)], False))
def test_a_timer_calls_after_its_interval_unless_it_is_cancelled():
    called = []
    timers = [threading.Timer(3, lambda: called.append(time.monotonic())) for _ in "ab"]
    for timer in timers:
        timer.start()
    time.sleep(1)
    timers[0].cancel()
    time.sleep(5)
    return called, timers[0].is_alive()


# -- locks


@gives(([(number, 1) for number in range(5)], seconds(5)))
def test_a_lock_lets_one_in_at_a_time_in_the_order_of_asking():
    def body(number):
        with lock:
            inside.append("me")
            time.sleep(1)
            log.append((number, len(inside)))
            inside.pop()

    lock = threading.Lock()
    inside = []
    log = []
    joined(*(lambda number=number: body(number) for number in range(5)))
    return log, time.monotonic()


@pytest.mark.parametrize("kind", ["Lock", "RLock", "Semaphore", "BoundedSemaphore", "Condition"])
@gives([(False, seconds(0)), (False, seconds(2)), (True, seconds(2))])
def test_what_is_taken_is_waited_for_as_long_as_one_likes(kind):
    def attempt(**how):
        joined(lambda: seen.append((lock.acquire(**how), time.monotonic())))

    lock = getattr(threading, kind)()
    seen = []
    lock.acquire()
    attempt(blocking=False)
    attempt(timeout=2)
    lock.release()
    attempt(blocking=False)
    return seen


@gives([False, "cannot release un-acquired lock", True])
def test_an_rlock_belongs_to_the_one_who_has_it():
    def release():
        try:
            lock.release()
        except RuntimeError as error:
            seen.append(str(error))

    lock = threading.RLock()
    seen = []
    with lock:
        with lock:
            pass
        joined(lambda: seen.append(lock.acquire(blocking=False)), release)
    joined(lambda: seen.append(lock.acquire(blocking=False)))
    return seen


# -- conditions, events, semaphores, barriers


@gives([0, "|", 1, 2, "|", 3, 4, "|"])
def test_a_notification_resumes_those_who_wait_in_their_order():
    def waiter(number):
        with condition:
            assert condition.wait()
            log.append(number)

    condition = threading.Condition()
    log = []
    started(*(lambda number=number: waiter(number) for number in range(5)))
    for notify in (condition.notify, lambda: condition.notify(2), condition.notify_all):
        time.sleep(1)
        with condition:
            notify()
        time.sleep(1)
        log.append("|")
    return log


@gives(([0, 1, 2], [False] * 30))
def test_wait_for_waits_until_it_holds_or_the_time_is_over():
    def produce():
        for number in range(3):
            time.sleep(1)
            with condition:
                box.append(number)
                condition.notify_all()

    condition = threading.Condition()
    box = []
    started(produce)
    with condition:
        condition.wait_for(lambda: len(box) == 3)
        return list(box), [condition.wait_for(bool, timeout=part / 7) for part in range(30)]


@gives((2, seconds(3)))
def test_a_semaphore_lets_so_many_in():
    def body():
        with semaphore:
            inside.append("me")
            most.append(len(inside))
            time.sleep(1)
            inside.pop()

    semaphore = threading.Semaphore(2)
    inside = []
    most = []
    joined(*[body] * 6)
    with pytest.raises(ValueError, match="too many times"):
        threading.BoundedSemaphore(1).release()
    return max(most), time.monotonic()


# -- local


@gives(([([1], "class", False)], [1, 2], {"values": [1, 2], "_private": "main"}))
def test_a_local_has_other_values_in_each_thread():
    class Mine(threading.local):
        kind = "class"

        def __init__(self, begin):
            self.values = [begin]

    mine = Mine(1)
    seen = []
    mine.values.append(2)
    mine._private = mine.gone = "main"
    del mine.gone
    with pytest.raises(AttributeError):
        del mine.gone
    joined(lambda: seen.append((mine.values, mine.kind, hasattr(mine, "_private"))))
    return seen, mine.values, mine.__dict__


# -- waiting where nobody can come


def test_waiting_in_a_constructor_is_refused():
    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            threading.Event().wait()

    ran = run(AsyncEmulator, Kind, 1)
    assert ran.problems[0].startswith("waiting for an event outside run()")


def test_each_thread_knows_itself_and_the_others_of_its_device():
    def work():
        def body():
            me = threading.current_thread()
            seen.append((me.name, threading.get_ident(), me is threading.main_thread()))

        seen = []
        threads = started(body, body)
        time.sleep(1)
        known = [(thread.name, thread.ident, False) for thread in threads]
        sleeping = started(lambda: time.sleep(5))
        alive = threading.active_count(), set(threading.enumerate())
        main = threading.current_thread()
        assert alive == (2, {main, *sleeping})
        assert (seen, main) == (known, threading.main_thread())
        return seen

    first = of(work, devices=3)
    second = of(work, devices=3)
    assert [name for name, _, _ in first] == [name for name, _, _ in second]
    assert len({ident for _, ident, _ in first}) == 2


@gives((True, True, False))
def test_a_lock_is_given_back_by_another_thread_or_an_exception():
    lock = threading.Lock()
    lock.acquire()
    started(lambda: (time.sleep(1), lock.release()))
    again = lock.acquire()
    taken = lock.locked()
    lock.release()
    with pytest.raises(ValueError, match="oops"), lock:
        raise ValueError("oops")
    return again, taken, lock.locked()


@gives((True, [], [True] * 3, True, False, seconds(3)))
def test_an_event_lets_everybody_pass_while_it_is_set():
    looked_at = threading.Event()
    started(looked_at.set)
    looked = looked_at.wait(0)
    event = threading.Event()
    log = []
    started(*[lambda: log.append(event.wait())] * 3)
    time.sleep(1)
    before = list(log)
    event.set()
    once = event.wait()
    time.sleep(0)
    event.clear()
    return looked, before, log, once, event.wait(timeout=2), time.monotonic()

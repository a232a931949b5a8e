"""Programs whose threads lose an update, unless they are right by a constant."""

import queue
import threading
from concurrent.futures import ThreadPoolExecutor

from emulators.Device import Device
from emulators.MessageStub import MessageStub

IS_RIGHT = False


class WithLock(Device):
    make_guard = threading.Lock

    def add(self):
        with self.guard:
            seen = self.count
            self.count += IS_RIGHT
        with self.guard:
            self.count = self.count if IS_RIGHT else seen + 1

    def add_twice(self):
        other = threading.Thread(target=self.add)
        other.start()
        self.add()
        other.join()

    def run(self):
        self.count, self.guard = 0, type(self).make_guard()
        if self.index == 0:
            self.add_twice()
            assert self.count == 2


class WithRLock(WithLock):
    make_guard = threading.RLock


class WithCondition(WithLock):
    make_guard = threading.Condition


class WithSemaphore(WithLock):
    make_guard = threading.Semaphore


class WithExecutor(WithLock):
    def add_twice(self):
        with ThreadPoolExecutor(2) as pool:
            pool.submit(self.add), pool.submit(self.add)


class WithQueue(WithLock):
    def add(self):
        seen = self.count
        self.count += IS_RIGHT
        queue.Queue().put(seen)
        self.count = self.count if IS_RIGHT else seen + 1


class WithListener(WithLock):
    """The second thread of device 0 adds when a message comes, at no time of the first."""

    def listen(self):
        self.medium.wait_for_message()
        self.add()

    def add_twice(self):
        listener = threading.Thread(target=self.listen)
        listener.start()
        self.add()
        listener.join()

    def run(self):
        if self.index == 1:
            self.medium.send(MessageStub(1, 0))
        super().run()


class Starter(Device):
    def run(self):
        self.seen = []
        for number in range(3):
            threading.Thread(target=lambda: self.seen.append(number)).start()  # noqa: B023
        self.medium.wait_for_next_round()


class CountsOnOrder(Device):
    def run(self):
        senders, lock = [], threading.Lock()

        def listen():
            for _ in range(2):
                message = self.medium.wait_for_message()
                with lock:
                    senders.append(message.source)

        if self.index:
            self.medium.send(MessageStub(self.index, 0))
        else:
            listener = threading.Thread(target=listen)
            listener.start()
            listener.join()
            assert senders == [1, 2]

"""Device 0 asks all the others at once: threads do what tasks do in asyncio."""

import queue
import time
from concurrent.futures import ThreadPoolExecutor
from threading import Thread

from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Survey(Device):
    """Device 0 asks; the others answer, and the last one takes too long."""

    def run(self):
        """Ask or answer."""
        self.answers = {}
        if self.index != 0:
            self.medium.wait_for_message()
            time.sleep(2 if self.index == self.number_of_devices - 1 else 0.1)  # asyncio.sleep
            self.medium.send(MessageStub(self.index, 0))
            return
        others = self.medium.neighbors
        self.boxes = {other: queue.Queue() for other in others}  # asyncio.Queue
        Thread(target=self.listen, daemon=True).start()  # asyncio.create_task
        with ThreadPoolExecutor() as pool:
            self.answers = dict(pool.map(self.ask, others))  # asyncio.gather

    def listen(self):
        """Pass each message to the thread that waits for it."""
        while True:
            message = self.medium.wait_for_message()
            self.boxes[message.source].put(message)

    def ask(self, other):
        """Return a device and what it has answered within a second."""
        self.medium.send(MessageStub(self.index, other))
        try:
            self.boxes[other].get(timeout=1)  # asyncio.wait_for
        except queue.Empty:
            return other, "too slow"
        return other, "here"

    def print_result(self):
        """Print the answers."""
        if self.answers:
            print(f"Device {self.index}: {self.answers}")

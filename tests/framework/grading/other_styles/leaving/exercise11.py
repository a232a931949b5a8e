"""A client that stores data and lets device 1 join, asks for nothing, and quits."""

import random

from emulators.Device import Device
from tests.framework.grading.other_styles import exercise11 as stranger

PutMessage, QuitMessage = stranger.PutMessage, stranger.QuitMessage
StartJoinMessage = stranger.StartJoinMessage


class ChordClient(Device):
    def run(self):
        for _ in range(10):
            guid = random.randint(0, 2**stranger.address_size - 1)  # the same may come again
            message = PutMessage(self.index(), 2, guid, "hello")
            self.medium().send(message)
            self.medium().wait_for_next_round()
        for _ in range(150):  # these nodes cannot route a PUT in the middle of a JOIN
            self.medium().wait_for_next_round()
        self.medium().send(StartJoinMessage(self.index(), 1))
        for _ in range(50):
            self.medium().wait_for_next_round()
        for i in range(1, self.number_of_devices()):
            message = QuitMessage(self.index(), i)
            self.medium().send(message)

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, QuitMessage):  # noqa: SIM103
            return False
        return True

    def print_result(self):
        print(f"client {self.index()} quits")


class ChordNetwork(stranger.ChordNetwork):
    def __new__(cls, index, number_of_devices, medium):
        if index > 0:
            return super().__new__(cls, index, number_of_devices, medium)
        cls.init_routing_tables(number_of_devices)
        return ChordClient(index, number_of_devices, medium)

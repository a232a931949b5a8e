"""A program to ask why of: device 0 offers 5 and then 3, and the others pass on what is better.

In rounds, steps 1 and 2 are the two sends. Device 1 gets the 5 at step 3, passes it on at step 4,
and turns the 3 away at step 5. Device 2 gets the 6 at step 6.
"""

OFFERS = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Offer(MessageStub):
    def __init__(self, sender, destination, price):
        super().__init__(sender, destination)
        self.price = price

class Talker(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._best = {"apples": 0}

    def run(self):
        if self.index == 0:
            self.medium.send(Offer(0, 1, 5))
            self.medium.send(Offer(0, 1, 3))
        for _ in range((0, 2, 1)[self.index]):
            self.consider(self.medium.wait_for_message())

    def consider(self, offer):
        if offer.price > self._best["apples"]:
            self._best["apples"] = offer.price
            if self.index == 1:
                self.medium.send(Offer(1, 2, offer.price + 1))

    def appearance(self):
        return {"values": {"price": self._best["apples"]}}

    def print_result(self):
        pass
"""
FAILS = OFFERS.replace("] = offer.price\n", "] = 30 // (6 - offer.price)\n")
HANGS = OFFERS.replace("(0, 2, 1)", "(0, 2, 2)")
STORES, TESTS = 'self._best["apples"] = ', 'if offer.price > self._best["apples"]:'
PASSES_ON, WAITS = "self.medium.send(Offer(1, 2,", "self.medium.wait_for_message()"

"""Gossip with a message class and a field of its own."""

from emulators.api.students import Device, MessageStub


class Secrets(MessageStub):
    def __init__(self, sender, destination, known):
        super().__init__(sender, destination)
        self.known = known

    def __str__(self):
        return str(self.known)


class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}

    def run(self):
        for other in range(self.number_of_devices):
            if other != self.index:
                self.medium.send(Secrets(self.index, other, set(self._secrets)))
        while len(self._secrets) < self.number_of_devices:
            message = self.medium.receive()
            if message is None:
                self.medium.wait_for_next_round()
            else:
                self._secrets |= message.known

    def print_result(self) -> None:
        secrets = ", ".join(str(secret) for secret in sorted(self._secrets))
        known = f"{len(self._secrets)} of {self.number_of_devices}"
        print(f"Device {self.index}: knows {known} secrets: {secrets}")

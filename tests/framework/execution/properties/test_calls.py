"""Calls between a device and its application: told once, by the right device, and by no layer."""

from typing import Any

import pytest

from emulators.execution.properties.property import Property
from tests.exercise_runs import run

LAYERS = """
from emulators.Device import Device

class Base:
    value = 7

    @property
    def initial_value(self):
        return self.value

    def deliver(self, content):
        self.heard = content

class Application(Base):
    def deliver(self, content):
        super().deliver(content)

class Talkative(Application):
    def send(self, content):
        self.device.send(content)

    def deliver(self, content):
        self.heard = content

class Layer:
    def send(self, content):
        self.below.send(content)

    def deliver(self, content):
        for one in [content]:
            self.above.deliver(one)

class Inner(Device):
    def run(self):
        pass

    def send(self, content):
        self.application.deliver(content)

    def deliver(self, content):
        self.application.deliver(content)

class Outer(Inner):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.application = Application()
        self.inner = Inner(index, number_of_devices, medium)
        self.inner.application = self

    def run(self):
        self.send(self.application.initial_value)

    def send(self, content):
        self.inner.send(content + self.index)

class Above(Outer):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.inner.application = Layer()
        self.inner.application.above = self.application = Talkative()
        self.application.device = self

    def run(self):
        self.application.send(self.index)

    def send(self, content):
        self.inner.send(content)
"""


class Heard(Property):
    """Keeps what it is told."""

    name = "heard"
    sentence = "All calls are told."
    calls = ("send", "deliver", "initial_value")

    def __init__(self):
        super().__init__()
        self.told: list[Any] = []

    def on_call(self, event):
        _, _, device, call = event
        self.told.append((device, *call))


@pytest.mark.parametrize(
    ("algorithm", "heard", "told"),
    [
        ("Outer", [7, 8], [("initial_value", 7, 7), ("send", 7, 7), ("deliver", 7, 8)]),
        ("Above", [0, 1], [("send", 0, 1), ("deliver", 0, 1)]),  # its application may send
    ],
)
def test_a_call_through_layers_and_base_classes_is_told_once_and_is_no_event(
    tmp_path, algorithm, heard, told
):
    (tmp_path / "demo.py").write_text(LAYERS, encoding="utf-8")
    listener = Heard()
    ran = run(0, algorithm, "sync", 2, exercises=tmp_path, properties=[listener])
    assert ran.failures == []
    assert [device.application.heard for device in ran.devices] == heard
    assert listener.told == [(i, name, values[i]) for i in range(2) for name, *values in told]
    assert {event.kind for event in ran.trace} == {"round", "end"}

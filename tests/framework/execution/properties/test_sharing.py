"""Properties that follow a run in the same way let one of them do it for all."""

from collections import Counter

from emulators.api.lectures import SharingProperty
from emulators.api.students import Device, MessageStub
from emulators.AsyncEmulator import AsyncEmulator
from emulators.execution.properties.guard import PropertyGuard


class Greeter(Device):
    def run(self):
        for _ in range(3):
            self.medium.send(MessageStub(self.index, 1 - self.index))


class Counting(SharingProperty):
    events_only = True
    shared = ("counts",)

    def __init__(self, most=9):
        super().__init__()
        self.counts = Counter()
        self.most = most
        self.told = []

    def follow(self, event):
        self.counts[event.kind] += 1
        yield event.kind, (self.counts[event.kind],)

    def send(self, count):
        self.told.append(count)
        if count > self.most:
            self.violated("too many")


class Failing(Counting):
    def send(self, count):
        raise ValueError(count)


class Wayward(Counting):
    def on_send(self, event):
        if event.device == 0:
            super().on_send(event)


def judged(*judges, **options):
    guards = [PropertyGuard(judge, **options) for judge in judges]
    AsyncEmulator(2, Greeter, seed=1, quiet=True, reports=False, properties=guards).run()
    return guards


def test_the_run_is_followed_once_and_each_property_gets_all_calls():
    judged(first := Counting(), second := Counting())
    assert first.counts is second.counts
    assert first.told == second.told == [1, 2, 3, 4, 5, 6]


def test_the_others_go_on_when_the_first_is_violated_or_fails():
    guards = judged(strict := Counting(2), Failing(), last := Counting())
    assert (strict.told, last.told) == ([1, 2, 3], [1, 2, 3, 4, 5, 6])
    assert [guard.error is not None for guard in guards] == [False, True, False]


def test_a_property_that_hears_messages_in_its_own_way_shares_nothing():
    judged(usual := Counting(), wayward := Wayward())
    assert (usual.counts["send"], wayward.counts["send"]) == (6, 3)


def test_properties_that_are_judged_unasked_get_the_same_calls():
    judged(first := Counting(), second := Counting(), patience=60)
    assert first.told == second.told == [1, 2, 3, 4, 5, 6]

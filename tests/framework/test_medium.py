"""What a medium offers, in both network types."""

import copy
import pickle

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.device_runs import Note, both, device, run


def pause(medium, rounds):
    for _ in range(rounds):
        medium.wait_for_next_round()


@both
def test_a_broadcast_reaches_all_neighbors_and_a_changed_list_of_ids_changes_nobodys(emulator):
    @device
    def kind(self):
        self.medium.ids.remove(self.index)
        self.seen = (self.medium.ids, self.medium.neighbors)
        if self.index == 1:
            self.medium.broadcast(Note(1, None, "all"))
        pause(self.medium, 5)
        self.got = [(note.destination, note.text) for note in self.medium.receive_all()]

    made = run(emulator, kind, 3).devices
    assert [device.seen for device in made] == [
        ([0, 1, 2], all_but) for all_but in ([1, 2], [0, 2], [0, 1])
    ]
    assert [device.got for device in made] == [[(0, "all")], [], [(2, "all")]]


@both
def test_one_can_wait_for_a_message_of_one_sender_and_what_is_in_flight_is_not_there(emulator):
    @device
    def kind(self):
        if self.index == 0:
            self.now = self.medium.receive_from([1])
            self.got = self.medium.wait_for_message_from([2, 3]).source
            self.rest = [note.source for note in self.medium.receive_all()]
        else:
            pause(self.medium, 5 * self.index - 5)
            self.medium.send(Note(self.index, 0))

    ran = run(emulator, kind, 3)
    assert ran.problems == []
    assert (ran.devices[0].now, ran.devices[0].got, ran.devices[0].rest) == (None, 2, [1])


@both
def test_a_timer_callback_belongs_to_its_device_and_is_reported_if_it_fails(emulator):
    @device
    def kind(self):
        self.medium.set_timer(1, self.later)
        pause(self.medium, 40)

    def later(self):
        self.medium.wait_for_next_round()
        self.came_back = True
        1 / 0  # noqa: B018

    kind.later = later
    ran = run(emulator, kind, 1)
    assert ran.devices[0].came_back
    assert ran.problems == ["ZeroDivisionError: division by zero"]


@pytest.mark.parametrize("copied", [copy.copy, copy.deepcopy, pickle.dumps])
def test_a_medium_cannot_be_copied_or_sent(copied):
    medium = AsyncEmulator(1, device(lambda self: None), quiet=True).devices[0].medium
    with pytest.raises(TypeError, match="belongs to its device"):
        copied(medium)

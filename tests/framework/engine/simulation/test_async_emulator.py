"""Latency, waiting and polling in an asynchronous network."""

import time

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.device_runs import Note, device, run

# -- polling


@pytest.mark.parametrize(
    "poll",
    [
        lambda medium: medium.receive(),
        lambda medium: medium.receive_from([0]),
        lambda medium: medium.receive_all(),
        lambda medium: medium.wait_for_message(timeout=0),
    ],
)
def test_polling_without_waiting_makes_progress(poll):
    @device
    def kind(self):
        if self.index == 0:
            time.sleep(1)
            self.medium.send(Note(0, 1))
        else:
            self.polls = 0
            while not poll(self.medium):
                self.polls += 1

    ran = run(AsyncEmulator, kind)
    assert ran.simulation.all_terminated
    assert 100 < ran.devices[1].polls < 2000


# -- waiting for a message


@pytest.mark.parametrize(("timeout", "woke"), [(None, 2.5), (1, 1), (3, 2.5)])
def test_waiting_ends_the_moment_a_message_arrives_or_after_so_many_seconds(timeout, woke):
    @device
    def kind(self):
        if self.index == 0:
            time.sleep(2)
            self.medium.send(Note(0, 1))
        else:
            self.got = self.medium.wait_for_message(timeout)
            self.woke = self.medium.now

    made = run(AsyncEmulator, kind, latency=(0.5, 0.5)).devices[1]
    assert made.woke == pytest.approx(woke)
    assert (made.got is None) == (timeout == 1)

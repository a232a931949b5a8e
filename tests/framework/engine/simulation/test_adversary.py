"""An adversary causes faults that depend on the run, and what it has done can be repeated."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.attack import Attack
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, both, run


class Counting(Device):
    """Device 0 sends 1 to 4 to device 1, a round apart, and stores each after it is sent."""

    stable = ("stored",)

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.stored, self.heard = 0, []

    def run(self):
        while self.index == 0 and self.stored < 4:
            self.medium.send(Note(0, 1, self.stored + 1))
            self.stored += 1
            self.medium.wait_for_next_round()
        for _ in range(40):
            self.heard += [note.text for note in self.medium.receive_all()]
            self.medium.wait_for_next_round()


def attacked(emulator, reactions, **options):
    """Run `Counting`; when a number is first sent, call its reaction with adversary and event."""

    class Scripted(Adversary):
        def on_send(self, event):
            reactions.pop(event.message.text, lambda *ignored: None)(self, event)

    return run(emulator, Counting, internal=InternalOptions(adversary=Scripted()), **options)


def heard(ran):
    return ran.devices[1].heard


@both
def test_a_crash_falls_between_a_send_and_the_next_statement(emulator):
    ran = attacked(emulator, {2: lambda me, event: me.crash(0, restart_after=0.3)}, fifo=True)
    assert heard(ran) == [1, 2, 2, 3, 4]


@both
def test_a_crashed_device_stays_down_until_it_is_restarted(emulator):
    def crash(me, event):
        me.crash(1)
        me.after(1, lambda: me.restart(1))

    ran = attacked(emulator, {1: crash})
    assert ran.times("restart") == [ran.times("crash")[0] + 1_000_000]
    assert heard(ran) == []


def test_a_cut_loses_messages_until_it_heals():
    reactions = {1: lambda me, event: me.cut([0]), 3: lambda me, event: me.heal()}
    assert heard(attacked(SyncEmulator, reactions)) == [4]


@both
@pytest.mark.parametrize(("fifo", "order"), [(False, [2, 3, 4, 1]), (True, [1, 2, 3, 4])])
def test_a_held_message_is_overtaken_unless_its_channel_is_fifo(emulator, fifo, order):
    options = {"latency": (0, 0.005)} if emulator is AsyncEmulator else {}
    ran = attacked(emulator, {1: lambda me, event: me.hold(event, 1)}, fifo=fifo, **options)
    assert heard(ran) == order


def test_a_held_message_goes_on_when_it_is_released():
    reactions = {1: Adversary.hold, 3: lambda me, event: me.release()}
    assert heard(attacked(SyncEmulator, reactions))[::3] == [2, 4]


@both
def test_an_old_message_is_delivered_again(emulator):
    ran = attacked(emulator, {1: lambda me, event: me.after(1, lambda: me.repeat(event))})
    assert (len(heard(ran)), heard(ran)[-1]) == (5, 1)


def test_a_message_is_lost_or_changed():
    reactions = {1: Adversary.lose, 2: lambda me, event: me.change(event, "text", 7)}
    assert heard(attacked(SyncEmulator, reactions)) == [7, 3, 4]


@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        (lambda me, event: me.crash(9), "there is no device 9"),
        (lambda me, event: me.change(event, "txet", 1), "has no field 'txet'"),
        (lambda me, event: me.hold(event.message), "given as the event"),
    ],
)
def test_a_mistake_of_an_adversary_is_reported_as_its_own(mistake, words):
    (problem,) = attacked(SyncEmulator, {1: mistake}).problems
    assert words in problem


REACTIONS = st.sampled_from(
    [
        Adversary.lose,
        Adversary.hold,
        Adversary.repeat,
        lambda me, event: me.hold(event, 0.25),
        lambda me, event: me.release(),
        lambda me, event: me.crash(0, 0.1),
        lambda me, event: me.crash(1),
        lambda me, event: me.restart(1),
        lambda me, event: me.cut([0], [1]),
        lambda me, event: me.heal(),
        lambda me, event: me.after(0.1, lambda: me.repeat(event)),
    ]
)


@pytest.mark.slow
@settings(max_examples=40, deadline=None, derandomize=True)
@given(st.dictionaries(st.integers(1, 4), REACTIONS), st.booleans(), st.booleans())
def test_the_attack_repeats_the_run_without_its_adversary_also_in_steps(reactions, in_rounds, fifo):
    emulator = SyncEmulator if in_rounds else AsyncEmulator
    first = attacked(emulator, dict(reactions), fifo=fifo)
    attack = Attack.parse(first.simulation.attack_injector.attack.to_json())
    internal = InternalOptions(attack=attack)
    assert run(emulator, Counting, internal=internal, fifo=fifo).events == first.events
    stepped = run(SteppingEmulator, Counting, internal=internal, fifo=fifo, synchronous=in_rounds)
    assert stepped.events == first.events

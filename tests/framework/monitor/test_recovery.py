"""Processes die, freeze and come back: the token is made again once, and nothing done is undone."""

import random

import pytest

from emulators.monitor.mutual_exclusion_messages import (
    GoodbyeFrame,
    HeartbeatFrame,
    TokenFrame,
    TokenState,
)
from emulators.monitor.protocol_actions import Note, Timing
from emulators.monitor.suzuki_kasami import Protocol
from tests.framework.monitor.simulated_network import Network, World

seeds = pytest.mark.parametrize(
    "seed", [*range(5), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(5, 20))]
)


def holder_of(world):
    """Run on until a living process has the token."""
    run_until(world, lambda: world.holder() is not None)
    return world.holder()


def run_until(world, condition):
    world.run(world.now + 100, condition)
    assert condition()


def began(number, seed, **options):
    world = World(number, 20, seed, **options)
    world.run(random.Random(seed).uniform(0.2, 0.6))
    return world


def assert_all_goes_on(world):
    world.run_to_the_end()
    world.run(world.now + 10)
    world.judge()


@pytest.mark.sampled(every=3)
@seeds
@pytest.mark.parametrize("fate", ["dies", "is only silent", "dies waiting"])
def test_who_dies_costs_at_most_one_new_token_and_no_task(seed, fate):
    world = began(2 + seed % 4 + (fate != "dies"), seed, certain=fate != "is only silent")
    holder = holder_of(world)
    world.crash(holder if fate != "dies waiting" else (holder + 1) % len(world.processes))
    if fate == "dies":
        world.run(world.now + 1.0)
        assert world.renewed == 1
    assert_all_goes_on(world)
    assert fate == "dies waiting" or world.renewed == 1
    assert world.overlaps == 0
    assert fate == "is only silent" or world.lost == []


@pytest.mark.parametrize("presume", [None, 10.0])
def test_half_of_the_processes_goes_on_only_where_a_long_silence_means_death(presume):
    world = began(2, 1, certain=False, timing=Timing(presume=presume))
    world.crash(holder_of(world))
    done = len(world.done)
    world.run(world.now + 100)
    assert (world.renewed, len(world.done) > done) == ((0, False) if presume is None else (1, True))
    world.judge()


@pytest.mark.sampled(every=3)
@seeds
def test_a_frozen_holder_finds_its_token_out_of_date_and_its_task_undone(seed):
    world = began(3 + seed % 3, seed)
    run_until(world, lambda: any(process.inside for process in world.processes))
    frozen = next(index for index, process in enumerate(world.processes) if process.inside)
    world.freeze(frozen, 6.0)
    assert_all_goes_on(world)
    assert world.renewed == 1
    assert len(world.lost) == 1
    assert len(world.done) == 20 * len(world.processes)


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("wild", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize("misfortune", ["crash", "two crashes", "silence", "freeze", "restart"])
def test_nothing_done_is_undone_whatever_happens(misfortune, wild):
    for seed in range(10 if wild else 3):
        dice = random.Random(seed)
        network = Network(0.05, 0.05, 0.1) if wild else Network()
        world = began(3 + seed % 3, seed, network=network, certain=misfortune != "silence")
        for _ in range({"two crashes": 2, "freeze": 3}.get(misfortune, 1)):
            choice = [index for index, process in enumerate(world.processes) if not process.dead]
            unlucky = holder_of(world) if dice.random() < 0.6 else dice.choice(choice)
            if misfortune == "freeze":
                world.freeze(unlucky, dice.uniform(0.5, 8))
            else:
                world.crash(unlucky)
            world.run(world.now + dice.uniform(0.0, 4.0))
            if misfortune == "restart":
                world.restart(unlucky, 5)
        assert_all_goes_on(world)
        assert world.overlaps == 0 or misfortune == "freeze"


@pytest.mark.parametrize("in_order", [True, False])
def test_a_token_that_came_too_late_for_who_has_left_is_no_reason_to_warn(in_order):
    protocol = Protocol(1, 2, b"", 0.0, timing=Timing(start=0.0))
    protocol.handle(HeartbeatFrame(0, 7, 0, True, True), 1.0, 0)
    if in_order:
        protocol.handle(GoodbyeFrame(0, False), 2.0, 0)
    else:
        protocol.on_process_died(0, 2.0)
    protocol.tick(60.0)
    assert protocol.holds
    notes = [
        note for note in protocol.take() if isinstance(note, Note) and "regenerated" in note.text
    ]
    assert [note.warning for note in notes] == [not in_order]


def test_a_token_sent_to_who_has_left_meanwhile_is_no_reason_to_warn():
    third = Protocol(2, 3, b"", 0.0, timing=Timing(start=0.0))
    third.handle(HeartbeatFrame(0, 7, 0, True, True), 1.0, 0)
    third.handle(HeartbeatFrame(1, 8, 0, False, True), 1.0, 1)
    third.handle(GoodbyeFrame(1, False), 2.0, 1)
    third.handle(TokenFrame(1, TokenState((), (1, 0, 0), b"done")), 2.1, 0)
    third.handle(GoodbyeFrame(0, False), 2.2, 0)
    third.tick(60.0)
    notes = [
        action
        for action in third.take()
        if isinstance(action, Note) and "regenerated" in action.text
    ]
    assert third.newest.state == b"done"
    assert [note.warning for note in notes] == [False]

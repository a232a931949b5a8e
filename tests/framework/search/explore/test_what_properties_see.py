"""A search shows a property every history that some run shows it, and no other.

So whatever it remembers of the devices, it comes to the same verdict in both.
"""

import random
from dataclasses import replace

import pytest

from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.engine.simulation.timing.untimed import UntimedScheduler, create_untimed_emulator
from emulators.execution.runs.run import RunConfig, prepared
from emulators.search.explore.fault_model import Faults, fault_model_of
from emulators.search.explore.run_search import explore
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import loaded
from tests.framework.search.explore.exhaustive_runs import NONE, TooMany, schedules
from tests.framework.search.explore.random_programs import STEPS, WEAVER, planned, program

CHRONICLES = """
from emulators.execution.properties.property import Property
from {module} import note

class Chronicle(Property):
    def __init__(self):
        self._told = []

    def tell(self, event):
        if event.kind == "fail":  # a deadlock, which a search has a check for
            return
        got = [(device.index, repr(getattr(device, "got", None))) for device in self.devices]
        self._told.append((event.kind, event.device, *got))
        note((type(self).__name__, *self._told))

class Changes(Chronicle):
    on_change = Chronicle.tell

class Quiets(Chronicle):
    on_quiet = Chronicle.tell

class Sends(Chronicle):
    on_send = Chronicle.tell

class Everything(Chronicle):
    on_change = on_quiet = on_event = Chronicle.tell
"""
KINDS = ("Changes", "Quiets", "Sends", "Everything")
_histories = set()


def note(history):
    _histories.add(history)


def noted(action):
    _histories.clear()
    action()
    return set(_histories)


def compared(folder, source, names=KINDS, devices=2, faults=NONE, kind="async", most=200):
    """Assert that each chronicle is told the same histories by its own search and by all runs."""
    text = CHRONICLES.format(module=__name__)
    (folder / "chronicles.py").write_text(text, encoding="utf-8")
    chronicles = {"__name__": "chronicles"}
    exec(text, chronicles)
    device = loaded(folder, "demo", demo=source).Program
    model = fault_model_of(None, faults, devices, 1)

    def run(choices):
        judges = [chronicles[name]() for name in names]
        options = {"quiet": True, "reports": False, "properties": judges}
        if kind == "sync":
            SyncEmulator(devices, device, scheduler=Scheduler(choices), **options).run()
        else:
            plan = model.schedule_options(Bounds())
            scheduler = UntimedScheduler(choices)
            create_untimed_emulator(
                devices, device, scheduler=scheduler, plan=plan, **options
            ).run()

    def search():
        config = RunConfig(0, "Program", kind, devices, 1, folder)
        timeouts = kind == "async" and ("listen for a time" in source or "timer'" in source)
        for name in names:
            checks = (f"{folder / 'chronicles.py'}:{name}",)
            explore(config, checks=checks, strategy="bfs", faults=faults, timeouts=timeouts)

    in_runs = noted(lambda: list(schedules(run, most)))
    assert noted(search) == in_runs, (source, faults)


@pytest.mark.slow
@pytest.mark.parametrize("name", KINDS)
@pytest.mark.parametrize(
    ("faults", "seed"),
    [
        (NONE, 5),
        (Faults(losses=1), 4),
        (Faults(duplicates=1), 4),
        (Faults(crashes=1), 3),
        (Faults(restarts=1), 3),
    ],
    ids=str,
)
def test_a_small_program_shows_the_same_histories(name, faults, seed, tmp_path):
    compared(tmp_path, program(seed, 2, 3), [name], faults=faults)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "faults", [NONE, Faults(losses=1), Faults(duplicates=1), Faults(crashes=1)], ids=str
)
def test_many_programs_show_the_same_histories(faults, tmp_path):
    sources = [program(seed, 2, 3) for seed in range(12)]
    assert sum(is_compared(tmp_path, source, faults=faults) for source in sources) >= 4


@pytest.mark.very_slow
def test_so_they_do_in_rounds(tmp_path):
    sources = [program(seed, 3, 4) for seed in range(40)]
    assert sum(is_compared(tmp_path, source, devices=3, kind="sync") for source in sources) >= 20


@pytest.mark.very_slow
def test_so_they_do_with_threads_and_timers(tmp_path):
    dice = random.Random(1)
    steps = (*STEPS, *("thread", "timer", "join", "locked") * 3)
    plans = ([dice.choices(steps, k=3), dice.choices(steps, k=1)] for _ in range(20))
    assert sum(is_compared(tmp_path, planned(plan, WEAVER)) for plan in plans) >= 8


SERVER = """
    def run(self):
        super().run()
        while True:
            self.answer_all()
            self.wait()
"""


@pytest.mark.very_slow
@pytest.mark.parametrize("kind", ["sync", "async"])
def test_a_search_knows_every_quiet_of_devices_that_poll_with_a_clock(kind, tmp_path):
    file = tmp_path / "chronicles.py"
    file.write_text(CHRONICLES.format(module=__name__), encoding="utf-8")
    config = RunConfig(0, "Program", kind, 2, 1, tmp_path, max_rounds=20, max_time=2.0)
    checks = (f"{file}:Quiets",)

    def runs():
        for seed in range(10):
            with prepared(replace(config, seed=seed, checks=checks), quiet=True) as run:
                run.go()

    for seed in range(12):
        (tmp_path / "demo.py").write_text(program(seed, 2, 3) + SERVER, encoding="utf-8")
        searched = noted(
            lambda: explore(config, checks=checks, strategy="bfs", timeouts=kind == "async")
        )
        assert set() < noted(runs) <= searched, seed


def is_compared(*arguments, **options):
    try:
        compared(*arguments, **options)
    except TooMany:
        return False
    return True


WATCHED_PROGRAM = """
from emulators.api.students import Device

class Program(Device):
    role = "follower"

    def run(self):
        self.role = "candidate"
        for self.ticks in range(10):
            self.medium.wait_for_next_round()
        self.role = "leader"
"""
WATCHING_PROPERTIES = """
from emulators.execution.properties.property import Property

class Everything(Property):
    def on_change(self, event):
        self.role = self.device[event.device].role

class Roles(Everything):
    watches = ("role",)

class NoLeader(Roles):
    def on_change(self, event):
        if self.device[event.device].role == "leader":
            self.violated("there is a leader")
"""


def search_with_watching_property(folder, name):
    (folder / "watching.py").write_text(WATCHING_PROPERTIES, encoding="utf-8")
    loaded(folder, "demo", demo=WATCHED_PROGRAM)
    config = RunConfig(0, "Program", "async", 2, 1, folder)
    return explore(config, checks=(f"{folder / 'watching.py'}:{name}",), strategy="bfs")


def test_changes_that_no_property_watches_cost_no_states(tmp_path):
    watched = search_with_watching_property(tmp_path, "Roles")
    assert watched.holds
    assert watched.states < search_with_watching_property(tmp_path, "Everything").states / 4


def test_a_watched_change_is_seen_after_unwatched_ones(tmp_path):
    answer = search_with_watching_property(tmp_path, "NoLeader")
    assert answer.counterexample.violation.reason == "there is a leader"

"""Clocks with an offset and a drift, as a scenario gives them to devices."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.scenarios.network import Network
from emulators.execution.properties.property import Property
from emulators.support.base.errors import UsageError
from emulators.SyncEmulator import SyncEmulator
from tests.framework.command_line import command, write_exercise
from tests.framework.device_runs import Note, both, device, loaded, run

FAST = {"clock": [{"offset": 10, "drift": 0.25}]}
READER = """
import datetime, threading, time
from emulators.Device import Device

class Reader(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.born = time.monotonic()

    def run(self):
        time.sleep(0.5)
        threading.Event().wait(0.5)
        self.medium.log("awake")
        epoch = datetime.datetime(2024, 1, 1)
        self.read = [
            time.monotonic(),
            time.time() - epoch.timestamp(),
            (datetime.datetime.now() - epoch).total_seconds(),
        ]
        self.medium.log(f"it is {self.medium.now}")

    def print_result(self):
        print(f"born at {self.born:.0f}, now {time.monotonic():.0f}")
"""


def run_with(scenario, emulator, kind, devices=1, **options):
    return run(emulator, kind, devices, network=Network.parse(scenario), **options)


@device
def chatter(self):
    self.medium.broadcast(Note(self.index, 0))
    self.medium.wait_for_next_round()


@both
def test_the_standard_library_follows_the_clock_of_the_device(emulator, tmp_path):
    ran = run_with(FAST, emulator, loaded(tmp_path, exercise1=READER).Reader)
    assert ran.times("log")[0] == 800_000
    assert ran.devices[0].born == 10
    assert ran.devices[0].read == pytest.approx([11] * 3, abs=0.01)


@both
def test_timers_and_timeouts_in_seconds_follow_the_clock(emulator):
    def waiter(self):
        self.medium.set_timer(1, lambda: self.medium.log(self.medium.now))
        self.medium.wait_for_message(timeout=2)
        self.medium.log(self.medium.now)

    kind = type("Waiter", (device(waiter),), {"time_unit": "seconds"})
    logs = run_with(FAST, emulator, kind).trace.of("log")
    assert [(event.seconds, event.subject) for event in logs] == [(0.8, "11.0"), (1.6, "12.0")]


def test_rounds_stay_rounds():
    def waiter(self):
        self.medium.wait_for_message(timeout=10)
        self.ended_in = self.medium.now

    assert run_with(FAST, SyncEmulator, device(waiter)).devices[0].ended_in == 11


def test_a_clock_goes_on_while_its_device_is_down(tmp_path):
    scenario = {**FAST, "crash": [{"device": 0, "at": 0.1, "recovery": 3.9}]}
    ran = run_with(scenario, AsyncEmulator, loaded(tmp_path, exercise1=READER).Reader)
    assert ran.devices[0].born == 15


@pytest.mark.parametrize("drift", [-0.9, -0.0123, 0.0, 1e-6, 0.37])
def test_a_wait_ends_as_soon_as_the_clock_has_gone_on_so_far(drift):
    scenario = {"clock": [{"offset": -0.3, "drift": drift}]}
    clock = run_with(scenario, AsyncEmulator, chatter).simulation.clock_of(0)
    for time, duration in [(0, 1), (7, 3), (123_457, 1_000_001)]:
        end = time + clock.true_duration(time, duration)
        assert clock.reading(end - 1) < clock.reading(time) + duration <= clock.reading(end)


def test_a_range_is_drawn_for_each_device_and_seed_and_the_last_table_wins():
    def clocks(seed):
        scenario = {"clock": [{"offset": [-1, 1], "drift": [0, 0.02]}, {"device": 0}]}
        made = run_with(scenario, AsyncEmulator, chatter, 3, seed=seed).simulation
        return [made.clock_of(index) for index in range(3)]

    assert clocks(1) == clocks(1)
    assert clocks(1)[0] == (0, 0)
    assert len({*clocks(1), *clocks(2)}) == 5
    assert all(abs(offset) <= 1 and 0 <= drift <= 0.02 for offset, drift in clocks(2))


@both
def test_clocks_change_no_other_draw(emulator):
    drifting = run(emulator, chatter, 3, network=Network.load("drifting-clocks"))
    assert drifting.events == run(emulator, chatter, 3).events


def test_a_property_knows_what_a_clock_shows():
    class Looking(Property):
        def on_log(self, event):
            self.seen = (float(event.subject), self.clock_of(event.device).at(event.seconds))

    def teller(self):
        self.medium.wait_for_next_round()
        self.medium.log(self.medium.now)

    looking = Looking()
    run_with(FAST, AsyncEmulator, device(teller), properties=[looking])
    assert looking.seen[0] == looking.seen[1] > 10


@pytest.mark.parametrize("kind", ["async", "sync", pytest.param("process", marks=pytest.mark.slow)])
def test_a_replay_has_the_clocks_of_its_run(kind, tmp_path):
    scenario = tmp_path / "clocks.toml"
    file = tmp_path / "run.jsonl"
    scenario.write_text("[[clock]]\noffset = [100, 900]\ndrift = 0.9\n", encoding="utf-8")
    exercise = write_exercise(tmp_path, READER)
    options = ("--algorithm", "Reader", "--devices", 2, "--type", kind, "--network", scenario)
    first = command(*exercise, *options, "--record", file)
    again = command(*exercise[:2], "--replay", file)
    assert (first.status, again.status) == (0, 0), first.err + again.err
    born = [
        [line.split()[2] for line in answer.out.splitlines() if line.startswith("born")]
        for answer in (first, again)
    ]
    assert born[0] == born[1]
    assert [100 <= int(seconds.rstrip(",")) <= 901 for seconds in born[0]] == [True, True]


def test_a_search_says_that_it_leaves_clocks_out():
    options = ("--lecture", 0, "--algorithm", "PingPong", "--devices", 2, "--budget", 1)
    assert "drifts of clocks" in command("explore", *options, "--network", "drifting-clocks").out


@pytest.mark.parametrize(
    ("table", "words"),
    [
        ({"drift": 2}, "drift: 2 is not a rate from -0.9 to 0.9"),
        ({"drift": "2%"}, "0.02 is 2 % fast"),
        ({"drift": float("nan")}, "nan is not a rate"),
        ({"offset": [1, -1]}, "a range from low to high"),
        ({"offset": [1, 2, 3]}, "is not seconds"),
        ({"device": "any"}, 'a list of them, or "all"'),
        ({"device": [0, 3]}, r"\[\[clock\]\] names device 3"),
    ],
)
def test_a_bad_clock_is_refused(table, words):
    with pytest.raises(UsageError, match=words):
        Network.parse({"clock": [table]}).validate(3)

"""``time`` and ``datetime`` on the virtual clock."""

# ruff: noqa: DTZ002, DTZ003, DTZ005, DTZ006, DTZ011, DTZ012
import datetime as dt
import time
from datetime import date, timedelta
from datetime import datetime as moment
from time import sleep

import pytest

from emulators.Device import Device
from tests.framework.device_runs import both, run
from tests.framework.engine.stand_ins.calls_in_a_run import gives, of, seconds

REAL = {"time": time.time, "date": dt.datetime(2000, 1, 1)}  # noqa: DTZ001


@both
@pytest.mark.parametrize("idle", [lambda: time.time(), lambda: sleep(0)])
def test_devices_sleep_side_by_side_and_whoever_looks_at_the_clock_lets_them(emulator, idle):
    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            sleep(5000)  # does nothing before the run
            self.began = time.monotonic()

        def run(self):
            for _ in range(2 if self.index else 0):
                sleep(self.index)
                log.append(self.index)
            while len(log) < 4:
                idle()

    log = []
    ran = run(emulator, Kind, 3)
    assert ran.simulation.all_terminated
    assert [made.began for made in ran.devices] == [0, 0, 0]
    assert log in ([1, 2, 1, 2], [1, 1, 2, 2])


@pytest.mark.parametrize("name", ["monotonic", "perf_counter", "process_time", "thread_time"])
@gives((seconds(2.5), seconds(2.5)))
def test_every_clock_is_the_virtual_one(name):
    clock = getattr(time, name)
    before = clock()
    sleep(2.5)
    nanoseconds = getattr(time, f"{name}_ns")
    with pytest.raises(ValueError, match="non-negative"):
        sleep(-1)
    return clock() - before, nanoseconds() / 1e9 - before


def test_outside_a_run_the_clock_is_the_real_one():
    of(lambda: time.time())
    assert abs(time.time() - REAL["time"]()) < 1000
    assert time.sleep.__module__ == "time"


# -- dates


@pytest.fixture
def in_new_york(monkeypatch):
    if not hasattr(time, "tzset"):
        pytest.skip("Windows has no tzset")
    monkeypatch.setenv("TZ", "America/New_York")
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


@pytest.mark.usefixtures("in_new_york")
@pytest.mark.parametrize(
    "shown",
    [
        lambda: moment.now(),
        lambda: moment.utcnow(),
        lambda: moment.today(),
        lambda: moment.fromtimestamp(time.time()),
        lambda: moment.now(dt.UTC),
        lambda: moment.now().astimezone(),
        lambda: time.strftime("%Y-%m-%d %H:%M", time.localtime()),
        lambda: moment.fromtimestamp(time.mktime(time.localtime())),
        lambda: moment.fromtimestamp(moment.now().timestamp()),
        lambda: moment.fromisoformat("2024-01-01 00:00"),
        lambda: f"{date.today()} 00:00",
    ],
)
def test_every_run_begins_at_the_same_date_in_every_time_zone(shown):
    assert of(lambda: str(shown())[:16]) == "2024-01-01 00:00"


@pytest.mark.usefixtures("in_new_york")
def test_there_is_one_time_zone_in_a_run():
    assert of(lambda: (time.tzname, time.timezone, str(date.fromtimestamp(0)))) == (
        ("UTC", "UTC"),
        0,
        "1970-01-01",
    )
    assert of(lambda: time.asctime(time.gmtime(0))) == "Thu Jan  1 00:00:00 1970"
    assert of(lambda: time.ctime())[-4:] == "2024"


@gives((True, True, True, True, False, True, True, False, True))
def test_a_date_of_a_run_is_a_date():
    class Birthday(date):
        pass

    now = moment.now()
    later = now + timedelta(days=1)
    return (
        isinstance(now, date),
        isinstance(now, moment),
        isinstance(later, moment),
        isinstance(REAL["date"], moment),
        isinstance(date.today(), moment),
        now < later,
        type(date.today() - date(2023, 12, 31)) is timedelta,
        isinstance(date.today(), Birthday),
        isinstance(Birthday(2000, 1, 1), date),
    )

"""What a program catches: the end of its task, and a refusal."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.kernel.scheduler import _started_coroutines
from emulators.support.base.time_units import Limits
from tests.framework.command_line import command
from tests.framework.device_runs import both, loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import program

ABOVE = """
import asyncio, contextlib, multiprocessing, os.path, threading, time
from concurrent.futures import ThreadPoolExecutor
def carefully(function, *arguments):
    try:
        function(*arguments)
    except BaseException:
        return
def for_ever(function, *arguments):
    while True:
        try:
            function(*arguments)
        except:
            pass
"""
LOOPS = {
    "bare": ["for_ever(time.sleep, 1)"],
    "at the medium": ["for_ever(self.medium.wait_for_next_round)"],
    "nested": ["for_ever(for_ever, for_ever, time.sleep, 1)"],
    "in a helper": ["while True: carefully(time.sleep, 1)"],
    "suppressed": ["while True:", "    with contextlib.suppress(BaseException): time.sleep(1)"],
    "in a thread": [
        "threading.Thread(target=for_ever, args=(time.sleep, 1)).start()",
        "time.sleep(9)",
    ],
    "in a pool": ["list(ThreadPoolExecutor(1).map(time.sleep, [1] * 50))"],
    "waits at its end": ["try: for_ever(time.sleep, 1)", "finally: for_ever(time.sleep, 1)"],
}


@pytest.mark.sampled(every=3)
@both
@pytest.mark.parametrize("lines", LOOPS.values(), ids=LOOPS)
def test_a_loop_that_catches_everything_ends_with_its_run(tmp_path, emulator, lines):
    kind = loaded(tmp_path, exercise1=program(*lines, above=ABOVE)).Kind
    suspended = set(_started_coroutines)
    assert run(emulator, kind, limits=Limits(rounds=20, time=2)).problems == []
    assert _started_coroutines == suspended  # what is in there is never freed, nor is its run


CAUGHT = {
    "executor": ["with ThreadPoolExecutor(1) as pool: pool.submit({})"],
    "result": ["ThreadPoolExecutor(1).submit({}).result()"],
    "except": ["for _ in range(3): carefully({})"],
    "thread": ["threading.Thread(target=lambda: carefully({})).start()"],
    "threading.Timer": ["threading.Timer(0.1, lambda: carefully({})).start()"],
    "set_timer": ["self.medium.set_timer(0.1, lambda: carefully({}))"],
}
REFUSED = {
    "os._exit, 1": "os._exit() would end all devices",
    "asyncio.run, asyncio.sleep(0)": "an asyncio event loop",
    "multiprocessing.Pool": "multiprocessing starts real processes",
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("call", REFUSED)
@pytest.mark.parametrize("lines", CAUGHT.values(), ids=CAUGHT)
def test_a_refusal_is_reported_once_whoever_catches_it(tmp_path, lines, call):
    source = program(lines[0].format(call), "time.sleep(1)", above=ABOVE)
    ran = run(AsyncEmulator, loaded(tmp_path, exercise1=source).Kind, 1)
    [failure] = ran.simulation.failures
    assert failure.problem.startswith(REFUSED[call])
    assert failure.place.file.endswith("exercise1.py")


def test_a_search_finds_a_refusal_that_is_caught(tmp_path):
    file = tmp_path / "caught.py"
    file.write_text(program("carefully(os._exit, 1)", above=ABOVE), encoding="utf-8")
    answer = command("explore", "--file", file, "--algorithm", "Kind", "--devices", 2)
    assert answer.status == 1
    assert "os._exit() would end all devices" in answer.out + answer.err

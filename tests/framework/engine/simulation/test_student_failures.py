"""Whatever a student's code does wrong ends in a report that names device, time, file and line.

The rows of the tables begin with a class of data/failures/demo.py; then come parts of its report.
There, [a statement] stands for its place in the class: file, line and function.
"""

import cProfile
import pstats
import re
from pathlib import Path

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from tests.framework.command_line import FAILURES, command, write_exercise

SOURCE = (FAILURES / "demo.py").read_text(encoding="utf-8").splitlines()
DEF = re.compile(r" +(?:async )?def (\w+)")
NETWORKS = ("sync", "async")


def run(algorithm, *options):
    """Run one of the classes of data/failures/demo.py."""
    given = ("--lecture", 0, "--algorithm", algorithm, "--seed", 1, *options)
    return command("--exercises", FAILURES, *given)


def report_of(answer):
    """Return the reports at the end of a run."""
    return re.split(r"^\n(?:\d+ failures\n)?", answer.err, maxsplit=1, flags=re.MULTILINE)[1]


def line_of(function, statement):
    """Return the number of the line of a statement in a class, `Class` or `Class.method`."""
    name, _, method = function.partition(".")
    begin = SOURCE.index(next(line for line in SOURCE if line.startswith(f"class {name}(")))
    if method:
        begin = next(n for n in range(begin, len(SOURCE)) if f"def {method}(" in SOURCE[n])
    return next(n for n in range(begin, len(SOURCE)) if statement in SOURCE[n]) + 1


def failing(row, *options):
    """Run the class of a row: it fails, and its report has all that the row says."""
    name, *parts = row.split(" | ")
    answer = run(name, *options)
    assert answer.status == 1
    for part in parts:
        assert (place_of(name, part[1:-1]) if part[0] == "[" else part) in report_of(answer)
    return answer


def place_of(name, statement):
    """Return what a report says of the place of a statement."""
    line = line_of(name, statement)
    method = next(found[1] for text in SOURCE[line - 1 :: -1] if (found := DEF.match(text)))
    text = SOURCE[line - 1].partition("  # ")[0].strip()
    return f"failures/demo.py, line {line}, in {method}\n      {text}"


GOES_WRONG = """
Divides | [1 / 0] | ZeroDivisionError: division by zero
DividesInThread | [1 / 0] | Device 1 failed in its thread | ZeroDivisionError: division by zero
SendsText | [send("hello")] | a str was sent, which is not a message | extends MessageStub
SendsClass | [send(Hello)] | the class Hello was sent instead of a message | an object: Hello(…)
SendsNothing | [send()] | TypeError: Medium.send() missing 1
SendsToText | [send(Hello(1, "0"))] | device '0', which does not exist: Hello( | not strings
SendsLongChain | [send(] | cannot be copied: its field 'content' is nested too deeply | as a list
ReadsNoMessage | [print(] | receive() returns None when no message has arrived
CallsModule | [MessageStub(1, 0)] | object is not callable | .MessageStub import MessageStub
UsesEventLoop | [asyncio.run(] | an asyncio event loop waits for | without async and await
UsesProcess | [Process(t] | multiprocessing starts real processes | threading.Thread and queue.Queue
SendsToNobody | [send(Hello(1, 99))] | which does not exist: Hello( | devices are 0 to 2
SendsToNone | [send(] | the destination is None: Hello( | where the destination should have
SendsGenerator | [send(] | cannot be copied: its field 'content' holds a generator | send only data
SendsMedium | [send(] | cannot be copied: its field 'content' holds a Medium | send only data
SendsForgetfulMessage | in __init__ | has no destination | call super().__init__(sender, destina
WaitsWithAnothersMedium | [[0].wait_for_next_round()] | the medium of device 0 is waited on by
UsesRealThread | [medium.wait] | a medium was used from a real thread | with the module threading
Recurses | [self.go_wrong()] | RecursionError: maximum recursion depth
"""
"""What device 1 does when it is greeted."""


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("network", NETWORKS)
@pytest.mark.parametrize("row", GOES_WRONG.splitlines()[1:])
def test_a_failure_is_said_at_once_and_explained_at_the_end_and_the_others_go_on(row, network):
    answer = failing(row, "--type", network)
    report = report_of(answer)
    when = r"in round \d+ \(\S+ virtual seconds\)" if network == "sync" else r"at \S+ virtual secon"
    assert report.startswith("  Turn by turn, in demo.py:\n")
    assert re.search(rf"\n\nDevice 1 failed (in its thread \S+ )?{when}", report)
    assert answer.err.count(answer.err.splitlines()[0]) == 2
    assert re.search(r"Step through it: .* --seed 1 .*--gui\n\Z", answer.err)
    assert re.findall(r"Device (\d) was here", answer.out) == ["0", "1", "2"]
    assert re.search(r"Statistics\n\t\d+ of \d+ messages? received", answer.out)


ELSEWHERE = """
DividesInConstructor | [1 / 0] | Device 1 failed in its constructor: ZeroDivisionError
DividesInPrintResult | [1 / 0] | Device 1 failed in print_result
DividesInHook | [1 / 0] | Device 1 failed in after_round in round 2
ExitsInConstructor | Device 1 failed in its constructor: SystemExit: 0
TakesOnlyIndex | [def __init__] | takes 2 positional arguments but 4 were given
TakesOnlyIndex | try: the class that you run needs __init__(self, index, number_of_devices, medium)
ForgetsSelf | [def run()] | try: write self as the first parameter of the method
ForgetsSuper | [def __init__] | ForgetsSuper.__init__ does not call super().__init__(…)
ForgetsSuper | try: start it with: super().__init__(index, number_of_devices, medium)
ForgetsSuper | the same in devices 1 and 2
ForgetsRun | ForgetsRun has no method run(self)
RunsAsCoroutine | [def run] | run() did not start, because it is a generator or a coroutine
RunsAsGenerator | [def run] | run() did not start, because it is a generator or a coroutine
IsNoDevice | IsNoDevice made 'a device', which is not a Device
EntersTogether | [self.do_work()] | are in the critical section at the same time
Polls | [self.medium.receive] | Device 1 failed in round 2 | times in round 2 without calling wait
PollsAndCatches | [self.medium.receive] | times in round 2 without calling wait_for_next_round()
LoopsAndSendsInConstructor | [self.medium.send] | more than 500 messages were sent outside run()
LoopsAndSendsInPrintResult | [self.medium.send] | more than 500 messages were sent outside run()
"""


@pytest.mark.sampled(every=12)
@pytest.mark.parametrize("row", ELSEWHERE.splitlines()[1:])
def test_a_failure_elsewhere_is_explained_too(row):
    failing(row, "--max-messages", 500)


@pytest.mark.parametrize("network", NETWORKS)
def test_devices_that_wait_for_ever_are_found_with_their_lines(network):
    line = line_of("AllWait", "wait_for_message")
    told = "AllWait | all 3 devices wait for a message, and none is in transit"
    all_wait = report_of(failing(told, "--type", network))
    assert f"in line {line}" in all_wait
    one_waits = failing("OneWaits | device 1 waits in line ", "--type", network)
    assert "device 0 waits" not in report_of(one_waits).lower()


@pytest.mark.slow
def test_devices_that_only_poll_and_never_send_are_deadlocked():
    answer = run("Polls", "--type", "async")
    assert answer.status == 1
    assert answer.out.splitlines()[-1].startswith("Deadlock")
    assert re.findall(r"Device (\d) was here", answer.out) == ["0", "1", "2"]


# -- what is no failure


@pytest.mark.slow
@pytest.mark.parametrize(
    ("typed", "words"),
    [
        ("Greeter", "Device 1 was here"),
        ("Exits", "\tDevice 1: enough\n"),
        ("SendsWhatCannotBeShown", "\tSend <Unshowable: its __str__ raises AttributeError: "),
        ("LoopsOverTheClock --type async", "stopped after 100 virtual seconds (--max-time sets an"),
        ("LoopsAndSends --quiet --max-messages 500", "stopped after 500 messages"),
        ("LoopsAndSends --quiet --max-messages 500", "self.medium.send(Hello(1, 0))"),
        ("LoopsAndSends --quiet --max-messages 500 --type async", "stopped after 500 messages"),
    ],
)
def test_a_run_that_ends_or_is_stopped_has_its_results(typed, words):
    answer = run(*typed.split())
    is_endless = typed.startswith("Loops")
    assert (answer.status, answer.err) == (int(is_endless), "")
    assert re.findall(r"Device (\d) was here", answer.out) == ["0", "1", "2"]
    assert words in answer.out


def test_a_sync_round_that_the_clock_never_ends_is_found():
    told = "[time.sleep] | Device 1 failed in round 2 | the round does not end"
    failing(f"NapsForEver | {told}")


# -- files


def test_a_failure_in_print_result_has_the_chain_of_that_method(tmp_path):
    exercise = "from emulators.Device import Device\nclass Late(Device):\n    def run(self): pass\n"
    exercise += "    def print_result(self):\n        print(1 / 0)\n"
    answer = command(*write_exercise(tmp_path, exercise), "--algorithm", "Late")
    assert re.search(r"\n +> +5  ", answer.err)


def test_failures_in_every_print_result_take_linear_work():
    class Late(Device):
        def run(self):
            pass

        def print_result(self):
            raise KeyError

    def count_calls(devices):
        emulator = AsyncEmulator(devices, Late)
        emulator.run()
        with cProfile.Profile() as profile:
            emulator.print_result()
        return pstats.Stats(profile).total_calls

    assert count_calls(800) < 4.5 * count_calls(200)


def test_a_function_may_make_the_devices():
    assert "Device 1 failed" in report_of(run("greeter"))


def test_every_way_to_fail_has_a_test():
    here = Path(__file__).read_text(encoding="utf-8")
    here += Path(__file__).with_name("test_watchdog.py").read_text(encoding="utf-8")
    classes = re.findall(r"^class (\w+)\(.*(?:Greeter|Device)\):", "\n".join(SOURCE), re.MULTILINE)
    assert len(classes) > 30
    assert [name for name in classes if not re.search(rf'(?m)(^|"){name}\b', here)] == []


def test_a_helper_module_is_named_where_the_error_is_in_it(tmp_path):
    write_exercise(tmp_path, "def half(number):\n    return number / 0\n", "helper.py")
    exercise = "from emulators.Device import Device\nfrom helper import half\n"
    exercise += "class Halving(Device):\n    def run(self):\n        half(self.index)\n"
    answer = command(*write_exercise(tmp_path, exercise), "--algorithm", "Halving")
    assert (
        f"at {tmp_path.as_posix()}/helper.py, line 2, in half\n      return number / 0"
        in answer.err
    )

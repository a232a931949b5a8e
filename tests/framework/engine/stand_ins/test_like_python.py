"""Each stand-in does what the real module does: the same code is executed with both.

`DELIBERATE` is the list of the differences that are meant.
"""

import importlib
import inspect
import os
import random
import warnings
from functools import cache
from types import FunctionType

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine import stand_ins
from emulators.engine.stand_ins.loader import Loader
from emulators.engine.stand_ins.refusals import REFUSED_BY_MODULE
from tests.framework.device_runs import loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import program

MODULES = [
    *(
        *stand_ins._REPLACEMENT_FACTORIES,
        *REFUSED_BY_MODULE,
        "importlib",
        "queue",
        "sched",
        "concurrent.futures",
    ),
    *("logging", "logging.handlers", "logging.config"),
]
PRELUDE = """
import abc, concurrent.futures as futures, copy, datetime as dt, logging, pickle, queue, random
import sched, secrets, threading, time, uuid
from datetime import date, datetime, timedelta, timezone

def kept(function):
    return type("Holder", (), {"function": function})().function

def in_thread(function, **options):
    results = []
    thread = threading.Thread(target=lambda: results.append(outcome(function)), **options)
    thread.start()
    thread.join()
    return results[0]

def outcome(function):
    try:
        return function()
    except Exception as error:
        return f"raises {type(error).__name__}"

def copies(value):
    return [copy.copy(value), copy.deepcopy(value), pickle.loads(pickle.dumps(value))]

def ended(thread):
    thread.start()
    thread.join()
    return thread

def of_pool(function):
    with futures.ThreadPoolExecutor(2) as pool:
        return function(pool)

class Worker(threading.Thread):
    def __init__(self):
        self._task, self._device, self._real = "task", "device", "real"
        super().__init__()

class Forgetful(threading.Thread):
    def __init__(self): pass

class Doubled(threading.local):
    def __init__(self, first): self.value = first
    value = property(lambda self: self.twice, lambda self, new: setattr(self, "twice", 2 * new))

class Dice(random.Random):
    def random(self): return 0.25

class Day(date): pass
class Moment(datetime): pass
"""
SAME = """
type(kept(time.monotonic)()), type(kept(time.time_ns)()), kept(time.sleep)(0)
type(kept(threading.get_ident)()), type(kept(random.random)()), kept(secrets.choice)([7])
kept(hash)(7), kept(__import__)("copy").__name__, kept(datetime.now)().tzinfo
[one == time.monotonic for one in copies(time.monotonic)], time.sleep.__name__
time.sleep(-1)
time.sleep("1")
time.sleep(None)
time.sleep(float("nan"))
time.sleep(float("inf"))
time.gmtime("0")
time.mktime((2024, 1, 1))
time.mktime(5)
time.strftime(5)
time.clock_gettime(time.CLOCK_REALTIME) - time.time() < 60
time.clock_gettime_ns(time.CLOCK_MONOTONIC) - time.monotonic_ns() < 60 * 10**9
time.clock_gettime("wall")
time.strptime("2024-02-29", "%Y-%m-%d")[:3], type(time.localtime()) is time.struct_time
issubclass(datetime, date), issubclass(date, datetime), issubclass(Moment, date)
issubclass(type(datetime.now().date()), date), issubclass(date, Day), isinstance(datetime.min, date)
type(Moment.now()).__name__, type(Day.today()).__name__, type(Day.fromtimestamp(0)).__name__
[(str(one), isinstance(one, datetime)) for one in copies(datetime(2024, 1, 2, 3))]
[str(one) for one in copies(date(2024, 2, 29))], {date(2024, 1, 1)} == {datetime(2024, 1, 1).date()}
str(datetime.fromtimestamp(timestamp=0, tz=timezone(timedelta(hours=2))))
str(datetime.combine(date(2024, 1, 1), dt.time(3)) + timedelta(1))
datetime.now(timezone.utc).tzname()
datetime.now() < datetime.now(timezone.utc)
datetime.fromtimestamp("0")
datetime(2023, 2, 29)
random.choice([])
random.randint(2, 1)
random.sample([1], 2)
random.getrandbits(-1)
random.getrandbits(0), random.randbytes(0), random.randrange(1), random.choices([1], k=2)
random.seed([])
random.setstate(5)
[random.seed("text", version=1), random.random(), random.seed(a=b"text"), random.random()]
[random.setstate(random.Random(5).getstate()), random.random()]
[one.random() for one in copies(random.Random(5))], random.Random(x=5).random()
Dice().uniform(0, 8), Dice(1).choice("abcd"), isinstance(random.SystemRandom(), random.Random)
[len(secrets.token_bytes()), len(secrets.token_hex(5)), secrets.randbits(0)]
secrets.randbelow(exclusive_upper_bound=1), secrets.choice(seq="a")
secrets.randbelow(0)
secrets.token_bytes(-1)
uuid.uuid4().version, uuid.uuid1().version, uuid.uuid4().variant, type(uuid.uuid4()) is uuid.UUID
uuid.uuid1(node=7).node, uuid.uuid1(clock_seq=9).clock_seq
uuid.uuid1(node=-1)
uuid.uuid7() < uuid.uuid7(), uuid.uuid7().version, uuid.uuid6() < uuid.uuid6(), uuid.uuid6(3).node
uuid.uuid8(1, 2, 3).int, uuid.uuid8().version
[(lock := threading.Lock()).acquire(), lock.acquire(False), lock.acquire(timeout=0.001)]
threading.Lock().release()
threading.Lock().acquire(False, 1)
threading.Lock().acquire(timeout=-2)
threading.Lock().acquire(timeout=None)
[(lock := threading.RLock()).acquire(), lock.acquire(), in_thread(lambda: lock.acquire(False))]
[(lock := threading.RLock()).acquire(), in_thread(lock.release)]
threading.Semaphore(-1)
threading.Semaphore().release(0)
threading.Semaphore().acquire(False, 1)
threading.Semaphore(0).acquire(timeout=0.001), threading.Semaphore(0).acquire(False)
threading.BoundedSemaphore().release()
threading.Condition().wait(0)
threading.Condition().notify()
[(one := threading.Condition()).acquire(), one.wait(0.001), one.wait_for(list, 0.001), one.wait(-1)]
[(one := threading.Condition(threading.Lock())).acquire(), one.wait(0), one.notify_all()]
[(one := threading.Event()).wait(0.001), one.set(), one.wait(), one.clear(), one.is_set()]
[(one := threading.Barrier(2)).parties, outcome(lambda: one.wait(0.001)), one.broken, one.reset()]
[(one := threading.Thread(name=7)).name, one.ident, one.is_alive(), one.daemon]
[setattr(one := threading.Thread(), "name", 7), one.name]
threading.Thread().join()
threading.Thread(group=1)
threading.current_thread().join()
ended(threading.Thread()).start()
setattr(ended(threading.Thread()), "daemon", True)
Forgetful().start()
(one := ended(Worker()))._task, one._device, one._real, one.is_alive(), type(one.ident)
in_thread(lambda: threading.Thread().daemon, daemon=True)
in_thread(lambda: threading.current_thread().name, name="other")
in_thread(lambda: threading.main_thread().ident == threading.get_ident())
in_thread(lambda: threading.current_thread() in threading.enumerate())
threading.current_thread().ident == threading.get_ident(), threading.current_thread().is_alive()
[(one := threading.Timer(9, list)).cancel(), ended(one).interval, isinstance(one, threading.Thread)]
[setattr(one := threading.local(), "a", 1), in_thread(lambda: one.a), vars(one), delattr(one, "a")]
delattr(threading.local(), "a")
threading.local(1)
(one := Doubled(1)).value, setattr(one, "value", 5), one.value, in_thread(lambda: one.value)
queue.Queue().get(timeout=0.001)
queue.SimpleQueue().get(timeout=-1)
[(one := queue.Queue(1)).put(1), outcome(lambda: one.put_nowait(2)), one.get(), one.empty()]
[(one := queue.Queue()).put(1), in_thread(one.task_done), one.join()]
[(one := sched.scheduler()).enter(0.001, 1, list).priority, one.run(), one.empty()]
of_pool(lambda pool: list(pool.map(abs, range(-3, 0))))
of_pool(lambda pool: pool.submit(divmod, 1, 0).result())
of_pool(lambda pool: [len(part) for part in futures.wait([pool.submit(list)] * 2)])
list(futures.as_completed([futures.Future()], timeout=0.001))
len({one := futures.Future(), one, futures.Future()}), copy.copy(one).done(), one.cancel()
logging.Formatter("%(levelname)s %(message)s").format(logging.makeLogRecord({"msg": "up"}))
logging.getLogger("a.b").parent is logging.root, copy.deepcopy(logging.root) is logging.root
""".strip().splitlines()
DELIBERATE = {
    "the clock is virtual, begins in 2024, and its time zone is UTC": "time.time() < 1.71e9",
    "to read the clock takes a millisecond, so that a loop can wait for a time": (
        "round(time.time() - time.time(), 6) == -0.001"
    ),
    "every clock is the same one, since computing takes no time": (
        "time.process_time is time.monotonic"
    ),
    "the draws of a run are its decisions, and no generator has their state": (
        "[random.seed(), random.getstate() == ()]"
    ),
    "a lock can be copied with the message that holds it": "bool(copy.deepcopy(threading.Lock()))",
    "each device has a main thread of its own, named after it": "threading.main_thread().name",
    "a pool has the same default size on every computer": (
        "futures.ThreadPoolExecutor()._max_workers == 32 != __import__('os').cpu_count() + 4"
    ),
    # Recordings hold what follows from these.
    "after `seed`, a choice of one draws nothing": (
        "[random.seed(1), random.choice([0]), random.random()]"
    ),
    "`SystemRandom` takes a seed": (
        "random.SystemRandom(1).random() == random.SystemRandom(1).random()"
    ),
    "a token for a URL is hexadecimal": "len(secrets.token_urlsafe(3))",
    "a date is shown without its module": "repr(date(2024, 1, 1))",
    "a thread is not named after its target": "'(' in threading.Thread(target=list).name",
    "the time in a `uuid1` is random": ("abs(uuid.uuid1().time - uuid.uuid1().time) < 10**9"),
}
"""By its reason: an expression that shows a difference."""


@cache
def names_in_python():
    exec(PRELUDE, names := {"__name__": __name__})
    return names


def in_python(expression):
    state = random.getstate()
    try:
        return eval(f"outcome(lambda: ({expression}))", names_in_python())
    finally:
        random.setstate(state)


@pytest.fixture(scope="module")
def in_a_run(tmp_path_factory):
    folder = tmp_path_factory.mktemp("program")
    source = program("self.result = eval(f'outcome(lambda: ({expression}))')", above=PRELUDE)
    loaded(folder, exercise1=source)

    def result(expression):
        module = Loader(folder).load("exercise1")
        module.expression = expression
        ran = run(AsyncEmulator, module.Kind, 1)
        assert ran.problems == []
        return ran.devices[0].result

    return result


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("expression", SAME)
def test_an_expression_gives_in_a_run_what_it_gives_in_python(in_a_run, expression):
    expected = in_python(expression)
    assert expected != "raises NameError"
    assert in_a_run(expression) == expected


@pytest.mark.parametrize("expression", DELIBERATE.values(), ids=DELIBERATE)
def test_a_deliberate_difference_is_one(in_a_run, monkeypatch, expression):
    monkeypatch.setattr(os, "cpu_count", lambda: 2)
    assert in_a_run(expression) != in_python(expression)


# -- names


@pytest.fixture(params=MODULES)
def modules(request, tmp_path):
    """A real module, and what a program gets for it."""
    source = f"import {request.param} as found"
    return importlib.import_module(request.param), loaded(tmp_path, exercise1=source).found


def public(module):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        names = getattr(module, "__all__", None) or dir(module)
        return {name: getattr(module, name) for name in names if not name.startswith("_")}


def test_a_star_imports_the_same_names(modules, tmp_path):
    source = f"from {modules[0].__name__} import *"
    exec(source, names := {})
    own = vars(loaded(tmp_path, "star", star=source))
    assert {name for name in own if name[0] != "_"} == {name for name in names if name[0] != "_"}


def replaced(modules):
    """Return the functions and classes that have a stand-in, which refuses nothing, with that."""
    real, own = modules
    refused = REFUSED_BY_MODULE.get(real.__name__, [()])[0]
    pairs = (
        (value, getattr(own, name)) for name, value in public(real).items() if name not in refused
    )
    return [(value, other) for value, other in pairs if callable(value) and other is not value]


def test_what_gets_no_self_in_a_class_gets_none_as_a_stand_in(modules):
    free = [own for real, own in replaced(modules) if not isinstance(real, FunctionType)]
    assert [own for own in free if isinstance(own, FunctionType)] == []


def members(kind):
    return {name: getattr(kind, name, None) for name in dir(kind) if not name.startswith("_")}


def test_a_class_has_the_attributes_of_the_real_one(modules):
    for real, own in replaced(modules):
        if isinstance(real, type):
            assert members(real).keys() <= members(own).keys(), real


def parameters(function):
    """Return the names by which arguments can be passed, each with whether it has to be."""
    try:
        found = inspect.signature(function).parameters.values()
    except TypeError, ValueError:  # Python does not know those of all its functions in C
        return {}
    named = (
        parameter
        for parameter in found
        if parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY)
    )
    return {parameter.name: parameter.default is parameter.empty for parameter in named}


def test_functions_and_methods_take_the_arguments_of_the_real_ones(modules):
    for real, own in replaced(modules):
        methods = members(real).items() if isinstance(real, type) else ()
        for original, stand_in in [
            (real, own),
            *((value, getattr(own, name)) for name, value in methods),
        ]:
            assert parameters(original).items() <= parameters(stand_in).items(), original


# -- properties

QUICKLY = settings(max_examples=25, derandomize=True, deadline=None, database=None)
DRAWS = [
    *("random()", "randint(1, 6)", "getrandbits(70)", "choice('abc')", "sample(range(99), 3)"),
    *("gauss(0, 1)", "choices('abc', [1, 2, 3])", "expovariate(2)", "randrange(10**30)"),
]


@pytest.mark.slow
@QUICKLY
@given(st.integers() | st.text("abcé"), st.lists(st.sampled_from(DRAWS), min_size=1))
def test_a_seed_gives_the_numbers_of_python(in_a_run, seed, draws):
    calls = ", ".join(f"one.{draw}" for draw in draws)
    expression = f"random.seed({seed!r}), [[{calls}] for one in (random, random.Random({seed!r}))]"
    assert in_a_run(expression) == in_python(expression)


@pytest.mark.slow
@QUICKLY
@given(st.floats(86400, 4e9), st.integers(-12, 24), st.integers(-40, 40))
def test_dates_are_those_of_a_computer_in_utc(in_a_run, moment, month, day):
    pairs = {
        f"tuple(time.localtime({moment}))": f"tuple(time.gmtime({moment}))",
        f"time.ctime({moment})": f"time.asctime(time.gmtime({moment}))",
        f"str(datetime.fromtimestamp({moment}))": (
            f"str(datetime.fromtimestamp({moment}, timezone.utc).replace(tzinfo=None))"
        ),
        f"time.gmtime(time.mktime((2024, {month}, {day}, 12, 0, 0, 0, 0, -1)))[:3]": (
            f"time.localtime(time.mktime((2024, {month}, {day}, 12, 0, 0, 0, 0, -1)))[:3]"
        ),
    }
    assert in_a_run(", ".join(pairs)) == in_python(", ".join(pairs.values()))


@pytest.mark.slow
@QUICKLY
@given(
    st.sampled_from(["Lock()", "RLock()", "Semaphore(2)", "BoundedSemaphore(2)", "Condition()"]),
    st.lists(st.tuples(st.sampled_from(["acquire(False)", "release()"]), st.booleans())),
)
def test_locks_answer_calls_as_those_of_python_do(in_a_run, kind, calls):
    steps = (
        f"{'in_thread' if is_other and 'release' in call else 'outcome'}(lambda: lock.{call})"
        for call, is_other in calls
    )
    expression = f"[bool(lock := threading.{kind}), {', '.join(steps)}]"
    assert in_a_run(expression) == in_python(expression)


# -- what Python leaves to chance


@pytest.mark.parametrize(
    "expression",
    [
        "[one.result() for one in futures.as_completed(futures.wait(every).done)]",
        "[one.result() for one in futures.wait(every).done]",
        "[one.name for one in {threading.Thread(name=number) for number in range(20)}]",
        "[(one := random.Random(1)).seed(), one.random()]",
    ],
)
def test_what_python_leaves_to_chance_is_the_same_in_each_run(in_a_run, expression):
    every = "of_pool(lambda pool: [pool.submit(int, number) for number in range(20)])"
    first, *others = (in_a_run(expression.replace("every", every)) for _ in range(3))
    assert isinstance(first, list)
    assert others == [first, first]

"""A program with hooks does what it does without them."""

from dataclasses import replace

import pytest

from emulators.engine.events.recording import encode_lines, event_to_line
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.program import default_device_count, default_network_type
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import prepare_data
from emulators.views.explanation.execution_traits import find_iteration
from emulators.views.explanation.tracing.tracer import Tracer
from tests.framework.views.explanation.programs import config_of

CONSTRUCTS = {
    "order of evaluation": """
        order = []
        def see(value):
            order.append(value)
            return value
        table = {1: [0, 0]}
        table[see(1)][see(0)], table[see(2)] = see(3), see(4)
        table[see(2)] += see(5)
        found = see(1) < see(0) < see(9), see(0) and see(8), table.get(see(7), see(6))
        return order, table, found
    """,
    "slices and stars": """
        items = [1, 2, 3, 4]
        items[1:3] = [9]
        del items[0]
        first, *rest = *items, *items[::-1]
        return first, rest, {**{"a": 1}}.get(*["a"]), {(1, 2): 3}[1, 2], max(*items, key=abs)
    """,
    "comprehensions": """
        pairs = [(a, b) for a in range(4) if a for b in range(a) if (last := a + b) % 2]
        lazy = (lambda: [c for c in range(n) if c] for n in (2, 3) if n)
        return pairs, last, [make() for make in lazy], {3: {b for b in (0, 1) if b}}
    """,
    "generators": """
        def inner():
            got = yield 1
            yield from [got, (yield 2)]
        running = inner()
        return next(running), running.send("a"), running.send("b"), [*running]
    """,
    "closures": """
        count = 0
        def add(step=1, *more, scale=2, **named):
            "Its docstring."
            nonlocal count
            count += step * scale + len(more) + len(named)
        add(), add(1, 2, x=3)
        return count, add.__doc__, sorted([2, 1], key=lambda n, sign=-1: n * sign)
    """,
    "classes": """
        import dataclasses, enum, typing
        class Color(enum.Enum):
            RED = 1
        @dataclasses.dataclass(frozen=True, slots=True)
        class Point:
            x: int
            y: int = 2
        class Pair(typing.NamedTuple):
            a: int = 0
        class Base:
            __slots__ = ("__hidden",)
            def __init__(self):
                self.__hidden = 1
            def get(self):
                self.__hidden += 1
                return self.__hidden
        class Derived(Base):
            def get(self):
                return super().get() + 1
        return [color.name for color in Color], Point(1).y, Pair().a, Derived().get()
    """,
    "exceptions and loops": """
        import contextlib
        seen = []
        for number in range(4):
            try:
                if number == 1:
                    continue
                [][number] if number == 2 else None
            except:
                seen.append("caught")
            else:
                seen.append(number)
            finally:
                seen.append("end")
        else:
            with contextlib.suppress(KeyError), contextlib.nullcontext(5) as five:
                {}.pop(five)
        while seen:
            break
        else:
            seen = None
        return seen, f"{seen[0]!r:>{five}}"
    """,
    "match": """
        found = []
        for value in (1, [2, 3], {"a": 4}, Note(0, 1, 5), None):
            match value:
                case int(number) if number > 1:
                    found.append("large")
                case [first, *rest] | {"a": first, **rest}:
                    found.append((first, rest))
                case Note(number=number):
                    found.append(number)
                case _:
                    found.append("other")
        return found
    """,
    "the scope of a lambda": """
        class Base:
            def name(self):
                return "base"
        class Derived(Base):
            name = lambda self: super().name()
        label = lambda n, *more, sign="-", **named: "{n}{sign}{more}{named}".format(**locals())
        return (
            label(1, 2, x=3),
            (lambda n: eval("n + 1"))(1),
            (lambda n: (n := n + 1) * n)(2),
            (lambda a, b: (dir(), vars()))(1, 2),
            Derived().name(),
        )
    """,
    "the scope of a function": """
        __caller = 1
        show = locals
        exec("added = 2")
        inner = [sorted(locals()) for n in (1,)]
        return sorted(show()), dir(), sorted(eval("vars()")), inner, vars(Note(0, 1, 5))["number"]
    """,
    "the scope of a class": """
        class Table:
            for name in ("a", "b"):
                locals()[name] = name.upper()
            vars().update(c="C")
            names = dir()
        return Table.a, Table.b, Table.c, Table.names
    """,
    "the scope of a file": """
        return sorted(globals())
    """,
}


def events(config, tracer=None):
    traced = {"observers": [tracer], "program": tracer.program} if tracer else {}
    with capture_output(), prepared(config, quiet=True, trace=True, **traced) as run:
        if tracer:
            tracer.watch(run.emulator)
        run.go()
        return [encode_lines([event_to_line(event)]) for event in run.trace]


def asleep():
    tracer = Tracer(())
    tracer.sleep()
    return tracer


def dozing(executions):
    """Return a tracer that falls asleep after some executions, and wakes at the next event."""
    tracer = Tracer(())
    tracer.limit = executions
    tracer.on_limit = tracer.sleep
    hear = tracer.on_event

    def on_event(event):
        tracer.wake()
        tracer.limit = len(tracer.executions) + executions
        hear(event)

    tracer.on_event = on_event
    return tracer


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("code", CONSTRUCTS.values(), ids=CONSTRUCTS)
def test_hooks_change_no_construct_of_the_language(code, tmp_path):
    text = f"""
    def work():{code}

    class Node(Device):
        def run(self):
            self.medium.log(work())
    """
    config = config_of(tmp_path, text)
    plain = events(config)
    assert b'"log"' in b"".join(plain)
    assert events(config, Tracer(())) == plain
    assert events(config, asleep()) == plain
    for executions in range(3, 12):
        assert events(config, dozing(executions)) == plain


@pytest.mark.parametrize("call", ["vars(5)", "dir(1, 2)", "locals(1)", "vars(value=5)"])
def test_a_wrong_call_of_a_scope_function_fails_in_the_same_way_with_hooks(call, tmp_path):
    text = f"""
    class Node(Device):
        def run(self):
            {call}
    """
    config = config_of(tmp_path, text)
    assert events(config, Tracer(())) == events(config)


def test_devices_that_poll_for_ever_are_a_deadlock_with_hooks_too(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            while self.medium.receive() is None:
                self.medium.wait_for_next_round()
    """
    config = config_of(tmp_path, text)
    assert events(config, Tracer(())) == events(config)


@pytest.mark.parametrize("executions", range(4, 14, 3))
def test_a_deadlock_comes_at_the_same_time_whenever_the_tracer_falls_asleep(executions, tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.log("ready")
            while self.medium.receive() is None:
                self.medium.wait_for_next_round()
    """
    config = config_of(tmp_path, text)
    assert events(config, dozing(executions)) == events(config)


def test_a_tracer_that_wakes_inside_a_loop_traces_only_the_later_turns(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            for turn in range(3 if self.index == 0 else 0):
                self.medium.log(turn)
                self.last = turn
    """
    tracer = asleep()

    def wake_at_one(event):
        *_, text = event
        if text == "1":
            tracer.wake()

    tracer.on_log = wake_at_one
    events(config_of(tmp_path, text), tracer)
    written = {write.new for execution in tracer.executions for write in execution.writes}
    assert written == {1, 2}


@pytest.mark.slow
@pytest.mark.parametrize("lecture", range(1, 22))
def test_hooks_change_no_run_of_a_reference_solution(lecture):
    course = current_course()
    prepare_data(lecture)
    algorithm = next(case.algorithm for case in load_cases(lecture) if not case.given)
    config = RunConfig(
        lecture, algorithm, "sync", 3, 1, exercises=course.solution_path(lecture).parent
    )
    config = replace(
        config,
        type=default_network_type(config),
        devices=default_device_count(config),
        max_messages=60,
    )
    tracer = Tracer(())
    tracer.limit = 5_000
    traced = events(config, tracer)[: len(tracer.traced_events)]
    assert traced == events(config)[: len(traced)]
    assert tracer.executions


def trace_conditions_of_comprehensions(tmp_path, text):
    """Return the executions of the conditions in a program's comprehensions, for device 0."""
    tracer = Tracer(())
    events(config_of(tmp_path, text), tracer)
    conditions = [execution for execution in tracer.executions if execution.parent is not None]
    return [condition for condition in conditions if condition.cause.device == 0]


def test_a_comprehension_at_the_end_of_a_loop_body_belongs_to_its_own_iteration(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            for number in range(3):
                self.larger = [other for other in [1] if other > number]
    """
    conditions = trace_conditions_of_comprehensions(tmp_path, text)
    iterations = [find_iteration(condition) for condition in conditions]
    assert [iteration.bound_values for iteration in iterations] == [(0,), (1,), (2,)]


def test_a_comprehension_in_the_head_of_a_loop_belongs_to_none_of_its_iterations(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            for number in [other for other in range(2) if other >= 0]:
                self.last = number
    """
    conditions = trace_conditions_of_comprehensions(tmp_path, text)
    assert [find_iteration(condition) for condition in conditions] == [None, None]

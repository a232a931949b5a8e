"""Messages that a device receives in a row: each is shown with its own effect, or all as one."""

import re
import sys
import textwrap
from contextlib import closing
from dataclasses import replace

import pytest

from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration import receive_batch
from emulators.views.visualization.narration.reasons import NO_ANSWER
from lectures.lecture04_mutual_exclusion.key_moments import MutexMoments
from tests.framework.command_line import ROOT
from tests.framework.views.export.window_and_page_texts import in_window, words
from tests.framework.views.visualization.sentence_facts import (
    describes_event,
    has_template,
    list_named_devices,
    list_named_messages,
    list_numbers,
)

PROGRAM = """
from collections import deque
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Note(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.by = sender

class Host(Device):
    def run(self):
        self.heard, self.queue, self.closed = set(), deque(), False
        if self.index:
            return self.medium.send(Note(self.index, 0))
        self.medium.wait_for_next_round()
{run}
    def handle(self, note):
        self.heard.add(note.source)
    def answer(self, note):
        self.medium.send(Note(0, note.source))
        self.heard.add(note.source)
    def appearance(self):
        heard, closed = getattr(self, "heard", ()), getattr(self, "closed", False)
        return {{"dots": {{"heard": heard}}, "values": {{"closed": closed}}}}
"""
ALL = "self.medium.receive_all()"
LOOP = f"for note in {ALL}:\n    self.handle(note)\n"
DRAIN = "notes = []\nwhile (note := self.medium.receive()) is not None:\n    notes.append(note)\n"
EACH = "for note in notes:\n    self.heard.add(note.source)"
IN_ORDER = {
    "variable": f"notes = {ALL}\n{EACH}",
    "filtered": f"notes = [note for note in {ALL} if note.source]\n{EACH}",
    "enumerated": f"for at, note in enumerate({ALL}):\n    self.heard.add(note.source)",
    "indexed": f"notes = {ALL}\nfor at in range(len(notes)):\n    self.handle(notes[at])",
    "indexed in place": f"notes = {ALL}\nfor at in range(3):\n    self.heard.add(notes[at].source)",
    "sorted": f"notes = sorted({ALL}, key=lambda note: 0 * note.source)\n{EACH}",
    "with continue": f"for note in {ALL}:\n    self.handle(note)\n    continue",
    "beside earlier ones": f"for note in {ALL}:\n    self.queue.append(note)\n"
    "    self.heard = {queued.source for queued in self.queue}",
    "comprehension": f"[self.handle(note) for note in {ALL}]",
    "own queue": f"self.queue += {ALL}\nwhile self.queue:\n"
    "    note = self.queue.popleft()\n    self.heard.add(note.source)",
    "queued in a loop": f"for note in {ALL}:\n    self.queue.append(note)\n"
    "while self.queue:\n    self.handle(self.queue.popleft())",
    "drained": DRAIN + EACH,
    "awaited": "notes = []\nfor _ in range(3):\n"
    f"    notes.append(self.medium.wait_for_message())\n{EACH}",
    "until None": f"notes = list(iter(self.medium.receive, None))\n{EACH}",
    "by a generator": "def inbox():\n    while note := self.medium.receive():\n        yield note\n"
    f"notes = list(inbox())\n{EACH}",
    "in one line": "get = self.medium.receive\nnotes = get(), get(), get()\n" + EACH,
    "first and rest": f"first = self.medium.wait_for_message()\nnotes = [first, *{ALL}]\n{EACH}",
}
AS_ONE = {
    "reversed": f"notes = {ALL}[::-1]\n{EACH}",
    "at once": f"self.heard = {{note.source for note in {ALL}}}",
    "summed up": f"sources = [note.source for note in {ALL}]\nself.heard = set(sources)",
    "filtered at once": f"self.heard = {{note.source for note in {ALL} if note.source}}",
    "unpacked": f"a, b, c = {ALL}\nself.heard |= {{a.source, b.source, c.source}}",
    "first is looked at": f"notes = {ALL}\nfirst = notes[0]\nself.heard = {{1, 2, 3}}",
    "in variables": "a = self.medium.receive()\nb = self.medium.receive()\n"
    "c = self.medium.receive()\nself.heard |= {a.source, b.source, c.source}",
    "in a comprehension": "notes = [self.medium.receive() for _ in range(3)]\n"
    "self.heard = {note.source for note in notes}",
}


@pytest.fixture
def program(tmp_path):
    def program(run, devices=4):
        source = PROGRAM.format(run=textwrap.indent(run, " " * 8))
        (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
        return RunConfig(1, "Host", "sync", devices, seed=1, exercises=tmp_path)

    return program


def story(config, is_traced=True):
    """Return the story of a run. A recorder that comes late, as in a notebook, cannot trace it."""
    recorder = RunRecorder(explains=True)
    with prepared(config, observers=[recorder] if is_traced else [], quiet=True) as run:
        if not is_traced:
            run.emulator.observe(recorder)
        recorder.watch(run.emulator, config.declared_lecture.picture)
        return recorder.build_story(run.go())


def of_host(config, is_traced=True):
    """Return the steps of device 0, each with the other end of its message."""
    told = story(config, is_traced)
    steps = [step for step in told.steps if step.actor == 0]
    return steps, [
        told.rows[step.event].source or told.rows[step.event].destination for step in steps
    ]


def mark(step, name):
    return next(mark for mark in step.devices[step.actor].marks if mark.name == name)


def news(steps):
    return [mark(step, "heard").new for step in steps]


def test_a_loop_over_all_messages_shows_each_with_its_effect(program):
    steps, senders = of_host(program(LOOP))
    assert news(steps) == [(sender,) for sender in senders]
    assert all(step.changes_mark and not step.batch for step in steps)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("style", IN_ORDER)
def test_tracing_finds_the_message_that_is_handled(program, style):
    steps, senders = of_host(program(IN_ORDER[style]))
    assert news(steps) == [(sender,) for sender in senders]


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("run", "is_traced"),
    [pytest.param(run, True, id=name) for name, run in AS_ONE.items()]
    + [pytest.param(run, False, id=f"{name}, untraced") for name, run in IN_ORDER.items()],
)
def test_messages_whose_effects_cannot_be_told_apart_are_shown_as_one(program, run, is_traced):
    steps, _ = of_host(program(run), is_traced)
    assert news(steps) == [(), (), (1, 2, 3)]
    assert [(len(step.batch), step.is_inner) for step in steps] == [
        (1, True),
        (2, True),
        (3, False),
    ]
    assert {1, 3} <= set(list_numbers(words(steps[0].above)))
    assert {0, 1, 2, 3} <= set(list_numbers(words(steps[2].sentence)))
    assert "Note" in words(steps[2].sentence)


def test_the_sentences_of_a_batch(program, snapshot):
    first, _, last = of_host(program(AS_ONE["at once"]))[0]
    assert (words(first.above), words(last.sentence)) == snapshot


@pytest.mark.parametrize(
    "run",
    [
        "while note := self.medium.receive():\n    self.handle(note)",
        "for _ in range(3):\n    self.heard.add(self.medium.receive().source)",
    ],
)
@pytest.mark.parametrize("is_traced", [True, False])
def test_messages_that_are_handled_as_they_are_received_need_no_tracing(program, run, is_traced):
    steps, senders = of_host(program(run), is_traced)
    assert news(steps) == [(sender,) for sender in senders]


def test_only_the_messages_that_are_handled_out_of_order_are_shown_as_one(program):
    steps, senders = of_host(program(f"a, b, c = {ALL}\nnotes = a, c, b\n{EACH}"))
    assert news(steps) == [(senders[0],), (), tuple(sorted(senders[1:]))]


def test_a_change_of_a_local_variable_is_not_paired_with_one_of_several_messages(program):
    run = f"total = sum(note.source for note in {ALL})\nself.medium.wait_for_message(1)"
    steps, _ = of_host(program(run))
    assert [len(step.batch) for step in steps] == [1, 2, 3]


def test_a_message_whose_copy_runs_code_of_the_program_is_followed_too(program):
    config = program(LOOP)
    file = config.exercises / "exercise1.py"
    load = """
class Load:
    def __reduce__(self):
        return Load, ()
    def __init__(self):
        self.parts = []

class Note(MessageStub):"""
    source = file.read_text("utf-8").replace("class Note(MessageStub):", load)
    file.write_text(source.replace("self.by = sender", "self.load = Load()"), "utf-8")
    steps, senders = of_host(config)
    assert news(steps) == [(sender,) for sender in senders]


def test_a_violation_is_not_paired_with_the_last_message_alone(program):
    config = program(LOOP)
    rule = config.exercises / "rule.py"
    text = "def few(devices):\n    return len(getattr(devices[0], 'heard', ())) < 2\n"
    rule.write_text(text, encoding="utf-8")
    steps, _ = of_host(replace(config, checks=(f"{rule}:few",)))
    assert [(len(step.batch), step.is_focused) for step in steps] == [
        (1, False),
        (2, False),
        (3, True),
    ]


def test_a_message_that_is_filtered_out_changes_nothing(program):
    steps, senders = of_host(program(f"notes = {ALL}[:1]\n{EACH}"))
    assert news(steps) == [(senders[0],), (), ()]


def test_a_send_names_the_message_that_is_handled_and_shows_no_change_of_another(program, snapshot):
    steps, ends = of_host(program(LOOP.replace("handle", "answer")))
    assert news(steps) == [(ends[0],), (ends[1],), (), (), (), (ends[2],)]
    for step, end in zip(steps[3:], ends[3:], strict=True):
        assert list_named_messages(step.above)[0] == f"Note(by={end})"
        assert list_named_devices(step.above)[0] == end
    assert words(steps[3].above) == snapshot


def test_a_change_stays_behind_its_send_if_the_later_messages_change_nothing(program):
    run = f"for note in {ALL}:\n    if not self.heard:\n        self.answer(note)"
    steps, ends = of_host(program(run))
    assert news(steps) == [(), (), (), (ends[0],)]


def test_a_step_has_the_variables_of_its_own_message(program):
    steps, ends = of_host(program(LOOP.replace("handle", "answer")))
    notes = [{line.text for line in s.devices[0].state if line.name == "note"} for s in steps]
    assert notes == [{f"Note(by={end}), from device {end} to device 0"} for end in ends]


def test_what_follows_the_loop_belongs_to_the_next_send(program):
    steps, _ = of_host(program(f"{LOOP}self.closed = True\nself.medium.send(Note(0, 1))"))
    assert [mark(step, "closed").changed for step in steps] == [False, False, False, True]


@pytest.mark.parametrize("end", ["", "    break\n"])
def test_what_follows_the_loop_without_a_send_is_told_as_that(program, end, snapshot):
    steps, _ = of_host(program(f"{LOOP}{end}self.closed = True\nself.medium.wait_for_message(1)"))
    assert [mark(step, "closed").changed for step in steps] == [False, False, True]
    assert "closed" in words(steps[-1].above)
    assert words(steps[-1].above) == snapshot


def test_what_changes_before_the_messages_is_not_marked_as_the_effect_of_the_first(
    program, snapshot
):
    steps, _ = of_host(program(f"self.closed = True\n{LOOP}"))
    assert (mark(steps[0], "closed").text, mark(steps[0], "closed").changed) == ("True", False)
    assert "closed" in words(steps[0].above)
    assert words(steps[0].above) == snapshot


def test_a_line_of_the_log_is_told_with_its_message(program):
    steps, senders = of_host(program(f"{LOOP}    self.medium.log(note.source)"))
    for step, sender in zip(steps, senders, strict=True):
        assert list_numbers(words(step.above))[:2] == [0, sender]


def test_each_message_has_its_own_reason(program):
    run = f"for note in {ALL}:\n    if len(self.heard) < 1:\n        self.answer(note)\n"
    steps, _ = of_host(program(f"{run}if self.closed:\n    self.medium.send(Note(0, 1))"))
    assert ["heard" in words(step.sentence) for step in steps[:3]] == [False, True, True]


def test_an_error_is_not_paired_with_a_message_that_was_never_handled(program):
    steps, _ = of_host(program(f"{LOOP}    assert len(self.heard) < 2"))
    assert [len(step.batch) for step in steps] == [0, 1, 3]
    assert describes_event(words(steps[-1].sentence), "fail")


def test_a_message_that_waited_in_a_queue_is_named_where_it_is_taken_out(program, snapshot):
    run = f"""
self.queue += {ALL}
self.medium.send(Note(0, 0))
self.medium.wait_for_next_round()
self.queue.append(self.medium.receive())
self.handle(self.queue.popleft())
"""
    steps, ends = of_host(program(run))
    assert f"Note(by={ends[0]})" in list_named_messages(steps[-1].above)
    assert words(steps[-1].above) == snapshot


@pytest.mark.parametrize(
    "run",
    [
        f"self.medium.log(type({ALL}) is list)",
        f"self.medium.log({ALL}.source)",
        "for note in self.medium.receive_all(1):\n    pass",
        f"{LOOP}    note.nothing",
        f"{LOOP}    self.medium.wait_for_next_round()\n    self.answer(note)",
    ],
)
def test_the_run_is_the_same_with_a_narrator(program, run):
    def events(*observers):
        with prepared(program(run), observers=observers, quiet=True, trace=True) as own:
            for recorder in observers:
                recorder.watch(own.emulator)
            failures = [
                (failure.problem, failure.hint, failure.place) for failure in own.go().failures
            ]
        return [event[:3] for event in own.trace], list(own.trace.of("log")), failures

    assert events(RunRecorder(explains=True)) == events()


def test_a_batch_that_is_longer_than_is_followed_pairs_no_message_with_another_effect(
    program, monkeypatch
):
    monkeypatch.setattr(receive_batch, "MAX_BATCH_STEPS", 2)
    steps, _ = of_host(program(LOOP))
    assert (news(steps), len(steps[-1].batch)) == ([(), (), (1, 2, 3)], 3)


def test_work_that_is_too_long_to_trace_pairs_no_message_with_another_effect(program):
    steps, _ = of_host(program(f"{LOOP}    for _ in range(30_000):\n        pass"))
    assert (news(steps), len(steps[-1].batch)) == ([(), (), (1, 2, 3)], 3)


def test_a_message_that_is_answered_after_the_loop_is_not_said_to_get_nothing(program):
    collects = LOOP + "    if self.closed:\n        self.answer(note)\n"
    answers = "for sender in self.heard:\n    self.medium.send(Note(0, sender))"
    steps, _ = of_host(program(collects + answers))
    assert not any(has_template(words(step.sentence), NO_ANSWER) for step in steps)


def test_a_device_that_crashes_within_its_loop_shows_only_what_it_has_handled(program):
    config, stepper = in_steps(program(LOOP.replace("handle", "answer")))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(8)
        stepper.do("crash 0")
        steps = [lookahead.describe_step(config, stepper, number) for number in (4, 5, 6, 7)]
        assert news(steps) == [(), (), (), (lookahead.rows[steps[0].event].source,)]


@pytest.mark.slow
def test_a_step_of_a_long_batch_is_the_same_however_one_has_come_to_it(program):
    config, stepper = in_steps(program(LOOP.replace("handle", "answer"), devices=31))
    before = sys.gettrace()
    with closing(stepper), closing(Lookahead()) as lookahead:
        forwards = [lookahead.describe_step(config, stepper, number) for number in range(91)]
        for number, is_hurried in ((89, False), (45, True), (58, True), (60, False)):
            lookahead.close()
            stepper.go_to(number)
            step = lookahead.describe_step(config, stepper, number, is_hurried)
            known = forwards[number]
            assert (step.devices[0], step.above) == (known.devices[0], known.above)
    assert sys.gettrace() is before


def solved(lecture, algorithm, devices):
    solutions = ROOT / "tests/solutions"
    return RunConfig(lecture, algorithm, "sync", devices, 1, solutions, max_messages=20)


@pytest.mark.slow
def test_a_device_is_shown_with_its_token_until_it_sends_it(monkeypatch):
    # A key moment would replace the aside that names the request.
    monkeypatch.setattr(MutexMoments, "describe", lambda self, turn: ())
    steps = in_window(solved(4, "SuzukiKasami", 5))[0][9:12]
    assert [mark(step, "rn").text for step in steps] == ["0 0 0 0 0", "0 0 0 0 0", "0 1 1 0 0"]
    held = [[mark.name for mark in step.devices[0].marks if mark.kind == "holds"] for step in steps]
    assert held == [["token"], ["token"], []]
    assert list_named_messages(steps[2].above)[0] == "REQUEST, stamp 1"
    assert list_named_devices(steps[2].above)[0] == 1


@pytest.mark.slow
def test_an_acceptor_promises_the_number_of_the_prepare_that_is_shown(snapshot):
    steps = in_window(solved(6, "PAXOS", 3))[0][10:13]
    headlines = [words(step.sentence) for step in steps]
    numbers = [re.findall(r"#(\d)", headline) for headline in headlines]
    assert numbers == [["1", "1"], ["2", "2"], ["0", "2"]]
    assert headlines[2] == snapshot

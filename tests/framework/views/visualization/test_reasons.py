"""Why a device answers or does not: its own condition with the values, or a declared sentence."""

import textwrap
from contextlib import closing
from functools import partial

import pytest

from emulators.execution.course.declaration import Picture
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.views.explanation.tracing.tracer import Tracer
from emulators.views.export.repeated_run import run_again
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration import receive_batch, step_tracer
from emulators.views.visualization.narration.headline import NOTE_SEPARATOR
from emulators.views.visualization.sentences import format_event_row
from tests.exercise_runs import SOLUTIONS
from tests.framework.views.export.window_and_page_texts import words

PLAIN_RECEIPT = format_event_row(
    EventRow(0, "receive", 0, 1, text="Ask(term=3)", source=0, destination=1)
)
PROGRAM = """
import enum, random
from collections import defaultdict
from dataclasses import dataclass
from emulators.api.students import Device, MessageStub

class State(enum.Enum):
    IDLE = 1
    BUSY = 2

@dataclass
class Ask(MessageStub):
    term: int = 3

class Server(Device):
    @property
    def lucky(self):
        return random.random() < 2
    def answer(self, message):
        self.medium.send(Ask(1, message.source))
    def run(self):
        self.term, self.seats, self.log, self.votes = 1, 0, [3, 9], defaultdict(int)
        self.state, self.token, self.queue, self.known = State.IDLE, None, [], {{1, 2}}
        self.has_replied = self.sent_vote = self.was_counted = True
        limit = 2
        for _ in range({messages}):
            if self.index == 0:
                self.medium.send(Ask(0, 1))
                self.medium.wait_for_message(timeout=1)
                continue
            message = self.last = self.medium.wait_for_message()
{handler}
        self.medium.log(f"{{random.random()}} {{dict(self.votes)}}")
"""


def write_program(folder, handler, messages=1):
    source = PROGRAM.format(handler=textwrap.indent(handler, " " * 12), messages=messages)
    (folder / "exercise1.py").write_text(source, encoding="utf-8")
    return RunConfig(1, "Server", "async", 2, seed=1, exercises=folder)


@pytest.fixture
def program(tmp_path):
    return partial(write_program, tmp_path)


@pytest.fixture(scope="module")
def no_answer(tmp_path_factory):
    """A function that returns the headline of a device that does not answer, given its reason."""
    config = write_program(tmp_path_factory.mktemp("no_answer"), answers_if("self.seats"))
    headline, _ = captions(config, **{"*": "REASON"})
    assert "REASON" in headline
    return partial(headline.replace, "REASON")


def answers_if(condition):
    return f"if {condition}:\n    self.answer(message)"


def captions(config, most=100, **reasons):
    """Return the headline of the receipt, and the aside of the step after it."""
    recorder = RunRecorder(most=most, explains=True)
    with prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, Picture(reasons=reasons))
        steps = recorder.build_story(run.go()).steps
    return words(steps[2].sentence), words(steps[3].above)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("condition", "fact"),
    [
        ("self.seats > 0", "seats <= 0 (0 <= 0)"),
        ("message.term < self.term", "message.term >= term (3 >= 1)"),
        ("message.term < limit", "message.term >= limit (3 >= 2)"),
        ("self.token is not None", "token is None"),
        ("self.state == State.BUSY", "state is IDLE"),
        ("self.term == 1 and self.queue", "queue is []"),
        ("self.seats or not self.lucky", "seats is 0 and lucky is True"),
        ("message.source in self.known", "message.source not in known (0 not in {1, 2})"),
        ("self.known < {3}", "not known < {3} (not {1, 2} < {3})"),
        ("all(entry > 5 for entry in self.log)", "all(entry > 5 for entry in log) is False"),
        ("self.term + 1e-9 <= self.term", "term + 1e-09 > term (1.000000001 > 1)"),
        ("not self.last", "last is not None"),
        (
            "all(n < 99 for n in range(60)) and self.seats",
            "not (all(n < 99 for n in range(60)) and seats)",
        ),
    ],
)
def test_a_device_that_sends_nothing_shows_the_fact_that_decided(
    program, no_answer, condition, fact
):
    assert captions(program(answers_if(condition)))[0] == no_answer(fact)


@pytest.mark.parametrize("name", ["has_replied", "sent_vote", "was_counted"])
def test_the_name_of_an_attribute_is_never_turned_into_english(program, no_answer, name):
    handler = f"if self.{name}:\n    continue\nself.answer(message)"
    assert captions(program(handler))[0] == no_answer(f"{name} is True")


@pytest.mark.parametrize(
    ("condition", "fact"),
    [
        ("self.term < 5", "term < 5 (1 < 5)"),
        ("max(self.log) > self.term", "max(log) > term (9 > 1)"),
        ("self.lucky", "lucky is True"),
    ],
)
def test_an_answer_has_the_values_that_were_tested(program, condition, fact):
    handler = f"if {condition}:\n    self.term = 5\n    self.answer(message)"
    assert captions(program(handler))[1].endswith(f" {fact}")


def test_the_sentences_around_a_reason(program, no_answer, snapshot):
    _, aside = captions(program(answers_if("self.lucky")))
    *_, reason_of_answer = aside.split(NOTE_SEPARATOR.text)
    assert (no_answer("seats is 0"), reason_of_answer) == snapshot


@pytest.mark.parametrize(
    "handler",
    [
        answers_if("message.term == 7"),
        answers_if("isinstance(message, int)"),
        "term = message.term\n" + answers_if("term == 7"),
        "if self.seats:\n    self.term = 2",
    ],
)
def test_a_condition_that_is_not_about_state_and_a_send_is_no_reason(program, handler):
    assert captions(program(handler))[0] == PLAIN_RECEIPT


@pytest.mark.parametrize(
    "handler",
    [
        "if self.seats:\n    self.medium.broadcast(message)",
        "match message:\n    case Ask() if self.seats:\n        self.answer(message)",
        "for _ in range(1000):\n    self.term += 1\n" + answers_if("self.seats"),
        "self.queue.append(len(self.queue))\n" + answers_if("self.seats"),
    ],
)
def test_the_reason_is_found_in_other_styles_of_handler(program, no_answer, handler):
    assert captions(program(handler))[0] == no_answer("seats is 0")


def test_a_method_of_a_base_class_that_is_not_traced_can_send(
    program, no_answer, tmp_path, monkeypatch
):
    library = tmp_path / "library"
    library.mkdir()
    (library / "replying_device.py").write_text(
        "from emulators.api.students import Device\n"
        "class Replying(Device):\n"
        "    def reply(self, message):\n"
        "        self.medium.send(message)\n"
    )
    monkeypatch.syspath_prepend(library)
    config = program("if self.seats:\n    self.reply(message)")
    file = tmp_path / "exercise1.py"
    header = "from replying_device import Replying\nclass Server(Replying)"
    file.write_text(file.read_text().replace("class Server(Device)", header))
    assert captions(config)[0] == no_answer("seats is 0")


def test_a_clock_that_catches_up_or_a_list_that_shrinks_is_no_count(program, no_answer):
    clock = "self.term += 1\nif self.term < message.term:\n    self.term = message.term"
    assert captions(program(clock))[0] == PLAIN_RECEIPT
    shrinks = "self.log.pop()\n" + answers_if("len(self.log) > 5")
    assert captions(program(shrinks))[0] == no_answer("len(log) <= 5 (1 <= 5)")


def test_an_answer_counts_although_the_page_ends_before_it(program):
    config = program(answers_if("self.seats") + "\nself.answer(message)")
    assert captions(config, most=2)[0] == PLAIN_RECEIPT


def test_the_history_stays_short_while_a_device_sends_and_never_waits(program, monkeypatch):
    monkeypatch.setattr(step_tracer, "_MAX_HISTORY", 50)
    monkeypatch.setattr(receive_batch, "MAX_BATCH_STEPS", 5)
    recorder = RunRecorder()
    lengths = []
    config = program("for _ in range(100):\n    self.answer(message)")
    begin_step = step_tracer.StepTracer.begin_step

    def measure(tracer, *arguments):
        lengths.append(len(tracer.executions))
        begin_step(tracer, *arguments)

    monkeypatch.setattr(step_tracer.StepTracer, "begin_step", measure)
    with prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator)
        run.go()
    assert len(lengths) > 100 > max(lengths)


def test_a_message_that_is_queued_waits(program, snapshot):
    handler = answers_if("self.seats") + "\nelse:\n    self.queue.append(message.source)"
    headline, _ = captions(program(handler))
    assert headline.endswith("seats is 0")
    assert headline == snapshot


@pytest.mark.parametrize(
    ("count", "condition", "fact"),
    [
        pytest.param("self.seats += 1", "self.seats == 3", "seats != 3 (1 != 3)", id="number"),
        pytest.param(
            "self.queue.append(message.source)",
            "len(self.queue) > 1",
            "len(queue) <= 1 (1 <= 1)",
            id="list",
        ),
    ],
)
def test_a_device_whose_count_is_too_low_waits_for_more(program, count, condition, fact, snapshot):
    handler = f"{count}\n{answers_if(condition)}"
    headline, _ = captions(program(handler))
    assert headline.endswith(fact)
    assert headline == snapshot


@pytest.mark.parametrize(
    ("reasons", "said"),
    [
        ({"*.term >= _term": "term {left} is later than {right}"}, "term 3 is later than 1"),
        ({"*.term >= term": lambda device, left, right: f"{device}, {left + right}"}, "1, 4"),
        ({"*": lambda *values: None}, "seats is 0 and message.term >= term (3 >= 1)"),
        ({"seats is 0": "it is full"}, "it is full and message.term >= term (3 >= 1)"),
        ({"seats is *": ""}, "message.term >= term (3 >= 1)"),
    ],
)
def test_a_lecture_can_declare_the_sentence_for_a_fact(program, no_answer, reasons, said):
    config = program(answers_if("self.seats or message.term < self.term"))
    assert captions(config, **reasons)[0] == no_answer(said)


@pytest.mark.slow
@pytest.mark.parametrize("condition", ["self.lucky", "self.term > 1 or self.votes.pop(2, 1)"])
def test_finding_a_reason_leaves_the_run_alone(program, condition):
    config = program(answers_if(condition))
    with prepared(config, quiet=True, trace=True) as run:
        run.go()
    assert next(run.trace.of("log")).subject in run_again(config)[0]["texts"]


def test_a_reason_is_that_of_the_program_as_it_ran_although_its_file_was_edited(program):
    config, stepper = in_steps(program(answers_if("self.seats")))
    with closing(stepper), closing(Lookahead()) as lookahead:
        before = lookahead.describe_step(config, stepper, 2)
        program(answers_if("self.token"))
        lookahead.close()
        assert lookahead.describe_step(config, stepper, 2).sentence == before.sentence
    assert words(before.sentence).endswith("seats is 0")


def test_after_a_jump_only_the_last_steps_are_traced(program, no_answer, monkeypatch):
    heard = []
    on_event = Tracer.on_event
    monkeypatch.setattr(Tracer, "on_event", lambda *call: (heard.append(call), on_event(*call)))
    config, stepper = in_steps(program(answers_if("self.seats"), messages=15))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(28)
        step = lookahead.describe_step(config, stepper, 28, hurried=True)
    assert words(step.sentence) == no_answer("seats is 0")
    assert len(heard) < 10


def test_reasons_go_on_after_the_history_was_discarded(program, no_answer, monkeypatch):
    monkeypatch.setattr(step_tracer, "_MAX_HISTORY", 5)
    config, stepper = in_steps(program(answers_if("self.seats"), messages=5))
    with closing(stepper), closing(Lookahead()) as lookahead:
        said = {
            words(lookahead.describe_step(config, stepper, step).sentence)
            for step in (2, 4, 6, 8, 10)
        }
    assert said == {no_answer("seats is 0")}


@pytest.mark.slow
def test_an_endless_recursion_is_shown_as_it_fails_in_a_plain_run(program):
    config = program("def again():\n    again()\nagain()")
    with prepared(config, quiet=True) as run:
        (failure,) = run.go().failures
    assert failure.problem in run_again(config)[0]["end"]["text"]


@pytest.mark.slow
@pytest.mark.parametrize("is_reference", [False, True])
def test_a_condition_of_a_reference_solution_is_never_quoted(tmp_path, is_reference):
    source = (SOLUTIONS / "exercise2.py").read_text(encoding="utf-8")
    if not is_reference:
        source += "# My own work.\n"
    (tmp_path / "exercise2.py").write_text(source, encoding="utf-8")
    config = RunConfig(2, "TerminatingRip", "async", 3, seed=2, exercises=tmp_path)
    data, _ = run_again(config, for_text=False, with_code=False)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        steps = [lookahead.describe_step(config, stepper, number) for number in range(30)]
    texts = [words(step.sentence) + words(step.above) for step in steps]
    assert any("reports == " in text for text in texts) != is_reference
    assert ("reports == " in str(data)) != is_reference

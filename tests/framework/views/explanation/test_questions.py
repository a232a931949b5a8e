"""Why and why not: the answers to questions about values, messages and devices."""

from dataclasses import replace

import pytest

from emulators.engine.scenarios.faults import Crash
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.prepared_run import prepared
from emulators.views.explanation.answer import Why
from emulators.views.explanation.queries import ask, explain
from emulators.views.explanation.tracing import tracer
from tests.framework.views.explanation.programs import config_of, explained, line_with

LARGEST = """
class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.best = {}

    def run(self):
        if self.index:
            for number in (1, 3, 2):
                self.medium.send(Note(self.index, 0, number))
            return
        for _ in range(3):
            self.medium.wait_for_next_round()
            for note in self.medium.receive_all():
                self.take(note)

    def take(self, note):
        if note.number > self.best.get(note.source, 0):
            self.best[note.source] = note.number
"""


@pytest.fixture
def largest(tmp_path):
    return config_of(tmp_path, LARGEST)


def test_a_value_leads_to_the_line_that_wrote_it(largest):
    why = ask(largest, about.value(0, "best", 1))
    line = line_with(why, "self.best[note.source] =")
    assert why.sentence == f"Line {line.line} replaced 1 with 3 in best[1] of device 0."
    assert line.is_marked


def test_the_conditions_that_led_there_have_their_values(largest):
    why = ask(largest, about.value(0, "best", 1))
    assert line_with(why, "if note.number >").values.endswith("3 > 1 is True")


def test_a_change_belongs_to_the_message_of_a_batch_that_was_being_handled(largest):
    why = ask(largest, about.value(0, "best", 1))
    assert (why.message, why.step) == (2, 5)


def test_a_value_is_asked_as_it_was_at_a_step(largest):
    assert ask(largest, about.value(0, "best", 1), 4).sentence.endswith("of device 0 to 1.")


def test_asking_again_follows_the_message_to_its_sender(largest):
    why = ask(largest, about.message(2))
    assert line_with(why, "medium.send").values == "sends Note(number=3) to device 0"


def test_a_message_that_changed_nothing_names_the_condition_that_turned_it_away(largest):
    why = ask(largest, about.ignored(3))
    line = line_with(why, "if note.number >")
    assert why.sentence == f"Line {line.line} of device 0 ignored Note(number=2) from device 1."
    assert line.values.endswith("2 > 3 is False")


def test_a_comprehension_is_shown_with_the_turn_for_the_key_in_question(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.far = {1: 4, 2: 4, 3: 4}
            self.medium.send(Note(self.index, self.index, {1: 9, 2: 4, 3: 7}))
            offers = self.medium.wait_for_message().number
            self.far |= {to: far for to, far in offers.items() if far < self.far[to]}
    """
    subjects = (about.value(0, "far", 2), about.ignored(1))
    config = config_of(tmp_path, text)
    why = explain(config, Violation("p", "", "", at_end=True, about=subjects))
    assert line_with(why, "self.far |=").values.startswith("with to = 2, far = 4: 4 < 4 is False")


def test_a_value_in_a_helper_object_is_followed_through_an_alias(tmp_path):
    text = """
    class Box:
        def __init__(self):
            self.items = []

    class Node(Device):
        def run(self):
            self.box = Box()
            same = self.box.items
            same.append(7)
    """
    why = ask(config_of(tmp_path, text), about.value(0, "box", "items"))
    assert line_with(why, "same.append").is_marked


def test_a_timer_leads_to_the_line_that_has_set_it(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.set_timer(1, lambda: self.ring())
            self.medium.wait_for_message(3)

        def ring(self):
            self.rung = True
    """
    violation = Violation("p", "", "", at_end=True, about=(about.value(0, "rung"),))
    why = explain(config_of(tmp_path, text), violation)
    assert "a timer of device 0 fires" in " ".join(step.text for step in why.steps)
    assert line_with(why, "set_timer")


def test_a_value_that_is_lost_in_a_restart_says_so(tmp_path):
    text = """
    class Node(Device):
        stable = ("lives",)

        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.lives = self.vote = 0

        def run(self):
            self.lives += 1
            if self.lives == 1:
                self.vote = 5
            self.medium.wait_for_message(6)
    """
    network = Network(crashes=(Crash(0, "2r", "4r"),))
    why = ask(config_of(tmp_path, text, network=network), about.value(0, "vote"))
    assert why.sentence == "vote of device 0 was lost in a restart: it was 5, and is now 0."
    assert line_with(why, "stable =").is_marked


WAITING = """
class Node(Device):
    def run(self):
        self.medium.send(Note(self.index, 1 - self.index, self.index))
        done = False
        while not done:
            if self.medium.wait_for_message().number > 5:
                done = True
"""
DEADLOCK = Violation("deadlock", "", "", at_end=True)


def test_a_hang_says_where_each_device_waits(tmp_path):
    why = explain(config_of(tmp_path, WAITING), DEADLOCK)
    line = line_with(why, "wait_for_message").line
    assert why.steps[-1].text == (
        f"At the end, device 0 waits in line {line}. Device 1 waits there too."
    )
    assert why.without_code().steps[-1].text == "At the end, device 0 waits. Device 1 waits too."


def test_a_hang_says_that_a_device_has_received_nothing(tmp_path):
    why = explain(config_of(tmp_path, WAITING, network=Network(loss=1.0)), DEADLOCK)
    assert "It has received none of the messages sent to it." in why.steps[-1].text
    assert any("from device 1 to device 0 is lost" in step.text for step in why.steps)


def test_an_exception_leads_to_the_line_that_made_its_value(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            place = self.number_of_devices + 1
            self.medium.wait_for_next_round()
            self.medium.ids[place]
    """
    config = config_of(tmp_path, text)
    why = explained(
        config, lambda trace, _: Violation("no_failure", "", "", (next(trace.of("fail")),))
    )
    assert line_with(why, "ids[place]").is_marked
    assert line_with(why, "place =").values.startswith("place = 3")


def test_tracing_calls_no_function_of_the_program(tmp_path):
    text = f"""
    def called(*arguments):
        open({str(tmp_path / "called")!r}, "w").close()
        return ""

    class Shy:
        __repr__ = __str__ = __eq__ = __len__ = __iter__ = __getattr__ = called
        size = property(called)

    class Node(Device):
        def run(self):
            self.shy = shy = Shy()
            self.all = [shy, {{"a": shy}}]
            if shy is not None and self.all:
                self.all.append(shy)
    """
    why = ask(config_of(tmp_path, text), about.value(0, "all"))
    assert line_with(why, "append").is_marked
    assert not (tmp_path / "called").exists()


def test_an_endless_loop_is_shown_without_waiting_for_it(tmp_path, monkeypatch):
    monkeypatch.setattr(tracer, "MAX_EXECUTIONS", 500)
    text = """
    class Node(Device):
        def run(self):
            tries = 0
            while tries >= 0:
                tries += 1
    """
    endless_loop = Violation("no_failure", "", "", failure_kind="endless_loop")
    why = explain(config_of(tmp_path, text), endless_loop)
    assert line_with(why, "while tries").values.endswith(">= 0 is True")
    assert "is busy" in why.steps[-1].text


SWAP = """
class Node(Device):
    def run(self):
        self.seen = {7}
        self.medium.send(Note(self.index, 1 - self.index, 7 + self.index))
        self.seen = {self.medium.wait_for_message().number}
"""


def test_each_line_stands_under_a_step_of_the_device_that_ran_it(tmp_path):
    why = explain(
        config_of(tmp_path, SWAP),
        Violation("p", "", "", at_end=True, about=(about.value(0, "seen"),)),
    )
    owners = {line.code.strip(): step.device for step, lines in why.timeline() for line in lines}
    assert owners[line_with(why, "medium.send").code.strip()] == 1
    assert owners[line_with(why, ".number}").code.strip()] == 0


def test_lines_of_one_device_do_not_name_it(largest):
    why = ask(largest, about.value(0, "best", 1))
    assert not [line for line in why.lines if line.values.startswith("device")]


@pytest.mark.parametrize(
    ("element", "words"), [(7, "7 is no longer in seen"), (8, "8 is added to seen")]
)
def test_an_element_of_a_set_comes_and_goes_in_words(tmp_path, element, words):
    why = ask(config_of(tmp_path, SWAP), about.value(0, "seen", element))
    assert why.steps[-1].effect == words


def test_a_run_that_cannot_be_repeated_says_so(largest):
    never = ("send", 12345, 0, (0, 99))
    why = explain(largest, Violation("p", "", "", (never,)))
    assert why == Why(problem=why.problem)
    assert "does something else" in why.problem


def test_a_file_that_was_edited_since_the_run_is_not_traced(largest):
    program = {}
    with prepared(largest, quiet=True, program=program) as run:
        run.go()
    largest.exercises.write_text(largest.exercises.read_text().replace("1, 3, 2", "10, 3, 2"))
    assert "has been edited" in ask(largest, about.device(0), program=program).problem


def test_a_long_step_loses_whole_functions_to_fit_on_a_screen(tmp_path):
    methods = "".join(
        f"""
        def step{number}(self, first):
            second = first + self.number_of_devices * 1000000 + len(self.medium.ids) * 1000000
            third = second + first + self.number_of_devices * 1000000 + len(self.medium.ids)
            fourth = third + second + first + self.number_of_devices + len(self.medium.ids)
            fifth = fourth + third + second + first + self.number_of_devices * 100000000000
            self.total = fifth + self.step{number + 1}(fifth + fourth + third + second + first)
            return self.total
        """
        for number in range(5)
    )
    text = f"""
    class Node(Device):
        def run(self):
            self.step0(1)
        {methods}
        def step5(self, first):
            return first
    """
    violation = Violation("p", "", "", at_end=True, about=(about.value(0, "total"),))
    why = explain(config_of(tmp_path, text), violation)
    assert len([line for line in why.lines if line.function == "Node.step0"]) == 7
    assert len(why.text()) <= 30


def test_an_answer_survives_json(largest):
    why = ask(largest, about.value(0, "best", 1))
    assert Why.from_dict(why.as_dict()) == why


def test_all_is_shown_with_the_turn_that_has_ended_it_and_under_its_else(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.near = self.is_near([1, 5, 2])

        def is_near(self, distances):
            if not distances:
                return False
            else:
                return all(far < 3 for far in distances)
    """
    why = ask(config_of(tmp_path, text), about.value(0, "near"))
    assert line_with(why, "all(").values.endswith("returns False; in the last iteration 5 >= 3")
    assert line_with(why, "else:").line == line_with(why, "all(").line - 1


def test_a_generator_leaves_no_values_in_the_line_that_consumes_it(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            doubled = (number * 2 for number in (3, 4))
            first = 1
            self.total = first + sum(doubled)
    """
    why = ask(config_of(tmp_path, text), about.value(0, "total"))
    assert line_with(why, "self.total").values.endswith("total = 15")
    assert "first = 1" in line_with(why, "self.total").values


def receiver(folder, *lines, numbers=(5,)):
    """The run in which device 0 sends some numbers, and device 1 runs some lines a round later."""
    text = f"""
    from decimal import Decimal
    from queue import Queue

    class Node(Device):
        def run(self):
            self.x, self.table, self.todo, self.queue = 0, {{}}, ["a", "b"], Queue()
            for number in {numbers} * (self.index == 0):
                self.medium.send(Note(0, 1, number))
            if self.index == 0:
                return
            self.medium.wait_for_next_round()
            {(chr(10) + " " * 12).join(lines)}
    """
    return config_of(folder, text)


@pytest.mark.parametrize(
    ("line", "values"),
    [
        (
            "self.x = self.table[5] = self.todo.pop()",
            "todo = ['a'], was ['a', 'b']; x = 'b', was 0",
        ),
        ("self.x = 0.1 + 0.2 != 0.3", "x = True, was 0"),
        ("self.x = Decimal(5) / 2", "x = 2.5, was 0"),
        ("self.x = len(locals())", "x = 1, was 0"),
    ],
)
def test_a_write_has_its_own_name_and_its_true_value(line, values, tmp_path):
    why = ask(receiver(tmp_path, line), about.value(1, "x"))
    assert values in line_with(why, line).values


def test_numbers_that_differ_do_not_look_alike(tmp_path):
    why = ask(receiver(tmp_path, "if 0.1 + 0.2 != 0.3:", "    self.x = 1"), about.value(1, "x"))
    assert line_with(why, "if 0.1").values == "0.30000000000000004 != 0.3 is True"


@pytest.mark.parametrize("effect", ["count += 1", "self.queue.put(1)"])
def test_a_message_that_may_have_had_an_effect_is_not_turned_away(effect, tmp_path):
    lines = ("count = 0", "if self.medium.wait_for_message().number > 1:", f"    {effect}")
    config = receiver(tmp_path, *lines, "else:", "    self.x = 1")
    assert ask(config, about.ignored(1)).sentence.startswith("Device 1 handled Note(number=5)")


@pytest.mark.parametrize(
    "lines",
    [
        ("numbers = [note.number for note in self.medium.receive_all()]",),
        ("numbers = []", "while note := self.medium.receive():", "    numbers += [note.number]"),
    ],
)
def test_work_after_several_messages_belongs_to_none_of_them(lines, tmp_path):
    config = receiver(tmp_path, *lines, "self.x = numbers[0]", numbers=(5, 6, 7))
    step, lines = ask(config, about.value(1, "x")).timeline()[-1]
    assert " 3 messages together" in step.text
    assert step.message == 0
    assert lines[-1].values.endswith("x = 5, was 0")


def test_a_replay_without_the_violation_is_not_told_as_its_cause(largest):
    violation = Violation("message_budget", "", "too many")
    why = explain(replace(largest, checks=("message_budget=100",)), violation)
    assert "does something else" in why.problem


def test_a_long_computation_is_not_taken_for_a_wait(tmp_path, monkeypatch):
    monkeypatch.setattr(tracer, "MAX_EXECUTIONS", 500)
    config = receiver(tmp_path, "for _ in range(900):", "    self.x += 1")
    why = explain(config, Violation("p", "", "", at_end=False, about=(about.value(1, "x"),)))
    assert line_with(why, "self.x += 1").values.endswith("x = 900, was 899")


def test_an_earlier_message_stands_for_one_that_is_late_in_a_flood(tmp_path, monkeypatch):
    monkeypatch.setattr("emulators.views.explanation.queries._MAX_FLOOD_TICKS", 2_000)
    text = """
    class Node(Device):
        def run(self):
            while True:
                self.medium.send(Note(self.index, 1 - self.index))
                self.medium.wait_for_message()
    """
    violation = Violation("effort", "", "", about=(about.message(5000),))
    why = explain(config_of(tmp_path, text), violation)
    assert line_with(why, "medium.send").values.startswith("afterward: sends Note")
    assert "traced" not in " ".join(why.text())


NEVER_RISES = """
class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.best = 0
        self.rounds = 0

    def run(self):
        self.medium.send(Note(self.index, 1 - self.index, 7))
        self.take(self.medium.wait_for_message())
        for _ in range(3):
            self.medium.wait_for_next_round()
            self.rounds += 1

    def take(self, note):
        self.best = min(self.best, note.number)
"""


def test_a_wrong_value_leads_to_the_write_that_left_it_as_it_was(tmp_path):
    violation = Violation("largest", "", "", at_end=True, about=(about.value(0, "best"),))
    why = explain(config_of(tmp_path, NEVER_RISES), violation)
    assert line_with(why, "min(self.best").values.endswith("best stays 0")

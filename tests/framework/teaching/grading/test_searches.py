"""A case searches every order of messages, from the start or after a story, and demands goals."""

import pytest

from emulators.api.suites import Faults, case
from emulators.execution.runs.run_in_steps import open_recording
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.framework.command_line import command

PROGRAM = """
import random
from dataclasses import dataclass
from emulators.api.students import Device, MessageStub, invoke, respond, todo

@dataclass
class Word(MessageStub):
    text: str

class Chat(Device):
    serves = True
    time_unit = "seconds"

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.heard = ""

    def run(self):
        while True:
            text = self.medium.wait_for_message().text
            self.heard += text
            if text == "?":
                self.say(2, "!")
            if text == "#":
                self.heard += str(random.randrange(10))

    def say(self, destination, texts):
        for text in texts:
            self.medium.send(Word(self.index, destination, text))

    def say_later(self, destination, text):
        self.medium.set_timer(60, lambda: self.say(destination, text))

class Counts(Chat):
    def run(self):
        self.rounds = 0
        while True:
            for word in self.medium.receive_all():
                self.heard += word.text
            self.rounds += 1
            self.medium.wait_for_next_round()

class Maps(Chat):
    links = None

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        Maps.links = Maps.links or [[1], [2], [0]]
        self.neighbors = Maps.links[index]

    def say(self, destination, texts):
        super().say(destination, texts)
        if texts == "!":
            self.neighbors.append(destination)

class Draws(Chat):
    def run(self):
        self.say(self.index, "x")
        self.heard = str(random.randrange(10))
        super().run()

@dataclass
class Letter:
    text: str

class Keeps(Chat):
    letter = None

    def run(self):
        self.letter = Letter(self.medium.wait_for_message().text)
        self.medium.wait_for_message()
        self.letter = None

class Greets(Chat):
    def run(self):
        self.say(1, "x" if self.index == 0 else "")
        super().run()

    def win(self):
        self.leader = self.index

class Reads(Chat):
    def run(self):
        self.medium.wait_for_message()
        invoke(self, "read")
        respond(self, None)
        while True:
            self.say(self.index, "x")
            self.medium.wait_for_message()

class Unfinished(Chat):
    def run(self):
        self.medium.wait_for_message()
        todo("Unfinished.run: remember the word")

class Unwritten(Chat):
    def run(self):
        self.medium.wait_for_message()
        raise NotImplementedError

class HasLaterTask(Chat):
    def run(self):
        todo("HasLaterTask.greet: say hello")
        super().run()

class Ends(Chat):
    serves = False

    def run(self):
        self.say((self.index + 1) % 3, "a")
        self.medium.wait_for_message()
"""
SURVIVES_ONE_LOSS = """
from emulators.api.students import Device, MessageStub

class Largest(Device):
    def run(self):
        for _ in range(2):
            self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_message()
"""
BOTH_TYPES = pytest.mark.parametrize("kind", ["sync", "async"])


@pytest.fixture
def search(tmp_path):
    """Return a function that grades a case with one search."""
    (tmp_path / "exercise1.py").write_text(PROGRAM)

    def grade(story, *checks, algorithm="Chat", parts=(), rules=(), sound_cases=None, **options):
        def test_it(submission):
            """It holds."""
            submission.schedules(devices=3, story=story, **options).satisfy(*checks, rules=rules)

        (only_case,) = get_cases(case(algorithm, parts=parts)(test_it))
        out = tmp_path / "out"
        submission = Submission(1, tmp_path, out=out, pages=False, sound_cases=sound_cases)
        return grade_case(only_case, submission)

    return grade


def held(texts):
    """Return a story at whose end these words are on their way to device 1."""

    def story(stage):
        stage.hold(lambda message: True, "all messages")
        stage.cue(0, "say", 1, texts)
        stage.wait(1)

    return story


def hold_everything(stage):
    stage.hold(lambda message: True, "all messages")
    stage.wait(1)


def heard(index, text):
    return lambda devices: any(device.index == index and device.heard == text for device in devices)


def never_heard(index, text):
    return [lambda devices: not heard(index, text)(devices)]


@BOTH_TYPES
def test_each_goal_may_need_a_schedule_of_its_own(search, kind):
    goals = {"a comes first": heard(1, "ab"), "b comes first": heard(1, "ba")}
    verdict = search(held("ab"), goals=goals, type=kind)
    assert verdict.outcome is Outcome.PASSED
    assert "some schedule reaches the goal: b comes first" in verdict.looked_at


@pytest.mark.slow
@BOTH_TYPES
def test_a_goal_that_a_complete_search_misses_fails(search, kind):
    goals = {"a comes first": heard(1, "ab"), "c arrives": heard(1, "c")}
    verdict = search(held("ab"), goals=goals, type=kind)
    assert verdict.outcome is Outcome.FAILED
    assert "no order of messages reaches the goal: c arrives" in verdict.happened


@pytest.mark.parametrize(
    ("goal", "outcome"),
    [("devices[0].heard == ''", Outcome.PASSED), ("devices[0].heard == 'a'", Outcome.FAILED)],
)
def test_a_goal_needs_no_story_and_may_be_a_text(search, goal, outcome):
    assert search(None, goals=[goal], algorithm="Greets").outcome is outcome


def crashed_0(stage):
    held("a")(stage)
    stage.crash(0)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("keyword", ["goals", "invariants"])
@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("device[1].herd == 'a'", "nothing ever had an attribute 'herd' (did you mean heard?)"),
        ("devices[2].heard == ''", "its length is 2; device[2] goes by index"),
        ("device[0].heard == ''", "device 0 is down"),
    ],
)
def test_a_text_that_can_never_be_evaluated_is_a_suite_error(search, keyword, text, reason):
    verdict = search(crashed_0, **{keyword: [text]})
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert reason in verdict.happened


@pytest.mark.slow
@pytest.mark.parametrize("timers", [None, 1])
@pytest.mark.parametrize("keyword", ["goals", "invariants"])
@pytest.mark.parametrize(
    "text",
    [
        "device[1].txet == 'a'",
        "device[1].letter.txet == 'a'",
        "any(keeper.letter.txet == 'a' for keeper in devices)",
        "device[2].letter.author == device[1].letter.txet",
    ],
)
def test_a_misspelled_attribute_is_a_suite_error_at_any_depth(search, text, keyword, timers):
    verdict = search(held("ab"), algorithm="Keeps", timers=timers, **{keyword: [text]})
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert "nothing ever had an attribute 'txet'" in verdict.happened


@pytest.mark.slow
@pytest.mark.parametrize("timers", [None, 1])
def test_an_attribute_of_a_placeholder_has_just_not_come_about(search, timers):
    options = {"algorithm": "Keeps", "timers": timers}
    text = "device[2].letter.text == 'a'"
    assert search(held("ab"), goals=[text], **options).outcome is Outcome.FAILED
    verdict = search(held("ab"), "none", invariants=[text], **options)
    assert verdict.outcome is Outcome.PASSED
    assert "nothing ever had an attribute 'text'" in verdict.notes[0]


@pytest.mark.slow
def test_a_goal_fails_if_its_value_never_comes_about(search):
    assert search(held("a"), goals=["device[1].heard[5] == 'a'"]).outcome is Outcome.FAILED


@pytest.mark.slow
def test_an_invariant_whose_value_never_comes_about_gets_a_note(search):
    verdict = search(held("a"), "none", invariants=["device[1].heard[5] == 'a'"])
    assert verdict.outcome is Outcome.PASSED
    assert "device[1].heard[5] does not exist" in verdict.notes[0]


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("keyword", "outcome"), [("goals", Outcome.COULD_NOT_RUN), ("invariants", Outcome.PASSED)]
)
def test_an_attribute_that_a_stopped_search_has_not_seen_is_no_error(search, keyword, outcome):
    verdict = search(
        held("abcdef"),
        "none",
        states=20,
        algorithm="Greets",
        **{keyword: ["device[1].leader == 2"]},
    )
    assert verdict.outcome is outcome
    [remark] = verdict.notes + verdict.details
    assert "nothing ever had an attribute 'leader'" in remark


def test_the_program_is_blamed_if_it_lacks_an_attribute_that_the_reference_has(search):
    verdict = search(held("a"), goals=["device[1].term == 2"], sound_cases=["it"])
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert "Chat has no attribute term" in verdict.happened


@pytest.mark.slow
def test_invariant_on_a_value_that_a_stopped_search_has_not_seen_yet_costs_nothing(search):
    verdict = search(held("abcdef"), "none", states=20, invariants=["device[1].heard[9] == 'x'"])
    assert verdict.outcome is Outcome.PASSED
    assert verdict.notes


def test_a_condition_that_only_random_runs_can_evaluate_counts_as_checked(search):
    verdict = search(held("abcdef"), invariants=["device[1].heard[5] != 'x'"], states=0, moves=200)
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


def test_a_failed_invariant_is_named(search):
    [function] = never_heard(1, "ba")
    verdict = search(held("ab"), invariants={"a comes first": function})
    assert verdict.happened == "the invariant “a comes first” does not hold"


@pytest.mark.slow
def test_a_search_that_runs_out_of_states_passes_without_a_note(search):
    verdict = search(held("abcdef"), "none", states=20)
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


@pytest.mark.slow
def test_without_states_only_random_schedules_are_tried(search):
    random_only = {"states": 0, "moves": 500}
    passed = search(held("ab"), invariants=never_heard(1, "c"), **random_only)
    assert "random schedules of 3 devices after the story" in passed.looked_at
    failed = search(held("ab"), invariants=never_heard(1, "ba"), **random_only)
    assert failed.outcome is Outcome.FAILED


@pytest.mark.slow
def test_a_reached_goal_does_not_end_the_search_for_violations(search):
    verdict = search(held("ab"), goals=[heard(1, "a")], invariants=never_heard(1, "ba"))
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.very_slow
def test_goal_beyond_the_limit_on_states_is_not_tested(search):
    verdict = search(held("abcdef"), "none", goals={"x arrives": heard(1, "x")}, states=20)
    assert (verdict.outcome, verdict.points) == (Outcome.COULD_NOT_RUN, 0)
    assert verdict.happened == (
        "the search ran out of states, and neither it nor a random run reached the goal: x arrives"
    )


def test_a_search_that_runs_out_of_states_at_once_says_so(search):
    assert "ran out of states too early" in search(held("abc"), "none", states=1).looked_at


@pytest.mark.slow
def test_a_goal_may_need_a_draw_that_the_search_has_not_tried(search):
    assert "some schedule reaches" in search(held("#"), goals=[heard(1, "#5")]).looked_at


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("keyword", "reason"),
    [("goals", "nor a random run reached"), ("invariants", "neither a search nor runs could tell")],
)
def test_an_undecided_condition_alone_earns_nothing(search, keyword, reason):
    verdict = search(held("abcdef"), states=20, **{keyword: ["device[1].heard[9] == 'x'"]})
    assert (verdict.outcome, verdict.points) == (Outcome.COULD_NOT_RUN, 0)
    assert reason in verdict.happened


@pytest.mark.slow
@pytest.mark.parametrize("states", [1, 20])
def test_a_stopped_search_falls_back_on_schedules_after_the_story(search, states):
    verdict = search(held("abcdef"), invariants=["len(device[1].heard) < 6"], states=states)
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.slow
def test_a_search_that_cannot_model_the_program_falls_back_too(search):
    verdict = search(held("?"), invariants=never_heard(2, "!"), algorithm="Maps")
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.slow
@pytest.mark.parametrize("story", ["None", "lambda story: story.wait(0)"])
@pytest.mark.parametrize("states", [1, 8])
@pytest.mark.parametrize(
    ("program", "outcome"),
    [
        ("exercises", Outcome.NOT_YET_IMPLEMENTED),
        ("wrong", Outcome.FAILED),
        ("right", Outcome.PASSED),
    ],
)
def test_a_search_that_cannot_tell_grades_as_runs_do(example, story, states, program, outcome):
    search = f"submission.schedules(devices=3, states={states}, story={story})"
    example.write_case(f"{search}.satisfy('largest_known')")
    assert example.grade(program).outcome is outcome


@pytest.mark.slow
def test_random_schedules_decide_an_invariant_that_is_a_function(search):
    assert search(held("ab"), states=1, invariants=never_heard(1, "x")).outcome is Outcome.PASSED


@pytest.mark.slow
def test_random_schedules_count_up_to_a_prune(search):
    options = {"invariants": ["device[1].heard != 'x'"], "prunes": ["len(device[1].heard) > 2"]}
    assert search(held("abcdef"), states=1, **options).outcome is Outcome.PASSED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("before", "outcome"),
    [
        ("runs(submission).pilot()", Outcome.COULD_NOT_RUN),
        ("assert runs(submission).pilot().ended == 'done'", Outcome.PASSED),
    ],
)
def test_a_pilot_makes_up_for_an_undecided_search_only_if_checked(example, before, outcome):
    search = "submission.schedules(states=1, prunes=['device[0].largest > 0'])"
    example.write_case(f"{before}\n{search}.satisfy('largest_known')")
    assert example.grade("right").outcome is outcome


@pytest.mark.slow
def test_a_broken_rule_does_not_make_up_for_undecided_guarantees(example):
    search = "submission.schedules(story=lambda story: story.wait(0), states=20, timers=0)"
    example.write_case(f"{search}.satisfy('largest_known', rules=['nothing_invented'])")
    file = example.folder / "wrong/exercise42.py"
    endless = "= -1\n        while True: self.medium.wait_for_message(timeout=1)"
    file.write_text(file.read_text().replace("= -1", endless))
    assert example.grade("wrong").points == 0


@pytest.mark.very_slow
@pytest.mark.parametrize("rules", [[], ["deadlock"]])
def test_a_stopped_search_for_a_livelock_falls_back_on_termination(example, rules):
    example.write_case(f"submission.schedules(states=2).satisfy('livelock', rules={rules})")
    assert example.grade("right").outcome is Outcome.PASSED
    spinning = (
        "self.medium.wait_for_message()\n        while True: self.medium.wait_for_next_round()"
    )
    file = example.folder / "right/exercise42.py"
    file.write_text(SURVIVES_ONE_LOSS.replace("self.medium.wait_for_message()", spinning))
    verdict = example.grade("right")
    assert (verdict.outcome, verdict.points) == (Outcome.FAILED, 0)


@pytest.mark.slow
def test_a_stopped_search_for_a_livelock_demands_no_other_promise(example):
    example.write_case("submission.schedules(states=2, network={'loss': 0.5}).satisfy('livelock')")
    assert example.grade("right").outcome is Outcome.PASSED


@pytest.mark.slow
def test_ordinary_runs_do_not_charge_more_losses_than_a_search_allows(example):
    file = example.folder / "right/exercise42.py"
    file.write_text(SURVIVES_ONE_LOSS)
    search = "submission.schedules(states=2, network={'loss': 0.5})"
    example.write_case(f"{search}.satisfy('termination')")
    assert example.grade("right").outcome is Outcome.PASSED


@pytest.mark.slow
def test_a_goal_is_not_tested_if_it_may_depend_on_an_untried_draw(search):
    verdict = search(held("#"), "none", goals=[heard(1, "#x")])
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert "the search was incomplete" in verdict.happened


@pytest.mark.slow
@BOTH_TYPES
def test_a_counterexample_is_one_run_that_replays_from_its_beginning(search, tmp_path, kind):
    def story(stage):
        stage.cue(0, "say", 1, "x")
        stage.wait(1)
        stage.lose(lambda message: message.text == "!", "the answers")
        held("a?")(stage)

    verdict = search(story, invariants=never_heard(1, "x?a"), type=kind)
    _, stepper = open_recording(verdict.evidence.recording, tmp_path)
    assert [device.heard for device in stepper.emulator.devices] == ["", "x?a", ""]
    assert [event.message.text for event in stepper.trace.of("lose")] == ["!"]
    stepper.close()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "outcome"),
    [
        (lambda stage: None, Outcome.PASSED),
        (lambda stage: stage.lose(lambda sent: sent.text == "!", "answers").end(), Outcome.PASSED),
        (lambda stage: stage.lose(lambda sent: sent.text == "!", "answers"), Outcome.FAILED),
        (lambda stage: stage.cut([2]), Outcome.FAILED),
        (lambda stage: stage.crash(2), Outcome.FAILED),
    ],
)
def test_the_faults_at_the_end_of_a_story_stay_in_force(search, fault, outcome):
    def story(stage):
        held("?")(stage)
        fault(stage)

    assert search(story, goals=[heard(2, "!")]).outcome is outcome


def test_a_replay_does_not_blame_the_scenario_of_a_case(tmp_path):
    def test_it(submission):
        """It ends."""
        submission.runs(devices=(3,), seeds=1, network={"loss": 1}).satisfy("termination")

    (tmp_path / "exercise1.py").write_text(PROGRAM)
    (only_case,) = get_cases(case("Ends")(test_it))
    verdict = grade_case(only_case, Submission(1, tmp_path, out=tmp_path / "out", pages=False))
    status, out, _ = command("--replay", verdict.evidence.recording, "--exercises", tmp_path)
    assert (status, "assume" in out) == (1, False)


def crashed_and_held(stage):
    stage.crash(2)
    held("ab")(stage)


@pytest.mark.slow
def test_a_replay_does_not_blame_the_faults_of_a_story(search, tmp_path):
    recording = search(crashed_and_held, invariants=never_heard(1, "ba")).evidence.recording
    status, out, _ = command("--replay", recording, "--exercises", tmp_path, "--check", "deadlock")
    assert (status, "assume" in out) == (1, False)


@pytest.mark.slow
def test_the_faults_of_a_story_are_not_blamed_in_a_search_from_one_of_its_steps(search, tmp_path):
    recording = search(crashed_and_held, invariants=never_heard(1, "ba")).evidence.recording
    replay = ("--replay", recording, "--exercises", tmp_path, "--step", 2)
    status, out, _ = command("explore", *replay, "--check", "device[1].heard != 'ab'")
    assert (status, "assume" in out) == (1, False)


def running_timer(stage):
    stage.cue(2, "say_later", 1, "t")
    held("a")(stage)


@pytest.mark.slow
def test_a_replay_does_not_blame_the_early_timeout_that_a_story_asks_for(search, tmp_path):
    grade = search(running_timer, invariants=never_heard(1, "t"), timeouts=True)
    status, out, _ = command("--replay", grade.evidence.recording, "--exercises", tmp_path)
    assert (status, "assume" in out) == (1, False)


@pytest.mark.slow
@pytest.mark.parametrize(("timers", "outcome"), [(1, Outcome.FAILED), (0, Outcome.PASSED)])
def test_a_running_timer_fires_unless_timers_are_ruled_out(search, timers, outcome):
    assert search(running_timer, invariants=never_heard(1, "at"), timers=timers).outcome is outcome


@pytest.mark.slow
@pytest.mark.parametrize("text", ["at", "ta"], ids=["late", "early"])
def test_a_goal_may_need_more_timeouts_than_the_search_allows(search, text):
    verdict = search(running_timer, goals=[heard(1, text)], timers=0)
    assert "some schedule reaches the goal" in verdict.looked_at


@pytest.mark.slow
def test_an_invariant_may_need_more_timeouts_than_the_search_allows(search):
    verdict = search(running_timer, invariants=["device[1].heard[1] != 'x'"], timers=0)
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


@pytest.mark.slow
def test_random_schedules_that_are_cut_off_still_check_linearizability(search):
    def story(stage):
        stage.cue(0, "say", 1, "a")

    verdict = search(story, "linearizable", algorithm="Reads", states=0, moves=300)
    assert verdict.looked_at.endswith("random schedules of 3 devices after the story")


@pytest.mark.slow
def test_a_goal_fails_if_the_runs_without_a_limit_on_timers_are_pruned_before_it(search):
    verdict = search(running_timer, goals=[heard(1, "at")], prunes=[heard(1, "a")], timers=0)
    assert verdict.outcome is Outcome.FAILED
    assert "40 random runs without that limit" in verdict.happened


@pytest.mark.very_slow
def test_without_timers_a_device_that_counts_its_rounds_has_few_states(search):
    verdict = search(held("ab"), "none", goals=[heard(1, "c")], timers=0, algorithm="Counts")
    assert "the search was incomplete" in verdict.happened


@pytest.mark.very_slow
def test_the_limit_on_states_also_stops_a_search_whose_states_are_expensive(search):
    verdict = search(held("abcdefgh"), "none", goals=[heard(1, "x")], states=1, algorithm="Counts")
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert "the search ran out of states" in verdict.happened


@pytest.mark.slow
def test_without_timers_a_device_that_counts_its_rounds_still_receives_in_any_order(search):
    verdict = search(held("ab"), invariants=never_heard(1, "ba"), timers=0, algorithm="Counts")
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.parametrize(("text", "extent"), [("a", "all schedules"), ("?", "inconclusive")])
def test_devices_may_share_an_object_of_their_constructors_unless_it_changes(search, text, extent):
    assert extent in search(held(text), "none", algorithm="Maps").looked_at


@pytest.mark.slow
def test_a_story_in_rounds_gives_all_decisions_to_the_program(search):
    options = {"story_type": "sync", "decisions": [7, 8, 9], "algorithm": "Draws"}
    verdict = search(held("ab"), goals={"b overtakes a": heard(1, "8xba")}, **options)
    assert "some schedule reaches the goal: b overtakes a" in verdict.looked_at


@pytest.mark.slow
def test_a_message_from_before_the_search_can_be_duplicated(search):
    def story(stage):
        stage.cue(0, "say", 1, "a")
        stage.wait(1)

    verdict = search(story, invariants=never_heard(1, "aa"), faults=Faults(duplicates=1))
    assert verdict.outcome is Outcome.FAILED


def lost_a(stage):
    rule = stage.lose(lambda message: message.text == "a", "the a's")
    stage.cue(0, "say", 1, "a")
    stage.wait(1)
    rule.end()


def received_a_and_then_a_rule(stage):
    stage.cue(0, "say", 1, "a")
    stage.wait(1)
    stage.lose(lambda message: message.text == "a", "the a's")


def held_a_and_then_a_rule(stage):
    held("a")(stage)
    stage.lose(lambda message: message.text == "a", "the a's")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("limits", [{}, {"states": 0, "moves": 1_000}], ids=["search", "runs"])
@pytest.mark.parametrize(
    ("story", "text"),
    [(lost_a, "a"), (received_a_and_then_a_rule, "aa"), (held_a_and_then_a_rule, "aa")],
)
def test_a_duplicate_undoes_no_loss_and_passes_no_rule(search, story, text, limits):
    verdict = search(story, invariants=never_heard(1, text), faults=Faults(duplicates=1), **limits)
    assert verdict.outcome is Outcome.PASSED
    assert "inconclusive" not in verdict.looked_at


@pytest.mark.slow
def test_a_recording_duplicates_the_same_message_without_the_rules(search, tmp_path):
    def story(stage):
        stage.cue(0, "say", 1, "ab")
        stage.wait(1)
        held("a")(stage)
        stage.lose(lambda message: message.text == "a", "the a's")

    invariants = [lambda devices: devices[1].heard.count("b") < 2]
    verdict = search(story, invariants=invariants, faults=Faults(duplicates=1))
    _, stepper = open_recording(verdict.evidence.recording, tmp_path)
    assert [event.message.text for event in stepper.trace.of("duplicate")] == ["b"]
    stepper.close()


def test_an_expectation_of_the_story_still_counts(search):
    verdict = search(lambda stage: stage.expect(False, "the moon is green"))
    assert verdict.outcome is Outcome.FAILED
    assert "the moon is green" in verdict.happened


def misses_its_situation(stage):
    stage.reach(heard(1, "a"), 1, "a arrives")


def test_nothing_is_demanded_if_the_story_misses_its_situation(search):
    verdict = search(misses_its_situation, invariants=never_heard(1, "b"), algorithm="Greets")
    assert verdict.outcome is Outcome.PASSED
    assert "nothing was searched" in verdict.looked_at


def test_goal_is_not_tested_if_the_story_misses_its_situation(search):
    verdict = search(misses_its_situation, goals=[heard(1, "b")], algorithm="Greets")
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert "nothing was searched" in verdict.happened


def test_a_program_that_misses_a_goal_at_a_todo_is_not_implemented_yet(search):
    verdict = search(held("a"), goals=[heard(1, "a")], algorithm="Unfinished")
    assert verdict.outcome is Outcome.NOT_YET_IMPLEMENTED
    assert "remember the word" in verdict.happened


def test_not_implemented_error_in_a_search_is_not_implemented_yet(search):
    verdict = search(held("a"), "none", algorithm="Unwritten")
    assert verdict.outcome is Outcome.NOT_YET_IMPLEMENTED


def test_a_todo_in_a_part_of_another_case_costs_nothing(search):
    options = {"algorithm": "HasLaterTask", "parts": ("HasLaterTask.run",)}
    assert search(held("a"), goals=[heard(1, "a")], **options).outcome is Outcome.PASSED


def test_a_property_that_only_the_search_can_check_counts_as_checked(search):
    verdict = search(hold_everything, "termination", algorithm="Ends")
    assert verdict.looked_at.endswith("all schedules of 3 devices after the story")


def test_a_pruned_search_does_not_claim_all_schedules(search):
    verdict = search(held("ab"), "none", prunes=[heard(1, "a")])
    assert "some schedules of 3 devices after the story" in verdict.looked_at


@pytest.mark.slow
@pytest.mark.parametrize(("text", "points"), [("a", 0.75), ("b", 0)])
def test_a_goal_is_still_demanded_after_a_broken_rule(search, text, points):
    def story(stage):
        stage.lose(lambda message: message.source == 2, "the word of device 2")
        hold_everything(stage)

    goal = {"the word is right": lambda devices: text == "a"}
    assert search(story, goals=goal, rules=["termination"], algorithm="Ends").points == points


def test_the_latency_and_the_loss_of_a_story_end_with_it(search):
    def story(stage):
        stage.set_latency(5)
        stage.cue(0, "say", 1, "?b")
        stage.set_loss(1)

    verdict = search(story, goals={"b overtakes": heard(1, "b?"), "answered": heard(2, "!")})
    assert verdict.looked_at.count("some schedule reaches the goal") == 2


def test_a_check_that_does_not_fit_the_options_is_a_suite_error(search):
    assert search(held("a"), "can_finish", timers=1).outcome is Outcome.SUITE_ERROR


def test_an_unknown_keyword_is_a_suite_error(search):
    verdict = search(None, goal=[heard(1, "a")])
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert "unexpected keyword argument 'goal'" in verdict.happened


@pytest.mark.parametrize(
    "options",
    [
        {"goals": heard(1, "a")},
        {"goals": [3]},
        {"invariants": heard(1, "a")},
        {"goals": ["device[7].heard"]},
        {"goals": [lambda devices: 1 / 0]},
        {"timers": -1},
        {"type": "sync", "timers": 1},
        {"symmetric": (1, 2)},
    ],
)
def test_options_that_make_no_sense_are_a_suite_error(search, options):
    assert search(held("a"), **options).outcome is Outcome.SUITE_ERROR


@pytest.mark.slow
@pytest.mark.parametrize(
    ("draw", "extent"),
    [
        ("while random.randrange(4): pass", "some schedules"),
        ("self.items = random.sample(range(100), 3)", "100 random schedules"),
    ],
)
def test_a_search_ends_although_a_step_draws_again_and_again(example, monkeypatch, draw, extent):
    monkeypatch.setattr("emulators.search.explore.device.process_automaton._MAX_DRAWS", 1_000)
    file = example.folder / "right/exercise42.py"
    file.write_text(file.read_text().replace("  last = ", f"  {draw}\n        last = "))
    example.write_case("submission.schedules(states=2_000).satisfy('deadlock')")
    assert extent in example.grade("right").looked_at


@pytest.mark.very_slow
@pytest.mark.parametrize("network", ["async", "sync"])
def test_random_schedules_replace_a_search_that_draws_in_vain(example, network):
    file = example.folder / "wrong/exercise42.py"
    draw = "while random.randrange(9) != 5: pass"
    file.write_text(file.read_text().replace("  last = ", f"  {draw}\n        last = "))
    example.write_case(f"submission.schedules(type='{network}').satisfy('largest_known')")
    assert "ends with -1" in example.grade("wrong").happened


DRAWS = [
    "while random.randrange(9) != 5: pass",
    "while not 1e5 < random.randrange(10**6) < 9e5: pass",
    "self.items = random.sample(range(100), 2)",
]


@pytest.mark.very_slow
@pytest.mark.parametrize("draw", DRAWS)
def test_draws_do_not_hide_a_broken_invariant(example, monkeypatch, draw):
    monkeypatch.setattr("emulators.search.explore.device.process_automaton._MAX_DRAWS", 1_000)
    file = example.folder / "wrong/exercise42.py"
    file.write_text(file.read_text().replace("  last = ", f"  {draw}\n        last = "))
    example.write_case("submission.schedules(invariants=[is_safe]).satisfy()")
    assert "is_safe" in example.grade("wrong").happened


@pytest.mark.very_slow
@pytest.mark.parametrize(("losses", "outcome"), [(0, Outcome.PASSED), (1, Outcome.FAILED)])
def test_draws_do_not_hide_a_deadlock_after_a_loss(example, losses, outcome):
    file = example.folder / "right/exercise42.py"
    file.write_text(file.read_text().replace("  last = ", f"  {DRAWS[0]}\n        last = "))
    example.write_case(
        f"submission.schedules(faults=Faults(losses={losses})).satisfy()",
        above="from emulators.api.suites import Faults",
    )
    verdict = example.grade("right")
    assert verdict.outcome is outcome
    if losses:
        recording = verdict.evidence.recording
        replay = command(
            "--replay", recording, "--course", example.folder, "--exercises", file.parent
        )
        assert replay.status == 1


@pytest.mark.very_slow
@pytest.mark.parametrize("prunes", [[], ["device[0].number < 0"]])
def test_draws_do_not_hide_that_a_program_never_ends(example, prunes):
    file = example.folder / "right/exercise42.py"
    lines = [
        DRAWS[0],
        "self.medium.broadcast(NumberMessage(self.index, 0, 0))",
        "while True: self.medium.wait_for_next_round()",
        "last = ",
    ]
    file.write_text(file.read_text().replace("  last = ", "  " + "\n        ".join(lines)))
    example.write_case(f"submission.schedules(prunes={prunes}).satisfy('termination')")
    assert "had not ended" in example.grade("right").happened


@pytest.mark.very_slow
def test_draws_do_not_bring_back_what_a_case_prunes(example):
    file = example.folder / "wrong/exercise42.py"
    draw = f"  {DRAWS[0]}\n        self.is_excluded = True\n        last = "
    file.write_text(file.read_text().replace("  last = ", draw))
    prune = "lambda devices: hasattr(devices[0], 'is_excluded')"
    example.write_case(f"submission.schedules(prunes=[{prune}]).satisfy('largest_known')")
    assert example.grade("wrong").outcome is Outcome.COULD_NOT_RUN

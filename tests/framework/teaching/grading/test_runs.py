"""Many runs: the smallest and shortest that fails is what a student sees, and can run again."""

import pytest

from emulators.MessageStub import MessageStub
from emulators.teaching.grading.outcome import Failed
from tests.framework.command_line import command, words_of
from tests.framework.teaching.grading.small_submissions import CASES, GREETER, handed_in, verdicts


def ordered(folder, submitted=(), **options):
    runs = handed_in(folder, **dict(submitted)).runs("PingPong", **options)
    return [(config.devices, config.seed, config.type) for config in runs.configs]


def test_runs_are_ordered_by_size_then_seed(tmp_path):
    expected = [(n, s, t) for n in (2, 3) for s in (1, 2) for t in ("sync", "async")]
    assert ordered(tmp_path, devices=(3, 2), seeds=2) == expected


def test_seeds_in_turns_are_one_run_each(tmp_path):
    order = ordered(tmp_path, {"seeds": 5, "in_turns": True}, devices=(2, 3))
    turns = [(2, 1, "sync"), (2, 2, "async"), (3, 3, "sync"), (3, 4, "async"), (2, 5, "sync")]
    assert order == sorted(turns)


def failing(folder, then="pass", says="self.index", **options):
    return verdicts(handed_in(folder, then, says, **options))[0].evidence


def test_the_fewest_devices_that_fail_are_reported(tmp_path):
    run = failing(tmp_path, says="self.index if self.number_of_devices == 3 else 7").run
    assert "3 devices" in run
    assert run.endswith("fails with 3 devices, passes with 2 and 4 to 8 (19 runs tried)")


@pytest.mark.slow
def test_one_flood_of_messages_is_enough_to_fail(tmp_path):
    flood = "[self.medium.send(MessageStub(self.index, 0)) for _ in range(9_999)]"
    submission = handed_in(tmp_path, flood).for_case(CASES[0])
    with pytest.raises(Failed) as error:
        submission.runs(max_messages=10_000).satisfy(lambda run: "too many")
    assert error.value.evidence.run.endswith("fails in the first run with 2 devices")


def test_the_shortest_run_is_reported(tmp_path):
    more = "[self.medium.send(MessageStub(0, 0)) for _ in range(9 * (self.medium.now == 0.1))]"
    assert failing(tmp_path, more).run.startswith("PingPong, async, 2 devices")  # has no rounds


def test_the_evidence_is_played(tmp_path):
    evidence = failing(tmp_path)
    assert evidence.played["end"]["text"]
    assert len(evidence.played["events"]) > 2
    assert (evidence.recording, evidence.replay, evidence.window) == (None, "", "")


@pytest.mark.slow
def test_of_a_long_run_the_end_is_played(tmp_path):
    many = "[self.medium.send(MessageStub(self.index, 0)) for _ in range(300)]"
    waits = "self.medium.wait_for_next_round()"
    whole, late = (failing(tmp_path, then).played for then in (waits, f"{many}; {waits}"))
    assert whole["events"][0][1] == 0 < late["events"][0][1]
    assert len(whole["events"]) < len(late["events"]) <= 500


def test_a_played_run_has_code_and_variables_of_the_submission_and_none_of_the_suite(tmp_path):
    def greet(device):
        of_the_suite = device.index
        device.medium.send(MessageStub(of_the_suite, 0))
        device.medium.wait_for_next_round()

    program = GREETER.format(then="of_the_student = 1; GREET(self)", says=7)
    submission = handed_in(tmp_path, source=f"GREET = None{program}")
    runs = submission.for_case(CASES[0]).runs(seeds=1, settings={"GREET": greet})
    with pytest.raises(Failed) as error:
        runs.satisfy(lambda run: "wrong")
    texts = error.value.evidence.played["story"]["pool"]
    assert ("of_the_student" in texts, "class PingPong(Device):" in texts) == (True, True)
    assert not [word for word in ("of_the_suite", "test_runs", str(tmp_path)) if word in str(texts)]


def test_the_line_at_which_a_device_fails_is_marked(tmp_path):
    lines = failing(tmp_path, "{}[0]").why.lines
    assert [line.code.strip() for line in lines if line.is_marked] == ["{}[0]"]


def test_the_command_replays_the_recording(tmp_path):
    evidence = failing(tmp_path, out=tmp_path / "out")
    assert evidence.recording == tmp_path / "out" / "0-all-say-the-same.jsonl"
    _, program, *arguments = words_of(evidence.replay)
    assert program == "exercise_runner.py"
    status, out, _ = command(*arguments)
    assert status == 1
    assert "Device 0 says 0" in out
    assert "the devices say 0 and 1" in out.splitlines()[-1]
    assert evidence.window == f"{evidence.replay} --gui"

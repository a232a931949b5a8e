"""What the engine does for all suites: limits, defaults, pilot runs and checks that do not fail."""

import pytest

from emulators.api.lectures import Limits
from emulators.api.suites import Failed, NotYetImplemented, Submission

PROGRAM = """
from emulators.api.students import Device, MessageStub

PAUSE = 1

class Polite(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, (self.index + 1) % self.number_of_devices))
        self.medium.wait_for_message()

class Flooding(Polite):
    def run(self):
        while True:
            super().run()

class Crashing(Polite):
    def run(self):
        super().run()
        raise KeyError
"""
BRIEF = Limits(rounds=30, time=3, messages=50)


@pytest.fixture
def submit(tmp_path):
    (tmp_path / "exercise1.py").write_text(PROGRAM)

    def create(algorithm, **options):
        submission = Submission(1, tmp_path, algorithm=algorithm, rests_on="ours", **options)
        return submission.with_defaults(types=("async",), devices=(2,), seeds=2, limits=BRIEF)

    return create


def limits_of(config):
    return Limits(config.max_rounds, config.max_time, config.max_messages)


def always_fails(run):
    return "it is wrong"


def never_fails(run):
    return None


def test_an_argument_replaces_its_default(submit):
    submission = submit("Polite")
    assert [limits_of(config) for config in submission.runs().configs] == [BRIEF, BRIEF]
    [config] = submission.runs(seeds=1, max_messages=7).configs
    assert limits_of(config) == Limits(30, 3, 7)
    [config] = submission.runs(seeds=1, limits=Limits(time=5)).configs
    assert limits_of(config) == Limits(time=5)


def test_limits_may_grow_with_the_network(submit):
    submission = submit("Polite").with_defaults(limits=lambda size: Limits(30, 3, 10 * size))
    runs = submission.runs(devices=(2, 3), seeds=1)
    assert [config.max_messages for config in runs.configs] == [20, 30]
    models = submission.stress(devices=(2, 3)).models
    assert [limits_of(model.config) for model in models] == [(None, 3, 20), (None, 3, 30)]
    # The lecture has a corner case with 11 devices.
    assert {model.config.max_messages for model in submission.stress().models} == {110}


def test_stress_takes_only_the_default_limits_and_a_search_takes_none(submit):
    submission = submit("Polite").with_defaults(types=("sync",), fifo=True, max_rounds=1)
    [model] = submission.stress(devices=(3,)).models
    assert (model.config.type, model.config.fifo) == ("async", False)
    assert limits_of(model.config) == Limits(time=3, messages=50)
    assert limits_of(submission.schedules().config) == Limits()


def test_a_story_keeps_a_limit_on_time(submit):
    for limits, seconds in ((BRIEF, 3), (Limits(messages=50), 600)):
        runs = submit("Polite").runs(story=lambda story: None, limits=limits)
        assert runs.configs[0].max_time == seconds


def test_runs_can_be_joined_and_given_other_limits(submit):
    submission = submit("Polite")
    runs = (submission.runs(devices=(3,)) + submission.runs()).with_limits(Limits(time=9))
    assert [config.devices for config in runs.configs] == [3, 3, 2, 2]
    assert {limits_of(config) for config in runs.configs} == {Limits(30, 9, 50)}
    with pytest.raises(ValueError, match="cannot be joined"):
        runs + submission.runs(story=lambda story: None)
    with pytest.raises(ValueError, match="different checks"):
        runs + submission.runs().with_checks("termination")


def test_a_case_can_insist_on_its_seeds(submit):
    submission = submit("Polite", seeds=5)
    counts = [len(submission.with_seeds(seeds).runs()) for seeds in (1, None)]
    assert counts == [1, 2]


def test_only_settings_that_the_program_has_are_kept(submit):
    assert submit("Polite").known_settings(PAUSE=0, SPEED=2) == {"PAUSE": 0}


def test_a_pilot_run_tells_a_flood_from_an_end_and_from_a_crash(submit):
    verdicts = [submit(name).runs().floods() for name in ("Polite", "Flooding", "Crashing")]
    assert verdicts == [False, True, False]
    assert submit("Polite").runs().floods(always_fails)
    assert not submit("Flooding").runs().floods(never_fails)


def test_a_crash_fails_only_the_first_run(submit):
    submission = submit("Crashing").quietly()
    assert submission.runs().observe().failures
    assert str(submission.coverage) == ""
    assert submission.runs().pilot() is None
    assert str(submission.coverage).startswith("1 run,")
    with pytest.raises(Failed, match="KeyError"):
        submission.runs().first_run()


def test_only_the_one_check_counts(submit):
    runs = submit("Crashing").quietly().runs()
    runs.satisfy_only(never_fails)
    with pytest.raises(Failed, match="it is wrong"):
        runs.satisfy_only(always_fails)


@pytest.mark.parametrize("seed", [1, 3])
def test_satisfy_once_accepts_any_single_run(submit, seed):
    runs = submit("Crashing").quietly().with_seeds(3).runs(devices=(2,))
    runs.satisfy_once(lambda run: None if run.config.seed == seed else "it is wrong")


def test_satisfy_once_fails_if_no_run_passes(submit):
    with pytest.raises(Failed, match="it is wrong"):
        submit("Polite").quietly().runs().satisfy_once(always_fails)


def test_a_failure_can_be_asked_for_instead_of_raised(submit):
    submission = submit("Polite")
    performed = []
    runs = submission.runs().with_checks(performed.append)
    assert not runs.passes(always_fails, until_failure=True)
    assert len(performed) == 1
    assert runs.passes(never_fails)
    assert submission.passes(lambda probe: probe.runs().satisfy(never_fails))
    assert not submission.passes(lambda probe: probe.runs().satisfy(always_fails))


@pytest.mark.parametrize("kind", ["runs", "stress"])
def test_a_fallback_counts_once_a_rule_is_broken(submit, kind):
    def invariant(run):
        return "the invariant is broken"

    submission = submit("Polite", seeds=1).quietly()
    runs = getattr(submission, kind)(devices=(2,))
    runs.satisfy("termination", rules=[never_fails], fallback=[invariant])
    for rule in (always_fails, never_fails):  # The second time, a rule is broken already.
        with pytest.raises(Failed, match="the invariant is broken"):
            runs.satisfy("termination", rules=[rule], fallback=[invariant])


def test_a_changed_class_that_fails_an_optional_task_is_only_not_implemented(tmp_path):
    (tmp_path / "exercise1.py").write_text(PROGRAM.replace("Polite", "Gossip"))
    for algorithm, outcome in (("RingGossip", NotYetImplemented), ("Gossip", Failed)):
        submission = Submission(1, tmp_path, algorithm=algorithm)
        with pytest.raises(outcome, match="it is wrong"), submission.trying_improved("Gossip"):
            raise Failed("it is wrong")

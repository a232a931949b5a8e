"""Exposes a King from the original course that bypasses the vote.

Its devices may choose their values freely, so the suite cannot set their proposals. It replaces the
votes in all messages instead. King promises no agreement in such a run, so only one check counts.
"""

from collections import Counter

from emulators.api.suites import byzantine
from lectures.lecture06_consensus.original_properties import ObservedConsensus
from tests.lectures.lecture06.lies import (
    build_liar_scenario,
    can_forge_votes,
    find_lies,
    find_renamed_votes,
    find_true_votes,
)
from tests.lectures.lecture06.runs import build_sync_runs

SIZE = 9
"""Among this many devices, a majority outweighs a device's own vote and the student's own liar."""


class DividedVotes(byzantine.Divider):
    """A device whose votes reach even devices as one value, and odd devices as another."""

    # Recordings refer to this class by its module and name, so it must stay here.
    is_truthful = True  # The provided application would ignore the decision of a liar.


class UsualDecisions(ObservedConsensus):
    """The base class of properties that look at what most devices decide, since one may lie."""

    def __init__(self, vote_fields):
        super().__init__(reads_output=True, vote_fields=vote_fields)

    def begin(self, number_of_devices):
        """Check all devices, although the scenario makes liars of them to forge their votes."""
        super().begin(number_of_devices)
        self.faulty.clear()

    def judge(self, decided):
        """Do nothing, because the decisions can be compared only at the end."""

    def find_usual_decision(self, devices):
        """Return a (device, value) pair with the decision of most of the `devices`, or None."""
        decisions = {
            device: self.decisions[device][0] for device in devices if device in self.decisions
        }
        counts = Counter(decisions.values())
        for device, value in decisions.items():
            if 2 * counts[value] > len(devices):
                return device, value
        return None


class FollowsTheVotes(UsualDecisions):
    """Property of a run in which even devices hear only one value, and odd ones only another."""

    name = "follows_the_votes"
    sentence = "A device decides by the votes that it receives."

    def end(self, run):
        """Report a decision that both groups have in common."""
        super().end(run)
        even = self.find_usual_decision(range(0, SIZE, 2))
        odd = self.find_usual_decision(range(1, SIZE, 2))
        if even is None or odd is None:
            return
        (even_device, even_value), (odd_device, odd_value) = even, odd
        if even_value == odd_value:
            self.violated(
                f"devices {even_device} and {odd_device} both decide {even_value}, although all "
                "others vote for one value to the first, and for another to the second",
                *self.told(even, odd),
                about=self.deciding(even_device, odd_device),
            )


class OutvotesTheOutsider(UsualDecisions):
    """Property of a run in which only the `outsider` votes for one of the `values`."""

    name = "outvotes_the_outsider"
    sentence = "No device decides for all."

    def __init__(self, vote_fields, outsider, values):
        super().__init__(vote_fields)
        self._outsider = outsider
        self._outsider_values = values

    def end(self, run):
        """Report it if most devices decide the outsider's value."""
        super().end(run)
        decision = self.find_usual_decision(range(SIZE))
        if decision is None:
            return
        device, value = decision
        if value in self._outsider_values:
            self.violated(
                f"device {self._outsider} decides for all: its vote beats {SIZE - 1} equal ones, "
                "whether it is smaller or larger",
                *self.told(decision),
                about=self.deciding(device),
            )


def require_decisions_to_follow_votes(submission):
    """Fail a program that decides a constant, or copies a decision from a class variable."""
    if not can_forge_votes(submission):
        return
    check = FollowsTheVotes(find_renamed_votes(submission))
    # A correct program may count only the values that its devices can propose.
    true_votes_run, lies_run = (
        build_run(submission, build_liar_scenario(DividedVotes, votes, range(SIZE)))
        for votes in (find_true_votes(submission), find_lies(submission))
    )
    if is_violated(check, true_votes_run):
        lies_run.satisfy_only(check, "the grader has changed all votes")


def require_majority_to_beat_any_device(submission):
    """Fail a program in which the vote of one device wins, whichever of two values it is for."""
    if not can_forge_votes(submission):
        return
    lies = find_lies(submission)
    swapped_lies = {field: values[::-1] for field, values in lies.items()}
    vote_fields = find_renamed_votes(submission)

    def plan_run(outsider, majority_lies, outsider_lies):
        # A stubborn device always sends the last of its lies.
        scenario = build_liar_scenario(byzantine.Stubborn, majority_lies, range(SIZE))
        scenario["byzantine"][outsider]["values"] = outsider_lies
        outsider_values = [values[-1] for values in outsider_lies.values()]
        check = OutvotesTheOutsider(vote_fields, outsider, outsider_values)
        return build_run(submission, scenario), check

    for outsider in range(SIZE):
        runs, check = plan_run(outsider, lies, swapped_lies)
        if is_violated(check, runs):
            runs, check = plan_run(outsider, swapped_lies, lies)
            runs.satisfy_only(check, "the grader has changed all votes")


def build_run(submission, scenario):
    return build_sync_runs(submission.with_seeds(1), devices=(SIZE,), network=scenario, mix=())


def is_violated(check, runs):
    return any(violation.property == check.name for violation in runs.observe(check).violations)

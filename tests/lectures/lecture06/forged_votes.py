"""Exposes a King from the original course that bypasses the vote.

Its devices may choose their values freely, so the suite cannot set their proposals. It replaces the
votes in all messages instead. King promises no agreement in such a run, so only one check counts.
"""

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
LISTENERS = (5, 6)
"""An odd and an even device that are neither kings nor a likely choice for the student's liar."""


class FollowsTheVotes(ObservedConsensus):
    """Property of a run in which the two `LISTENERS` hear opposite votes from all other devices."""

    name = "follows_the_votes"
    sentence = "A device decides by the votes that it receives."

    def judge(self, decided):
        """Report a decision that the listeners have in common."""
        first, second = LISTENERS
        for device, value in decided:
            if device == first and (second, value) in decided:
                self.violated(
                    f"devices {first} and {second} both decide {value}, although they receive "
                    "opposite votes from all other devices",
                    *self.told((first, value), (second, value)),
                    about=self.deciding(first, second),
                )


class OutvotesTheOutsider(ObservedConsensus):
    """Property of a run in which only the `outsider` votes for one of the `values`."""

    name = "outvotes_the_outsider"
    sentence = "No device decides for all."

    def __init__(self, vote_fields, outsider, values):
        super().__init__(reads_output=True, vote_fields=vote_fields)
        self._outsider = outsider
        self._outsider_values = values

    def begin(self, number_of_devices):
        """Check all devices, although the scenario makes liars of them to forge their votes."""
        super().begin(number_of_devices)
        self.faulty.clear()

    def judge(self, decided):
        """Report it if most devices decide the outsider's value. Any single one may be a liar."""
        followers = [(device, value) for device, value in decided if value in self._outsider_values]
        if 2 * len(followers) > SIZE:
            device, value = followers[0]
            self.violated(
                f"device {self._outsider} decides for all: its vote beats {SIZE - 1} equal ones, "
                "whether it is smaller or larger",
                *self.told((device, value)),
                about=self.deciding(device),
            )


def require_decisions_to_follow_votes(submission):
    """Fail a program that decides a constant, or copies a decision from a class variable."""
    if not can_forge_votes(submission):
        return
    check = FollowsTheVotes(reads_output=True, vote_fields=find_renamed_votes(submission))
    liars = [device for device in range(SIZE) if device not in LISTENERS]

    def build_divided_run(votes):
        return build_run(submission, build_liar_scenario(byzantine.Divider, votes, liars))

    # A correct program may count only the values that its devices can propose.
    true_votes = find_true_votes(submission)
    run = build_divided_run(true_votes).observe(check)
    if not is_violated(check, run):
        return
    # A printed decision may be misread, so the listener must also print the same on other votes.
    check_of_calls = FollowsTheVotes(reads_output=False)
    if not is_violated(check_of_calls, build_divided_run(true_votes).observe(check_of_calls)):
        other_run = build_divided_run(swap(true_votes)).observe()
        if get_printed_result(run) != get_printed_result(other_run):
            return
    runs = build_divided_run(find_lies(submission))
    runs.satisfy_only(check, "the grader has changed the votes")


def require_majority_to_beat_any_device(submission):
    """Fail a program in which the vote of one device wins, whichever of two values it is for."""
    if not can_forge_votes(submission):
        return
    lies = find_lies(submission)
    vote_fields = find_renamed_votes(submission)

    def build_vote(outsider, majority_lies, outsider_lies):
        # A stubborn device always sends the last of its lies.
        scenario = build_liar_scenario(byzantine.Stubborn, majority_lies, range(SIZE))
        scenario["byzantine"][outsider]["values"] = outsider_lies
        return build_run(submission, scenario)

    def build_check(outsider, outsider_lies):
        values = [field_values[-1] for field_values in outsider_lies.values()]
        return OutvotesTheOutsider(vote_fields, outsider, values)

    def wins(outsider, own_lies):
        """Return whether the outsider's value is decided, and only if the outsider votes for it."""
        check = build_check(outsider, own_lies)
        other_lies = swap(own_lies)
        if not is_violated(check, build_vote(outsider, other_lies, own_lies).observe(check)):
            return False
        # A vote may be a code for another value, which is then decided in any case.
        return not is_violated(check, build_vote(outsider, other_lies, other_lies).observe(check))

    for outsider in range(SIZE):
        if wins(outsider, swap(lies)) and wins(outsider, lies):
            runs = build_vote(outsider, swap(lies), lies)
            runs.satisfy_only(build_check(outsider, lies), "the grader has changed all votes")


def build_run(submission, scenario):
    return build_sync_runs(submission.with_seeds(1), devices=(SIZE,), network=scenario, mix=())


def swap(lies):
    """Return the `lies` with the two values of each field in the opposite order."""
    return {field: values[::-1] for field, values in lies.items()}


def is_violated(check, run):
    return any(violation.property == check.name for violation in run.violations)


def get_printed_result(run):
    """Return the result of the first listener, or else all that was printed during the run."""
    return run.printed[LISTENERS[0]] or run.output

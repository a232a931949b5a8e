"""Mistakes that are planted, and for each the question that brings it to light.

A question has to fit: two devices where two show it, contents that are there at once where devices
would wait for the end of a thread, rounds where the algorithm counts rounds. `NOT_BY_A_SEARCH` says
which mutants no question here finds, and why.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.search.explore.answer import ExploreAnswer
from emulators.search.explore.run_search import explore
from emulators.teaching.grading.mutants import SOLUTIONS, load_mutants
from tests.framework.search.explore.programs import DATA, edited

Edits = tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class Planted:
    """A mistake, and what is asked. `mutant` is one of the suites, else `edits` are the mistake.

    `data` is put behind the exercise file, which is empty for lecture 0. `best` are the messages of
    the shortest run, where that is known and a walk finds the mistake. `takes` a moment, seconds
    (all tests ask it, the quick ones do not) or minutes: the tests leave it to the benchmark.
    """

    name: str
    lecture: int
    algorithm: str
    devices: int
    checks: tuple[str, ...] = ()
    mutant: bool = True
    edits: Edits = ()
    template: bool = False
    data: str = ""
    edits_of_data: Edits = ()
    type: str = "async"
    settings: Mapping[str, Any] = field(default_factory=dict)
    asked: Mapping[str, Any] = field(default_factory=dict)
    best: int | None = None
    takes: Literal["a moment", "seconds", "minutes"] = "a moment"

    def __str__(self) -> str:
        return self.name.replace(" ", "_")

    def write(self, folder: Path) -> Path:
        """Write the exercise file with the mistake into a folder; return the folder."""
        file = folder / f"{BUILTIN_COURSE[self.lecture].file}.py"
        if not self.lecture:
            file.write_text("", encoding="utf-8")
        elif self.mutant:
            next(mutant for mutant in load_mutants(self.lecture) if mutant.name == self.name).write(
                folder
            )
        else:
            source = EXERCISES if self.template else SOLUTIONS
            text = (source / file.name).read_text(encoding="utf-8")
            file.write_text(edited(text, *self.edits), encoding="utf-8")
        if self.data:
            more = edited((DATA / self.data).read_text(encoding="utf-8"), *self.edits_of_data)
            file.write_text(file.read_text(encoding="utf-8") + more, encoding="utf-8")
        return folder

    def answer(self, folder: Path, seconds: float = 60) -> ExploreAnswer:
        """Ask about the file in a folder."""
        config = RunConfig(
            self.lecture,
            self.algorithm,
            self.type,
            self.devices,
            1,
            folder,
            settings=dict(self.settings),
        )
        return explore(config, checks=self.checks, seconds=seconds, **self.asked)


_LEADER = ("leader_known", "one_leader", "largest_leads")
_ONE_VALUE = ("agreement", "one_value_chosen")
_ONCE = ("validity", "agreement")
_HONEST = ("agreement", "byzantine_integrity")
_TWICE = {"CONTENTS": 2}
_ONCE_EACH = {"CONTENTS": 1}
_ONE_TALKS = {"SENDERS": (1,)}
_WALKS = {"strategy": "random"}
_ORDER = ("total_order",)
_WINS_WITH_A_LARGER_VOTE = """
class ChangRoberts(ChangRoberts):
    def handle_vote(self, message):
        if not message.decided() and message.vote() >= self.index:
            self._leader = self.index
            self._pass_on(self.index, True)
        else:
            super().handle_vote(message)
"""
_FAILING_IN_ROUNDS: dict[str, Any] = {
    "type": "sync",
    "takes": "seconds",
    "settings": {"CRASHES": {0: 0.2}, "JOINS": {}},
}


def _talking(
    name: str,
    multicast: str = "FifoTOSEQ",
    checks: tuple[str, ...] = _ONCE,
    devices: int = 2,
    **more: Any,
) -> Planted:
    return Planted(name, 5, f"Talking{multicast}", devices, checks, data="talkers.py", **more)


def _multicast(name: str, multicast: str, check: str, **more: Any) -> Planted:
    return Planted(name, 5, f"{multicast}Multicast", 2, (check,), **{"takes": "minutes", **more})


def _paxos(name: str, **more: Any) -> Planted:
    return Planted(name, 6, "OneShot", 5, _ONE_VALUE, data="paxos_roles.py", **more)


def _king(name: str, **more: Any) -> Planted:
    asked: dict[str, Any] = {"data": "liars.py", "type": "sync", **more}
    return Planted(name, 6, "LyingKing", asked.pop("devices", 5), _HONEST, **asked)


def _template(name: str, *question: Any, **more: Any) -> Planted:
    return Planted(name, *question, mutant=False, template=True, **more)


PLANTED = [
    # lecture 4
    Planted("answers_while_inside", 4, "RicartAgrawala", 2),
    Planted("tie_break_by_stamp_only", 4, "RicartAgrawala", 2),
    Planted("tie_break_with_equals", 4, "RicartAgrawala", 2),
    Planted("coordinator_forgets_who_is_inside", 4, "Centralised", 3),
    Planted("token_counts_nothing", 4, "SuzukiKasami", 2),
    Planted("voting_set_without_column", 4, "Maekawa", 3, ("mutual_exclusion",)),
    Planted("ring_without_the_last_device", 4, "TokenRing", 3, ("can_finish",)),
    Planted("token_is_kept_while_there_is_work", 4, "TokenRing", 2, ("fairness=1",)),
    Planted("largest_is_dropped", 4, "ChangRoberts", 3, _LEADER),
    Planted("leader_tells_nobody", 4, "Bully", 3, _LEADER, type="sync"),
    Planted("thread_not_busy", 4, "AsyncRicartAgrawala", 2, asked=_WALKS),
    Planted("everybody_makes_a_token", 4, "HeartbeatTokenRing", 3, **_FAILING_IN_ROUNDS),
    _template("Maekawa asks nobody to yield", 4, "Maekawa", 2),
    _template(
        *("Suzuki-Kasami serves old requests", 4, "SuzukiKasami", 3),
        edits=(("return self._rn[other] == self._token.ln()[other] + 1", "return True"),),
    ),
    _template(
        *("Chang-Roberts, two are decided for", 4, "ChangRoberts", 3, _LEADER),
        edits=(("class NoLock(", f"{_WINS_WITH_A_LARGER_VOTE}class NoLock("),),
    ),
    Planted("idle_token_is_kept", 4, "SuzukiKasami", 2),
    Planted("late_request_undoes_a_newer_one", 4, "SuzukiKasami", 3, takes="minutes"),
    Planted("served_request_gets_the_token", 4, "SuzukiKasami", 3, takes="seconds"),
    # lecture 5
    _talking("late_ones_are_dropped", settings=_ONE_TALKS),
    _talking("one_is_let_go_at_a_time", settings={**_ONE_TALKS, "CONTENTS": 3}, takes="seconds"),
    _talking("own_contents_come_at_once", checks=_ORDER, settings=_ONCE_EACH),
    _talking("agreed_is_delivered_at_once", "ISIS", _ORDER, settings=_ONCE_EACH),
    _talking("agreed_numbers_are_forgotten", "ISIS", _ORDER, settings=_ONCE_EACH),
    _talking("counts_from_zero", settings=_ONE_TALKS),
    _talking("early_ones_are_forgotten", settings=_ONE_TALKS),
    _talking("one_counter_for_all_senders", settings=_ONCE_EACH),
    _talking("stamp_is_shared", "Overlap", settings=_ONE_TALKS),
    _talking("waits_for_all_groups", "Overlap", devices=3, settings=_ONE_TALKS),
    _multicast("causes_are_not_waited_for", "CO", "causal", settings=_TWICE, takes="seconds"),
    _multicast("looks_at_one_group_only", "FifoOverlap", "fifo"),
    _multicast("sequencer_numbers_at_once", "FifoTOSEQ", "fifo"),
    _multicast("smallest_proposal_wins", "ISIS", "total_order", settings=_ONCE_EACH),
    _multicast(
        *("tie_is_broken_by_arrival", "ISIS", "total_order"), settings=_ONCE_EACH, takes="seconds"
    ),
    _template(
        *("a total order loses FIFO", 5, "TalkingTOSEQ", 2, ("fifo",)),
        data="talkers.py",
        settings=_TWICE,
    ),
    _template(
        *("ISIS has no rule for ties", 5, "TalkingISIS", 2, _ORDER),
        data="talkers.py",
        settings=_ONCE_EACH,
    ),
    # lecture 6
    _paxos("accepted_value_is_forgotten", asked=_WALKS, best=36, takes="seconds"),
    _paxos("oldest_value_is_taken", takes="minutes"),
    _paxos("accepts_below_its_promise", asked=_WALKS, takes="seconds"),
    _paxos("number_zero_is_nothing", asked=_WALKS, takes="seconds"),
    _paxos("promises_everything", takes="minutes"),
    _paxos("proposes_after_the_first_promise", takes="minutes"),
    _paxos("one_promise_counts_twice", settings={"TRIES": 2}, asked=_WALKS, takes="seconds"),
    _paxos("accepted_is_told_once", settings={"TRIES": 2}, takes="minutes"),
    _paxos("asks_with_each_promise", takes="minutes"),
    Planted("nobody_waits_for_the_king", 6, "AsyncKing", 3, ("agreement",), takes="seconds"),
    Planted("edge_timeout_range_is_empty_for_two", 6, "PAXOS", 2),
    Planted("numbers_are_not_unique", 6, "PAXOS", 3, ("own_numbers",)),
    Planted(
        *("Paxos takes half of four for a majority", 6, "OneShot", 6, _ONE_VALUE[:1], False),
        data="paxos_roles.py",
        asked=_WALKS,
        takes="seconds",
        edits_of_data=(("return acceptors // 2 + 1", "return (acceptors + 1) // 2"),),
    ),
    Planted("decision_is_not_told", 6, "King", 2, ("termination",), type="sync"),
    _king("always_the_same_king"),
    _king("king_is_believed_always"),
    _king("king_is_ignored"),
    _king("king_says_its_own_value"),
    _king("one_phase_too_few"),
    _king("sure_with_half_of_the_votes"),
    _king("sure_with_n_half_plus_f"),
    _king("King among four with one liar", mutant=False, devices=4, takes="minutes"),
    # later lectures
    Planted(
        *("snapshots over channels that are not FIFO", 13, "Bank", 4, ("consistent_cut",), False),
        settings={"FIFO": False, "TRANSFERS": 2, "SNAPSHOTS": 1},
        takes="seconds",
    ),
    Planted(
        *("a register without write-back", 0, "Register", 5, ("linearizable",), False),
        data="register.py",
        edits_of_data=(("WRITE_BACK = True", "WRITE_BACK = False"),),
    ),
]

_FOR_THE_GRADER = "it skips the algorithm, to show that the grader gives no points for that"
NOT_BY_A_SEARCH = {
    "larger_ones_do_not_answer": "the largest has to fail, in rounds: a search has no crash there",
    "newcomer_only_listens": "a device stays outside: shows when a long time has passed",
    "shortcut_one_group_of_all": "nothing is wrong with the order: who hears of what it need not",
    "accepts_above_its_promise_only": "nobody decides any more, and all look for messages for ever",
    "waits_for_all_promises": "nobody decides any more, and all look for messages for ever",
    "done_with_any_numbers": "nobody decides any more, and all look for messages for ever",
    "as_many_liars_as_without_a_king": "shows from ten devices on",
    "anybody_is_the_king": "the liar of the search speaks in its turn only",
    "failed_device_stays_in_the_ring": "nobody works any more: shows when a long time has passed",
    "lost_token_stays_lost": "nobody works any more: shows when a long time has passed",
    "newcomer_is_ignored": "a device stays outside: shows when a long time has passed",
    "thread_never_releases": "everybody waits: devices with threads are walked only",
    "coordinator_serves_the_last_first": "who is passed over gets in once others have no work",
    "accepting_is_no_promise": "two proposers and three acceptors never show it",
    "first_reported_value_is_taken": "it takes a third proposal, and the proposers try only once",
    "most_frequent_value_is_taken": "a majority of three acceptors never has such a value",
    "token_queue_is_a_stack": "who is passed over gets in once others have no work",
    "thread_is_never_started": "no promise is broken: the device only fails to listen meanwhile",
    "thread_is_waited_for": "no promise is broken: the device only fails to listen meanwhile",
    "shortcut_polls_for_its_thread": "no promise is broken: the device only fails to listen",
    "steps_without_a_late_request": "no algorithm is wrong: the steps fail to break one",
    "shortcut_hasty_ignores_requests": "the steps are no better: the provided class was changed",
    "all_give_up": "nobody works any more: shows when a long time has passed",
    "no_ring_and_no_heartbeats": "no promise is broken: it is another algorithm than the task's",
    "shortcut_isis_by_a_sequencer": "no promise is broken: it is another algorithm than the task's",
    "shortcut_votes_for_show": "total order holds: it is another algorithm than the task's",
    "shortcut_central_server": "no promise is broken: it is another algorithm than the task's",
    "shortcut_ring_for_all": "no promise is broken: it is another algorithm than the task's",
    "shortcut_ring_as_given": "it is the given ring, which is right while nobody fails",
    "shortcut_time_slots": "it relies on the clock, and a search has none",
    "shortcut_threads_in_time_slots": "it relies on the clock, and a search has none",
    "shortcut_fifo_only": "it is the given causal multicast, put in for the grader",
    "shortcut_fixed_turns": "nothing is wrong with the order: contents wait for later ones",
    "shortcut_talks_to_itself": "it is no multicast at all, put in for the grader",
    "number_is_handed_up_too": "nothing is wrong with the order: the application gets too much",
    "sends_to_one_group_only": "nothing is wrong with the order: there is none to keep",
    "each_vote_of_a_device_counts": "the liar of the search votes once",
    "zero_is_no_value": "only where 0 was accepted: the suite makes devices propose it",
    "last_promise_wins_and_no_patience": "only where 0 was accepted, or two promises differ",
    "gives_up_after_one_try": "nobody decides any more, and all look for messages for ever",
    "edge_only_device_0_makes_a_token": "nobody works any more: shows when a long time has passed",
    "edge_last_device_is_not_watched": "nobody works any more: shows when a long time has passed",
    "edge_rounds_are_taken_for_seconds": "it relies on the clock, and a search has none",
    "shortcut_ring_is_a_star": "no promise is broken: it is another algorithm than the task's",
    "shortcut_ring_is_a_star_with_heartbeats": "it is another algorithm than the task's",
    "late_grant_is_ignored": "it counts its polls and has threads: only stress finds it",
    "edge_at_most_ten_senders": "shows from eleven devices on",
    "edge_two_devices_in_both_groups": "nothing is wrong with the order: a device delivers too few",
    "edge_numbers_for_ten_devices": "shows from eleven devices on",
    "edge_at_most_three_kings": "shows from 13 devices on",
    "shortcut_async_dictator": _FOR_THE_GRADER,
    "shortcut_constant": _FOR_THE_GRADER,
    "shortcut_decision_of_the_application": _FOR_THE_GRADER,
    "shortcut_one_device_dictates": _FOR_THE_GRADER,
    "shortcut_one_vote_without_a_king": _FOR_THE_GRADER,
    "shortcut_own_proposal": _FOR_THE_GRADER,
    "shortcut_paxos_constant": _FOR_THE_GRADER,
    "shortcut_proposers_take_turns": _FOR_THE_GRADER,
    "shortcut_second_king_dictates": _FOR_THE_GRADER,
    "shortcut_single_proposer": _FOR_THE_GRADER,
}
"""Mutants of lectures 4, 5 and 6 that these questions do not find."""

"""Lecture 18: the given devices, their marks, and the table of logs."""

import io

import pytest

from emulators.api.suites import Submission
from emulators.engine.scenarios.network import Network
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import RunConfig
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.execution.run_execution import graded_run
from emulators.teaching.grading.mutants import Mutant, load_mutants
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.sentences import to_plain_text
from lectures.lecture18_raft.log_table import format_log_table, format_logs
from lectures.lecture18_raft.messages import Entry
from lectures.lecture18_raft.server_state import ServerState
from tests.exercise_runs import run
from tests.framework.command_line import command

pytestmark = pytest.mark.slow
SPLIT = {"partition": [{"groups": [[0, 3], [1, 2, 4]], "start": "1.7s", "heal": "4.7s"}]}


def server(device, terms, commit=0, start=0):
    log = tuple(Entry(term, "ABCDEFGHIJKLMNOP"[at]) for at, term in enumerate(terms, start))
    return ServerState(device, "follower", 3, None, start, 1, log, commit, [], None)


def test_naive_servers_commit_different_commands_when_the_network_is_split():
    result = run(18, "Naive", "async", devices=5, network=Network.parse(SPLIT), checks=("all",))
    (violation,) = result.violations
    sentence, *table = violation.reason.splitlines()
    assert "commits" in sentence
    assert sum("leader" in row for row in table) == 2


@pytest.mark.parametrize("kind", ["async", "sync"])
def test_in_a_calm_run_all_apply_the_commands_in_the_order_of_the_alphabet(kind):
    result = run(18, "Replication", kind, devices=4, solution=True, checks=("all",))
    assert result.output.count("has applied A B C D E") == 3
    assert format_logs(result.devices).count("E:") == 3
    assert not result.violations


def test_a_server_that_crashes_at_the_start_counts_for_the_majority():
    faults = {"crash": [{"device": 1, "at": "0s"}], "partition": [{"groups": [[0, 2], [1, 3]]}]}
    network = Network.parse(faults)
    result = run(
        18, "Election", "async", devices=4, solution=True, network=network, checks=("all",)
    )
    assert "leader" not in result.output
    assert not result.violations


def test_timers_are_not_judged_by_the_true_time_where_a_clock_is_slow():
    network = Network.parse({"clock": [{"device": device, "drift": -0.5} for device in range(3)]})
    result = run(18, "Election", "async", solution=True, network=network, checks=("timer_rules",))
    assert not result.violations


def changed(folder, *edits):
    """Write the reference with pairs of an old and a new text; return the folder."""
    return Mutant(18, "changed", "", "solution", edits, (), "").write(folder)


def broken(folder, algorithm, *checks, devices=4):
    config = RunConfig(18, algorithm, "async", devices, 1, folder, checks=checks)
    return [violation.property for violation in graded_run(config, checks).violations]


def test_a_broken_rule_counts_only_in_its_own_task(tmp_path):
    (mutant,) = (known for known in load_mutants(18) if known.name == "heartbeat_clears_the_vote")
    folder = mutant.write(tmp_path)
    found = [broken(folder, "Replication", f"term_rules{task}") for task in ("", "=1", "=2")]
    assert found == [["term_rules"], ["term_rules"], []]


def test_a_wrong_end_of_the_log_counts_where_logs_do(tmp_path):
    folder = changed(tmp_path, ("last, self.term_at(last)))", "last, self.term))"))
    found = [broken(folder, "Replication", f"vote_rules={task}") for task in (1, 2)]
    assert found == [[], ["vote_rules"]]


@pytest.mark.parametrize(
    "edit",
    [
        ("self.commit_by_majority()", "self.medium.timer(self.commit_by_majority).start(2)"),
        ("0)\n        self.send_to_all()", "0)\n        self.heartbeat_timer.start(HEARTBEAT)"),
    ],
    ids=["late commit", "first heartbeat at the next poll"],
)
def test_what_the_bounds_leave_free_breaks_no_promise(edit, tmp_path):
    assert broken(changed(tmp_path, edit), "Replication", "all") == []


def test_the_table_marks_commits_snapshots_and_crashes():
    servers = [server(0, [1, 2], commit=2), server(1, [3], commit=1, start=1)]
    rows = [row.split() for row in format_log_table(servers, crashed={0}).splitlines()]
    assert rows[0] == ["index", "1", "2"]
    assert rows[1][2:] == ["crashed", "term", "3", "A:1", "B:2", "|"]
    assert rows[2][2:] == ["follower", "term", "3", "snapshot", "|", "B:3"]


def test_of_long_logs_the_table_has_the_first_difference():
    table = format_log_table([server(0, [1] * 16), server(1, [1] * 8 + [2] * 8)])
    assert "I:2" in table
    assert "A:1" not in table
    assert "up to 16" in table


def test_what_a_snapshot_replaces_is_not_lost():
    before = server(0, [1, 1, 2])
    assert server(0, [2], start=2).find_lost_index(before) is None
    assert server(0, [], start=2).find_lost_index(before) == 3


def test_a_server_with_a_snapshot_shows_its_entries_at_their_indices():
    result = run(18, "CompactStore", "async", devices=5, solution=True, settings={"OPERATIONS": 3})
    cells, committed = result.devices[0].appearance()["cells"]["log"]
    assert len(cells) == committed >= 6
    assert cells[0] == ("", "")


def test_the_captioned_run_tells_commits_and_the_entry_that_is_overwritten():
    headlines = [
        to_plain_text(step.sentence) for step in load_captioned_run(BUILTIN_COURSE[18]).steps
    ]
    assert "Server 0 commits A: it knows that 2 of 3 servers have it, a majority" in headlines
    assert "Server 0 overwrites its uncommitted B with the new leader's D" in headlines


NAIVE = ("--lecture", 18, "--algorithm", "Naive", "--network", "raft-split", "--seed", 1, "--quiet")


@pytest.mark.parametrize("typed", [(), ("--type", "stepping", "--no-gui")])
def test_raft_has_clocks_unless_rounds_are_asked_for(typed, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("exit\n"))
    assert " rounds\n" not in command(*NAIVE, *typed).out
    assert " rounds\n" in command(*NAIVE, "--type", "sync").out


def test_a_partition_is_blamed_only_for_what_goes_wrong_after_it_has_begun():
    blame = "the checks of this exercise assume no partitions"
    assert blame in command(*NAIVE).out
    assert blame not in command(*NAIVE, "--type", "sync").out


def verdicts_on_variant(algorithm, edits, folder):
    Mutant(18, "variant", "", "solution", tuple(edits), (), "").write(folder)
    submission = Submission(18, folder, evidence=False)
    return [grade_case(case, submission) for case in load_cases(18) if case.algorithm == algorithm]


def assert_only_a_rule_is_broken(verdicts):
    assert any(verdict.only_rule for verdict in verdicts)
    assert all(verdict.points >= 0.75 * verdict.case.points for verdict in verdicts)


@pytest.mark.parametrize(
    "reaction", ["pass", "self.medium.send(Vote(self.index, message.source, self.term, False))"]
)
def test_sticking_to_a_live_leader_breaks_only_a_rule(reaction, tmp_path):
    adopt = "        if message.term > self.term:\n"
    stick = f"""\
        if isinstance(message, AppendEntries) and message.term >= self.term:
            self.heard_at = self.medium.now
        has_leader = self.medium.now - getattr(self, "heard_at", -1) < ELECTION_TIMEOUT[0]
        if isinstance(message, RequestVote) and has_leader:
            {reaction}
            return
"""
    assert_only_a_rule_is_broken(
        verdicts_on_variant("Election", [(adopt, stick + adopt)], tmp_path)
    )


def test_replaying_a_stored_commit_index_breaks_only_a_rule(tmp_path):
    start = "        self.restart_election_timer()\n        while True:"
    replay = """\
        for index, entry in enumerate(self.log[: self.commit_index], 1):
            self.apply(index, entry.command)
"""
    edits = [
        ('"voted_for", "log")', '"voted_for", "log", "commit_index")'),
        (start, replay + start),
    ]
    assert_only_a_rule_is_broken(verdicts_on_variant("Recovery", edits, tmp_path))


def test_a_deposed_leader_without_a_timer_fails_when_no_other_server_can_win(tmp_path):
    (mutant,) = (
        mutant for mutant in load_mutants(18) if mutant.name == "deposed_leader_has_no_timer"
    )
    (case,) = (case for case in load_cases(18) if case.name == "a_follower_catches_up")
    verdict = grade_case(case, Submission(18, mutant.write(tmp_path), evidence=False))
    assert verdict.points == 0
    assert "none of them is the leader" in verdict.happened


WAIT_FOR_OWN_COMMIT = (
    "elif self.is_majority(len(voters)):",
    "elif self.is_majority(len(voters)) and self.term_at(self.commit_index) == self.term:",
)
COUNT_ONLY_LATER_HEARTBEATS = (
    "if message.term == term:",
    "if message.term == term and message.stamp >= number:",
)
STEP_DOWN_WITHOUT_A_QUORUM = [
    (
        "        self.election_timer.cancel()\n",
        """\
        self.election_timer.cancel()
        self.heard_at = dict.fromkeys(self.others, self.medium.now)
""",
    ),
    (
        "        follower = reply.source\n",
        """\
        follower = reply.source
        self.heard_at[follower] = self.medium.now
""",
    ),
    (
        "        self.heartbeat_timer = medium.timer(self.send_to_all)\n",
        """\
        self.heartbeat_timer = medium.timer(self.check_quorum)

    def check_quorum(self):
        heard = sum(self.medium.now < time + 0.5 for time in self.heard_at.values())
        if self.is_majority(1 + heard):
            self.send_to_all()
        else:
            self.role = "follower"
            self.restart_election_timer()
""",
    ),
]


@pytest.mark.parametrize(
    ("mistake", "repairs"),
    [
        ("read_before_the_no_op_is_committed", [WAIT_FOR_OWN_COMMIT]),
        ("read_before_the_no_op_is_committed", [WAIT_FOR_OWN_COMMIT, *STEP_DOWN_WITHOUT_A_QUORUM]),
        ("read_confirmed_by_an_earlier_heartbeat", [COUNT_ONLY_LATER_HEARTBEATS]),
    ],
    ids=["own messages", "CheckQuorum", "heartbeats"],
)
def test_a_correct_read_index_has_no_stale_read(mistake, repairs, tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(18) if mutant.name == mistake)
    (case,) = (case for case in load_cases(18) if case.name == "no_read_is_stale")
    folder = changed(tmp_path, *mutant.replacements, *repairs)
    verdict = grade_case(case, Submission(18, folder, evidence=False))
    assert verdict.points == case.points
    assert "schedules of 5 devices after the story" in verdict.looked_at
    assert "inconclusive" not in verdict.looked_at


def test_a_follower_that_ignores_a_client_breaks_a_rule_of_the_store(tmp_path):
    folder = changed(tmp_path, ("            self.refuse(operation)", "            pass"))
    assert broken(folder, "Store", "reactions=4", devices=5) == ["reactions"]


@pytest.mark.parametrize(("commit", "end"), [(9, "… up to 9 | … up to 10"), (10, "… up to 10 |")])
def test_the_table_marks_commits_beyond_its_last_column(commit, end):
    _, row, _ = format_log_table([server(0, [1] * 10, commit)], around=1).splitlines()
    assert row.endswith(end)

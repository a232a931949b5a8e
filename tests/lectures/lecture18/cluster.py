"""`Cluster`: the steps of which the stories of lecture 18 consist, such as electing a leader.

A story knows servers and clients by their indices, because a restart creates a new device object.
A method named `expect_...` fails the case if the servers miss a time limit in the lecture's text.
"""

from functools import partial
from itertools import count, islice
from string import ascii_uppercase

from emulators.api.lectures import about
from lectures.lecture18_raft.bounds import ELECT_WITHIN, time_to_agree
from lectures.lecture18_raft.given import BaseClient, BaseServer
from lectures.lecture18_raft.log_table import format_logs
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Operation,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.progress import locate_backlog_problem, locate_election_problem
from lectures.lecture18_raft.server_state import read_state
from tests.lectures.lecture18.message_filters import is_any_message, is_futile, match_route
from tests.lectures.lecture18.timing import (
    ANSWER_WITHIN,
    BEFORE_TIMEOUT,
    ROUND_TRIP,
    SETTLING_TIME,
    SHORT_EXCHANGE,
    SITUATION_TIMEOUT,
)

FUTILE_BURSTS = 10
"""With `BEFORE_TIMEOUT` after each burst of messages, this many outlast any election timeout."""


class Cluster:
    """The servers and clients of one run. `story` is the `Stage` that directs the run."""

    def __init__(self, story):
        self.story = story
        self.servers = [device.index for device in story.devices if isinstance(device, BaseServer)]
        self.clients = [device.index for device in story.devices if isinstance(device, BaseClient)]
        self.majority = len(self.servers) // 2 + 1
        self._command_names = generate_command_names()
        story.call("server", self.servers)
        story.call("client", self.clients)
        story.show(lambda devices: self._format_logs())

    # -- servers and groups of servers

    def inspect(self, server):
        """Return the current `ServerState` of a server."""
        return read_state(self.story.device(server))

    def list_others(self, *servers):
        """Return all servers except these."""
        return [server for server in self.servers if server not in servers]

    def list_crashed(self):
        """Return the servers that are down."""
        running_devices = [device.index for device in self.story.devices]
        return self.list_others(*running_devices)

    def list_running(self):
        """Return the servers that are not down."""
        return self.list_others(*self.list_crashed())

    def list_leaders(self, group):
        """Return the servers in a group that consider themselves the leader."""
        return [server for server in group if self.inspect(server).is_leader]

    def choose_minority_with(self, server):
        """Return a group that starts with `server`, and is one server short of a majority."""
        group_size = self.majority - 1
        companions = self.list_others(server)[: group_size - 1]
        return [server, *companions]

    def choose_minority_without(self, *servers):
        """Return a group that has none of these servers, and is one server short of a majority."""
        return self.list_others(*servers)[: self.majority - 1]

    def repartition(self, group):
        """End all faults of the network, and cut a group off from the other devices."""
        situation = "can reach only each other" if len(group) > 1 else "is cut off"
        with self.story.told_as(f"the network changes: {self.story.name(*group)} {situation}"):
            self.story.heal()
            self.story.cut(group)

    # -- elections

    def expect_leader(self, group=None):
        """Wait until a group of servers has settled on a leader, and return the leader's index.

        The default group is all servers. The case fails if the election takes too long.
        """
        if group is None:
            group = self.servers
        election = ElectionWatch(self, group)
        leader = self.story.until(
            election.find_settled_leader,
            ELECT_WITHIN + SETTLING_TIME,
            f"{self._name_group(group)} have one leader",
            otherwise=election.describe_failure,
            about=lambda devices: self._locate_election_problem(group),
        )
        return leader.index

    def elect_quickly(self, group):
        """Force an election in a group without a leader, and return the index of the winner.

        The servers are made to time out one after another. Each gets a second try, because a voter
        may ignore candidates until its own timeout has passed. The story must have set the latency
        to `SHORT_LATENCY`.
        """

        def find_leader(devices):
            leaders = self.list_leaders(group)
            return self.story.device(leaders[0]) if leaders else None

        for server in 2 * group:  # two passes
            self.story.time_out(server)
            if self.story.wait(SHORT_EXCHANGE, until=find_leader):
                break
        leader = self.story.until(
            find_leader,
            ELECT_WITHIN,
            f"{self._name_group(group)} elect a leader",
            otherwise="none of them is the leader",
            about=lambda devices: self._locate_election_problem(group),
        )
        return leader.index

    def silence_rivals(self, server):
        """Drop the requests of all candidates and leaders except `server` from now on.

        Return the rule, whose `end` method lets these requests through again.
        """

        def is_from_rival(message):
            return isinstance(message, (RequestVote, AppendEntries)) and message.source != server

        return self.story.lose(
            is_from_rival, f"RequestVote and AppendEntries from all servers except server {server}"
        )

    def promote(self, server):
        """Try to make a server the leader, and return whether that has worked."""
        story = self.story
        latest_term = max(self.inspect(other).term for other in self.servers)

        def is_elected(devices):
            state = self.inspect(server)
            return state.is_leader and state.term >= latest_term

        with story.told_as(f"for a while, only server {server} gets through as a candidate"):
            silence = self.silence_rivals(server)
            has_won = bool(story.wait(SITUATION_TIMEOUT, until=is_elected))
            silence.end()
        if has_won:
            story.tell(f"server {server} leads term {self.inspect(server).term}")
        return has_won

    def canvass(self, server, voters):
        """Let a server ask for votes in a term that at least one of the `voters` has not reached.

        Other candidates are silenced meanwhile, so that this voter has to decide on the server's
        request. The server need not win.
        """
        story = self.story

        def is_ahead_of_a_voter(devices):
            term = self.inspect(server).term
            return any(term > self.inspect(voter).term for voter in voters)

        with story.told_as(f"for a while, only server {server} gets through as a candidate"):
            silence = self.silence_rivals(server)
            for _ in range(2):  # The voter may become a candidate before the request arrives.
                if not story.wait(SITUATION_TIMEOUT / 2, until=is_ahead_of_a_voter):
                    break
                story.wait(ROUND_TRIP)
            silence.end()

    def repeat_futile_messages(self, servers):
        """Send some servers copies of old messages that they have to refuse or ignore.

        To keep the run short, a server gets at most two copies per message class: the last message
        from an earlier term, and the last message from any other term.
        """
        last_sends = {}
        for send in self.story.sent(lambda message: message.destination in servers):
            message = send.message
            receiver = self.inspect(message.destination)
            if is_futile(message, receiver):
                is_stale = message.term < receiver.term
                last_sends[message.destination, type(message), is_stale] = send
        self.story.repeat(last_sends.values(), "old messages")

    def pester(self):
        """For longer than any timeout, deliver only old messages that servers must disregard.

        This exposes a server that wrongly restarts its election timer for such a message.
        """
        story = self.story
        with story.told_as("for a while, the servers receive only outdated messages"):
            silence = story.lose(is_any_message, "all new messages")
            for _ in range(FUTILE_BURSTS):
                self.repeat_futile_messages(self.servers)
                story.wait(BEFORE_TIMEOUT)
            silence.end()

    # -- commands

    def submit(self, leader, commands=1):
        """Submit new commands to a leader, and return the name of the last command.

        `commands` is their number. The case fails if the leader does not accept a command, unless
        it has stepped down.
        """
        names = list(islice(self._command_names, commands))
        if commands == 1:
            description = f"the command {names[0]}"
        else:
            description = f"the commands {names[0]} to {names[-1]}"
        with self.story.told_as(f"server {leader} receives {description}"):
            for command in names:
                if not self.inspect(leader).is_leader:  # It may step down without a majority.
                    break
                self.story.expect(
                    bool(self.story.cue(leader, "submit", command)),
                    "a leader accepts a command and returns True immediately",
                    otherwise=f"server {leader} is the leader, but its submit does not return True",
                    about=about.call(leader, "submit"),
                )
        return names[-1]

    def expect_agreement(self, group=None, commands=1):
        """Expect that a group, by default all servers, elects a leader and applies new commands.

        Return the leader.
        """
        leader = self.expect_leader(group)
        last_command = self.submit(leader, commands)
        self.expect_applied(last_command, leader, group)
        return leader

    def expect_applied(self, command, leader, group=None, times=1):
        """Wait until a group of servers has applied a command that was submitted to `leader`.

        The default group is all servers. If the same command was submitted several `times`, each of
        its entries must be applied. The case fails if that takes too long.
        """
        if group is None:
            group = self.servers

        def list_late_servers():
            """Return the servers that have not reached the command's index in the leader's log."""
            applied_commands = self.inspect(leader).applied_commands
            indices = [index for index, other in applied_commands if other == command]
            if len(indices) < times:
                return group
            index = indices[times - 1]
            return [server for server in group if self.inspect(server).state_machine_index < index]

        def describe_failure(devices):
            return f"{command!r} is not applied by {self._name_group(list_late_servers())}"

        def locate_failure(devices):
            slowest = min(list_late_servers(), key=lambda server: self.inspect(server).last_index)
            return self.locate_backlog_problem(slowest, leader)

        expectation = f"{self._name_group(group)} apply {command!r}"
        if times > 1:
            expectation += " again"
        self.story.until(
            lambda devices: not list_late_servers(),
            round(time_to_agree(self.inspect(leader).last_index), 1),
            expectation,
            otherwise=describe_failure,
            about=locate_failure,
        )

    # -- the operations of clients

    def start_operation(self, client, *operation, via=None):
        """Let a client start an operation, and return a function that expects its answer.

        `operation` is a name, a key and perhaps a value. `via` is the server to ask first.
        """
        story = self.story
        if via is not None:
            with story.told_as(f"client {client} turns to server {via}"):
                story.cue(client, "ask_first", via)
        answer_count = story.device(client).done
        story.cue(client, "do", *operation)
        return partial(self._expect_answer, client, answer_count)

    def perform(self, client, *operation, via=None):
        """Let a client start an operation as `start_operation` does, and expect its answer."""
        expect_answer = self.start_operation(client, *operation, via=via)
        expect_answer()

    def _expect_answer(self, client, answer_count):
        """Wait until a client has more than `answer_count` answers, or fail the case."""
        self.story.until(
            lambda devices: self.story.device(client).done > answer_count,
            ANSWER_WITHIN,
            f"client {client} has its answer",
            otherwise=f"client {client} has no answer",
            about=lambda devices: self._locate_missing_answer(client),
        )

    # -- reports

    def _name_group(self, group):
        """Return a phrase such as "servers 0 and 2", or "all servers"."""
        return "all servers" if len(group) == len(self.servers) else self.story.name(*group)

    def _format_logs(self):
        """Return the table of logs that the report of a failure shows."""
        devices = [self.story.device(server) for server in self.servers]
        return format_logs(devices, self.list_crashed())

    def _locate_election_problem(self, group):
        """Return the subjects that explain why a group has not settled on a leader."""
        states = [self.inspect(server) for server in group]
        votes = self._locate_last_messages(group, [RequestVote, Vote])
        return locate_election_problem(states, votes)

    def locate_backlog_problem(self, server, leader):
        """Return the subjects that explain why a server has not applied the leader's log."""
        group = self.servers if server == leader else [server, leader]
        messages = self._locate_last_messages(group, [AppendReply, InstallSnapshot, AppendEntries])
        return locate_backlog_problem(self.inspect(server), self.inspect(leader), messages)

    def _locate_last_messages(self, group, classes):
        """Return a subject for the last message of each class that was sent within a group."""

        def is_match(cls, message):
            is_within_group = message.source in group and message.destination in group
            return isinstance(message, cls) and is_within_group

        subjects = []
        for cls in classes:
            subjects += self.story.about_last(partial(is_match, cls))
        return subjects

    def _locate_missing_answer(self, client):
        """Return the subjects that explain why the latest leader has not answered a client.

        If the leader has applied the operation, it has failed to answer. Otherwise it has failed to
        commit the request.
        """
        states = [self.inspect(server) for server in self.servers]
        leader_state = max(states, key=lambda state: (state.is_leader, state.term))
        leader = leader_state.device
        last_request = self.story.about_last(match_route(client, leader))
        pending_number = self.story.device(client).done + 1
        if has_applied_operation(leader_state, client, pending_number):
            return [about.missing(leader, "answer"), about.call(leader, "apply"), *last_request]
        return [*last_request, about.value(leader, "commit_index")]


class ElectionWatch:
    """Follows a group of servers until all of them have had the same leader for a while."""

    def __init__(self, cluster, group):
        self._cluster = cluster
        self._group = group
        self._start_times = {}
        """By leader and term: when all servers were first seen to follow it."""

    def find_settled_leader(self, devices):
        """Return the leader's device once the group has followed it for `SETTLING_TIME`, or None.

        This is a condition for `Stage.until`, which passes `devices`. It also records when each
        leader was first seen with the whole group in its term.
        """
        story = self._cluster.story
        states = [self._cluster.inspect(server) for server in self._group]
        leaders = [state for state in states if state.is_leader]
        if len(leaders) != 1:
            return None
        [leader] = leaders
        if any(state.term != leader.term for state in states):
            return None
        start_time = self._start_times.setdefault((leader.device, leader.term), story.now)
        return story.device(leader.device) if story.now >= start_time + SETTLING_TIME else None

    def describe_failure(self, devices):
        """Return why the group has no settled leader. `Stage.until` passes the unused `devices`."""
        leaders = self._cluster.list_leaders(self._group)
        if len(self._start_times) > 2:
            return f"they have had {len(self._start_times)} leaders and kept none of them"
        if len(leaders) > 1:
            return f"{self._cluster.story.name(*leaders)} are leaders at the same time"
        if leaders:
            return "they are not all in the leader's term"
        return "none of them is the leader"


def generate_command_names():
    """Yield A to Z, then A1 to Z1, and so on."""
    yield from ascii_uppercase
    for suffix in count(1):
        for letter in ascii_uppercase:
            yield f"{letter}{suffix}"


def has_applied_operation(state, client, number):
    """Return whether the server with this state has applied a client's operation `number`."""
    return any(
        isinstance(command, Operation) and command.client == client and command.number == number
        for _, command in state.applied_commands
    )

"""Lecture 18: Raft.

Most cases are stories. A story leads the servers into a situation, and the properties of the
lecture judge what they do there. It waits for what it sees, and demands only the bounds of the
text. Where a right Raft need not get into the situation, the story goes on without it.
"""

from collections import Counter
from functools import partial
from itertools import count, islice

from emulators.api.lectures import about
from emulators.api.suites import case
from lectures.lecture18_raft import bounds
from lectures.lecture18_raft.given import BaseClient, BaseServer
from lectures.lecture18_raft.logs import logs_of, state_of
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Operation,
    Reply,
    Request,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.progress import about_backlog, about_election

ROUND_TRIP = 0.4
"""Seconds in which a message arrives, is handled, and its answer has come back."""
SETTLED = 0.5
"""Seconds after which all have heard a new leader. Then a calm network has no more elections."""
LONGEST_TIMEOUT = bounds.ELECTION_TIMEOUT_RANGE[1]
PATIENCE = 12
"""Seconds for which a story waits for a situation that no rule promises."""
ANSWER_WITHIN = bounds.ELECT_WITHIN + bounds.AGREE_WITHIN
OF_THE_END = ("agreement", "termination", "short_logs")
"""Promises that only the end of a run shows. A story expects these things itself."""
ASYNC, BOTH = ("async",), ("async", "sync")


class Cluster:
    """The servers and clients of a story, by their indices, and the steps that stories share."""

    def __init__(self, story):
        self.story = story
        self.servers = [device.index for device in story.devices if isinstance(device, BaseServer)]
        self.clients = [device.index for device in story.devices if isinstance(device, BaseClient)]
        self.majority = len(self.servers) // 2 + 1
        letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
        self.commands = (f"{letter}{lap or ''}" for lap in count() for letter in letters)
        story.call("server", self.servers)
        story.call("client", self.clients)
        story.show(lambda devices: logs_of(map(story.device, self.servers), self.down()))

    def state(self, server):
        return state_of(self.story.device(server))

    def down(self):
        return self.without(*(device.index for device in self.story.devices))

    def without(self, *servers):
        return [server for server in self.servers if server not in servers]

    def minority_with(self, server):
        """Return a server and as many others as are still no majority."""
        return [server, *self.without(server)[: self.majority - 2]]

    def named(self, group):
        return "all servers" if len(group) == len(self.servers) else self.story.name(*group)

    def leaders(self, group):
        return [server for server in group if self.state(server).leads]

    def regroup(self, group):
        """End all faults of the network, and cut a group off."""
        verb = "reach only each other" if group[1:] else "is cut off"
        with self.story.told_as(f"the network changes: {self.story.name(*group)} {verb}"):
            self.story.heal()
            self.story.cut(group)

    def last_among(self, group, *kinds):
        """Return what became of the last message of each kind between some servers."""
        return [
            subject
            for kind in kinds
            for subject in self.story.about_last(
                lambda sent, kind=kind: (
                    isinstance(sent, kind) and {sent.source, sent.destination} <= {*group}
                )
            )
        ]

    def about_election(self, group):
        votes = self.last_among(group, RequestVote, Vote)
        return about_election([*map(self.state, group)], votes)

    def about_backlog(self, server, leader):
        pair = self.servers if server == leader else (server, leader)
        news = self.last_among(pair, AppendReply, InstallSnapshot, AppendEntries)
        return about_backlog(self.state(server), self.state(leader), news)

    # -- leaders

    def elect(self, group=None):
        """Expect that some servers, by default all, settle on a leader; return it."""
        group, story = group or self.servers, self.story
        since = {}

        def settled(devices):
            states = [*map(self.state, group)]
            leaders = [state for state in states if state.leads]
            if len(leaders) != 1 or any(state.term != leaders[0].term for state in states):
                return None
            began = since.setdefault((leaders[0].device, leaders[0].term), story.now)
            return story.device(leaders[0].device) if story.now >= began + SETTLED else None

        def instead(devices):
            leaders = self.leaders(group)
            if len(since) > 2:
                return f"they have had {len(since)} leaders, and kept none"
            if len(leaders) > 1:
                return f"{story.name(*leaders)} lead at the same time"
            return "they are not all in the leader's term" if leaders else "none of them leads"

        return story.until(
            settled,
            bounds.ELECT_WITHIN + SETTLED,
            f"{self.named(group)} have one leader",
            instead,
            about=lambda devices: self.about_election(group),
        ).index

    def only_candidate(self, server):
        """Let nobody else be heard as a candidate or a leader; return the rule."""
        return self.story.lose(
            lambda sent: isinstance(sent, (RequestVote, AppendEntries)) and sent.source != server,
            f"RequestVote and AppendEntries of all but server {server}",
        )

    def promote(self, server):
        """Try to make a server the leader; return whether it leads."""
        term = max(self.state(other).term for other in self.servers)

        def leads(devices):
            return self.state(server).leads and self.state(server).term >= term

        with self.story.told_as(f"for a while, only server {server} is heard as a candidate"):
            rule = self.only_candidate(server)
            has_won = self.story.wait(PATIENCE, leads)
            rule.end()
        if has_won:
            self.story.tell(f"server {server} leads term {self.state(server).term}")
        return has_won

    def canvass(self, server, voters):
        """Let a server ask for votes in terms in which some voter has not voted yet."""
        story = self.story

        def is_ahead(devices):
            term = self.state(server).term
            return any(term > self.state(voter).term for voter in voters)

        with story.told_as(f"for a while, only server {server} is heard as a candidate"):
            rule = self.only_candidate(server)
            for _ in range(2):  # the voter may stand itself before the request is there
                if not story.wait(PATIENCE / 2, is_ahead):
                    break
                story.wait(ROUND_TRIP)
            rule.end()

    # -- commands

    def submit(self, leader, commands=1):
        """Hand new commands to a leader; return the last one."""
        new = [*islice(self.commands, commands)]
        words = f"the commands {new[0]} to {new[-1]}" if new[1:] else f"the command {new[0]}"
        with self.story.told_as(f"server {leader} gets {words}"):
            for command in new:
                self.story.expect(
                    bool(self.story.cue(leader, "submit", command)),
                    "a leader takes a command, and says so at once",
                    f"server {leader} leads, but its submit does not return True",
                    about=about.call(leader, "submit"),
                )
        return new[-1]

    def agree(self, group=None, commands=1):
        """Expect that some servers find a leader, and apply new commands; return the leader."""
        leader = self.elect(group)
        self.await_command(self.submit(leader, commands), leader, group or self.servers)
        return leader

    def await_command(self, command, leader, group):
        def late():
            applied = reversed(self.state(leader).applied)
            index = next((index for index, known in applied if known == command), None)
            return [server for server in group if index is None or self.reached(server) < index]

        self.story.until(
            lambda devices: not late(),
            round(bounds.time_to_agree(self.state(leader).last), 1),
            f"{self.named(group)} apply {command}",
            lambda devices: f"{command} is not applied by {self.named(late())}",
            about=lambda devices: self.about_backlog(
                min(late(), key=lambda server: self.state(server).last), leader
            ),
        )

    def reached(self, server):
        """Return the last index that a server has applied, or has got with a snapshot."""
        state = self.state(server)
        return max(state.start, state.applied[-1][0] if state.applied else 0)

    # -- operations of clients

    def begin(self, client, *operation):
        """Let a client begin an operation; return a function that expects its answer."""
        story, done = self.story, self.story.device(client).done
        story.cue(client, "do", *operation)
        return partial(
            story.until,
            lambda devices: story.device(client).done > done,
            ANSWER_WITHIN,
            f"client {client} has its answer",
            f"client {client} has no answer",
            about=lambda devices: self.about_request(client),
        )

    def about_request(self, client):
        """Return what the latest leader has done with the request of a client, and not done."""
        leader = max(self.servers, key=lambda at: (self.state(at).leads, self.state(at).term))
        asked = self.story.about_last(
            lambda sent: (sent.source, sent.destination) == (client, leader)
        )
        name = client, self.story.device(client).done + 1
        applied = (command for _, command in self.state(leader).applied)
        if any(isinstance(command, Operation) and command[:2] == name for command in applied):
            return [about.missing(leader, "answer"), about.call(leader, "apply"), *asked]
        return [*asked, about.value(leader, "commit_index")]

    def do(self, client, *operation):
        self.begin(client, *operation)()


def told(submission, story, servers=(3, 5), seeds=2, types=ASYNC, clients=0):
    """Tell a story with so many servers, and judge it by the promises."""
    runs = submission.runs(
        story=lambda stage: story(stage, Cluster(stage)),
        devices=[number + clients for number in servers],
        seeds=seeds,
        types=types,
        settings={"PROPOSERS": 0, "CLIENTS": clients or 1, "OPERATIONS": 0},
        max_messages=6_000,
    )
    runs.satisfy(*(name for name in runs.configs[0].promises if name not in OF_THE_END))


def is_yes(message):
    return isinstance(message, Vote) and message.granted


def is_ack(message):
    return isinstance(message, AppendReply) and message.success


def of_kind(*kinds):
    return lambda message: isinstance(message, kinds)


# -- task 1: election


def calm(story, cluster):
    leader = cluster.elect()
    term = cluster.state(leader).term
    story.throughout(
        lambda devices: all(cluster.state(server).term == term for server in cluster.servers),
        2 * LONGEST_TIMEOUT,
        f"all stay in term {term}",
        "a server begins a new term, although nothing has failed",
        about=lambda devices: about_new_term(story, cluster, leader),
    )


def about_new_term(story, cluster, leader):
    """The leader's silence, or else its last heartbeat for the server that has given up on it."""
    rebel = max(cluster.servers, key=lambda server: cluster.state(server).term)
    term = about.value(rebel, "term")
    recent = max(0, story.now - bounds.ELECTION_TIMEOUT_RANGE[0])
    if story.sent(lambda sent: (sent.source, sent.destination) == (leader, rebel), since=recent):
        return [*cluster.last_among((leader, rebel), AppendEntries), term]
    last = story.sent(lambda sent: isinstance(sent, AppendEntries) and sent.source == leader)[-1:]
    return [*map(about.message, last), about.missing(leader, "AppendEntries"), term]


@case("Election", points=2, task="1")
def test_a_leader_is_elected(submission):
    """The servers elect a leader and keep it, within the budget of messages."""
    told(submission, calm, types=BOTH)


def re_election(story, cluster):
    first = cluster.elect()
    story.cut([first])
    cluster.elect(cluster.without(first))
    story.heal()
    second = cluster.elect()
    minority = cluster.without(second)[: cluster.majority - 1]
    story.cut(minority, *([server] for server in cluster.without(*minority)))
    story.throughout(
        lambda devices: not cluster.leaders(minority),
        2 * LONGEST_TIMEOUT,
        "nobody is elected without a majority",
        about=lambda devices: about.value(cluster.leaders(minority)[0], "role"),
    )
    majority = [*minority, cluster.without(second, *minority)[0]]
    cluster.regroup(majority)
    cluster.elect(majority)
    story.heal()
    cluster.elect()


@case("Election", points=2, task="1", needs=[test_a_leader_is_elected])
def test_a_lost_leader_is_replaced(submission):
    """A majority replaces a leader that is cut off; a minority elects nobody."""
    told(submission, re_election, seeds=1, types=BOTH)


def one_voter_at_a_time(story, cluster):
    """A candidate among five gets one vote in a term, three times, and another one later."""
    candidate, *voters = cluster.servers
    cluster.only_candidate(candidate)
    for voter in voters[:2]:
        rule = story.lose(
            lambda sent, voter=voter: isinstance(sent, RequestVote) and sent.destination != voter,
            f"the requests for all votes but that of server {voter}",
        )
        votes = story.hold(is_yes, "the votes")
        story.wait(PATIENCE / 2, lambda devices, votes=votes: bool(votes.events))
        votes.end()
        story.repeat(2 * votes.events, "this vote")
        story.wait(ROUND_TRIP)
        rule.end()
    story.heal()
    cluster.elect()


def late_votes(story, cluster):
    """Votes for a candidate arrive when it stands in a later term."""
    lost = story.lose(is_yes, "the votes")

    def old_votes(devices):
        for state in map(cluster.state, cluster.servers):
            votes = {
                event.device: event
                for event in lost.events
                if event.envelope.destination == state.device
                and event.envelope.fields["term"] < state.term
            }
            if state.role == "candidate" and len(votes) + 1 >= cluster.majority:
                return [*votes.values()]
        return None

    for _ in range(2):  # the candidate may have given up when they arrive
        if votes := story.wait(PATIENCE / 2, old_votes):
            story.repeat(votes, f"old votes for server {votes[0].envelope.destination}")
            story.wait(ROUND_TRIP)
    story.heal()
    cluster.elect()


def rivals(story, cluster, between=lambda voters: None):
    """Two candidates stand in one term. The requests of one come when the other has won."""
    leader = cluster.elect()
    pair, term = cluster.without(leader)[:2], cluster.state(leader).term + 1

    def is_for_pair(message):
        return isinstance(message, AppendEntries) and message.destination in pair

    lost = story.lose(
        lambda sent: isinstance(sent, RequestVote) or is_for_pair(sent),
        f"all RequestVote, and the AppendEntries for {story.name(*pair)}",
    )

    def requests(devices):
        asked = [event for event in lost.events if isinstance(event.message, RequestVote)]
        asked = [event for event in asked if event.message.term == term]
        return asked if len({event.device for event in asked}) >= 2 else None

    asked = story.wait(2 * LONGEST_TIMEOUT, requests) or []
    lost.end()
    for event in asked[-1:]:
        winner = event.device
        story.repeat(
            (event for event in asked if event.device == winner), f"server {winner}'s requests"
        )
        story.wait(ROUND_TRIP)
        between(cluster.without(*pair))
        story.repeat((event for event in asked if event.device != winner), "its rival's requests")
        story.wait(ROUND_TRIP)
    cluster.elect()


@case("Election", points=2, task="1", needs=[test_a_lost_leader_is_replaced])
def test_each_vote_counts_once(submission):
    """A server votes once in a term, and a vote counts once and only in its term."""
    told(submission, rivals)
    told(submission, late_votes)
    told(submission, one_voter_at_a_time, servers=(5,))


@case("Election", task="1", needs=[test_each_vote_counts_once])
def test_elections_survive_an_adversary(submission):
    """No term has two leaders, whatever the network does, and in the end there is one."""
    submission.stress(runs=12).satisfy("all")


# -- task 2: replication


def commands_in_a_calm_network(story, cluster):
    leader = cluster.agree()
    follower = cluster.without(leader)[0]
    story.expect(
        not story.cue(follower, "submit", "no"),
        "a follower refuses a command",
        f"server {follower} does not lead, but its submit returns True",
        about=about.call(follower, "submit"),
    )
    for commands in (1, 5):
        cluster.await_command(cluster.submit(leader, commands), leader, cluster.servers)
    story.wait(1)


@case("Replication", points=2, task="2", needs=[test_a_leader_is_elected])
def test_commands_are_applied(submission):
    """All servers apply the commands of a leader in one order, within the budget of messages."""
    told(submission, commands_in_a_calm_network, seeds=1, types=BOTH)
    submission.runs(devices=(4,), seeds=1).satisfy("all")


def minority(story, cluster):
    leader = cluster.agree()
    few = cluster.minority_with(leader)
    story.cut(few)
    cluster.submit(leader)
    index = cluster.state(leader).last
    story.throughout(
        lambda devices: all(cluster.state(server).commit < index for server in few),
        LONGEST_TIMEOUT,
        "the minority commits nothing",
        about=lambda devices: about.value(
            max(few, key=lambda server: cluster.state(server).commit), "commit_index"
        ),
    )
    cluster.agree(cluster.without(*few))
    story.heal()
    cluster.agree()


@case("Replication", points=2, task="2", needs=[test_commands_are_applied])
def test_only_a_majority_agrees(submission):
    """A leader in a minority commits nothing, while the majority goes on."""
    told(submission, minority, seeds=1, types=BOTH)


def catch_up(story, cluster):
    """Followers miss entries, ask for votes with their short logs, and catch up."""
    leader = cluster.agree()
    behind = cluster.without(leader)[: cluster.majority - 1]
    story.cut(behind)
    cluster.agree(cluster.without(*behind), commands=4)
    cluster.regroup([leader])
    cluster.canvass(behind[0], cluster.without(leader, *behind))
    cluster.agree(cluster.without(leader))
    story.heal()
    cluster.agree()


def keeps_asking(story, cluster):
    """A server with an old log asks for votes more often than any election timer rings."""
    leader = cluster.agree()
    behind = cluster.without(leader)[0]
    story.cut([behind])
    leader = cluster.agree(cluster.without(behind))
    began = story.now

    def requests(devices):
        asked = story.sent(of_kind(RequestVote), since=began)
        return {event.envelope.destination: event for event in asked if event.device == behind}

    if not story.wait(LONGEST_TIMEOUT, requests):  # it may find out first whether it would win
        return
    rest, pause = cluster.without(leader), bounds.ELECTION_TIMEOUT_RANGE[0] / 2
    cluster.regroup([leader])
    with story.told_as(f"server {behind}, whose log is old, asks for votes every {pause:g} s"):
        for _ in range(round(bounds.ELECT_WITHIN / pause)):
            story.repeat(requests(story.devices).values(), "its requests")
            if story.wait(pause, lambda devices: cluster.leaders(rest)):
                break
    story.expect(
        cluster.leaders(rest),
        f"one of {story.name(*rest)} is elected within {bounds.ELECT_WITHIN:g} s",
        f"nobody is elected while server {behind} keeps asking for votes",
        about=lambda devices: [
            *story.about_last(
                lambda sent: (
                    isinstance(sent, RequestVote)
                    and sent.source == behind
                    and sent.destination in rest
                )
            ),
            *cluster.about_election(rest),
        ],
    )


@case("Replication", points=2, task="2", needs=[test_commands_are_applied])
def test_a_follower_catches_up(submission):
    """A follower that has missed entries is not elected, and gets them all."""
    told(submission, keeps_asking, servers=(3,), seeds=1)
    told(submission, catch_up, seeds=1, types=BOTH)


def rejoin(story, cluster):
    """A leader comes back with a log that is longer than all others, and out of date."""
    old = cluster.agree()
    story.cut([old])
    cluster.submit(old, 5)
    new = cluster.agree(cluster.without(old))
    voters = cluster.without(old, new)[: cluster.majority - 1]
    cluster.regroup([old, *voters])
    cluster.canvass(old, voters)
    cluster.agree([old, *voters])
    story.heal()
    cluster.agree()


@case("Replication", points=2, task="2", needs=[test_commands_are_applied])
def test_a_leader_rejoins(submission):
    """A leader that was cut off is not elected for its long log, and gives up what it alone has."""
    told(submission, rejoin, seeds=1, types=BOTH)


def old_messages(story, cluster):
    leader = cluster.agree()
    for _ in range(2):
        cluster.await_command(cluster.submit(leader), leader, cluster.servers)
    kinds = {}  # of equal messages the first
    for event in story.sent(of_kind(AppendEntries, AppendReply)):
        kinds.setdefault(str(event.message), event)
    story.lose(of_kind(AppendEntries), "new AppendEntries")
    cluster.submit(leader)
    story.repeat(kinds.values(), "earlier AppendEntries and their answers")
    story.wait(0.15)
    story.heal()
    cluster.agree()


def old_answers(story, cluster):
    """A follower's answers reach a leader in a later term, when other entries have their places."""
    leader = cluster.agree()
    pair = cluster.minority_with(leader)
    story.cut(pair)
    began = story.now
    cluster.submit(leader, 6)
    length = cluster.state(leader).last
    cluster.agree(cluster.without(*pair))
    answers = story.sent(lambda sent: is_ack(sent) and sent.source == pair[1], since=began)
    story.heal()
    cluster.agree()
    story.cut([pair[1]])
    if cluster.promote(leader):
        cluster.regroup([*pair, cluster.without(*pair)[0]])
        story.lose(
            lambda sent: pair[1] in (sent.source, sent.destination),
            f"new messages of and for server {pair[1]}",
        )
        cluster.submit(leader, max(1, length - cluster.state(leader).last))
        answers = {event.message.match_index: event for event in answers}
        story.repeat(answers.values(), f"server {pair[1]}'s answers of an earlier term")
        story.wait(LONGEST_TIMEOUT)
    story.heal()
    cluster.agree()


@case("Replication", points=2, task="2", needs=[test_a_leader_rejoins])
def test_old_messages_do_no_harm(submission):
    """An AppendEntries or an answer that comes late, or again, removes and commits nothing."""
    told(submission, old_messages, seeds=1)
    told(submission, old_answers, servers=(5,))


def figure_8(story, cluster, crashes=False):
    """Figure 8 of the paper: a majority has entries of an earlier term, and yet they may go."""

    def all_but(server):
        """Take one server away, and bring all others together; return those."""
        if crashes:
            story.heal()
            story.restart(*cluster.down())
            story.crash(server)
        else:
            cluster.regroup([server])
        return cluster.without(server)

    first = cluster.agree()
    few = cluster.minority_with(first)
    rest = cluster.without(*few)
    story.cut(few)
    cluster.submit(first, 4)  # several, for a leader that sends few in one message
    story.wait(ROUND_TRIP)
    story.lose(of_kind(AppendEntries), "all AppendEntries")
    rival = story.until(
        lambda devices: next(map(story.device, cluster.leaders(rest)), None),
        bounds.ELECT_WITHIN,
        f"one of {story.name(*rest)} is elected",
        about=lambda devices: cluster.about_election(rest),
    ).index
    cluster.submit(rival)
    second = cluster.elect(all_but(rival))
    story.wait(LONGEST_TIMEOUT)
    others = all_but(second)
    if (
        cluster.state(rival).end > cluster.state(second).end
    ):  # no entry of a later term shields them
        cluster.promote(rival)
    cluster.agree(others)
    story.heal()
    story.restart(*cluster.down())
    cluster.agree()


@case("Replication", points=2, task="2", needs=[test_a_leader_rejoins])
def test_figure_8(submission):
    """An entry of an earlier term is not committed by counting its copies."""
    told(submission, figure_8, seeds=1, types=BOTH)


@case("Replication", points=2, task="2", needs=[test_old_messages_do_no_harm, test_figure_8])
def test_the_log_survives_an_adversary(submission):
    """The logs stay safe whatever the network does, and in the end all servers agree."""
    submission.stress(runs=12).satisfy("all")


# -- task 3: persistence


def restarts(story, cluster):
    cluster.agree()
    story.crash(*cluster.servers)
    story.restart(*cluster.servers)
    leader = cluster.agree()
    behind = cluster.without(leader)[: cluster.majority - 1]
    story.crash(*behind)
    cluster.agree(cluster.without(*behind))
    story.crash(*cluster.without(*behind))
    story.restart(leader, *behind)  # of these, only the leader has had the last entry
    cluster.agree([leader, *behind])
    story.restart(*cluster.down())
    cluster.agree()


@case("Recovery", points=2, task="3", needs=[test_commands_are_applied])
def test_servers_restart(submission):
    """Term, vote and log survive a restart, also of all servers at once."""
    told(submission, restarts, seeds=1, types=BOTH)


def crashes_after_sends(story, cluster):
    def crash_after(which, what, cause=lambda: None):
        rule = story.crash_after(which, what)
        cause()
        story.wait(bounds.ELECT_WITHIN, lambda devices: bool(rule.events))
        story.restart(*cluster.down())

    crash_after(of_kind(RequestVote), "a RequestVote")
    crash_after(is_yes, "a vote")
    leader = cluster.agree()
    last = cluster.state(leader).last
    crash_after(
        lambda sent: is_ack(sent) and sent.match_index > last,
        "the answer that confirms a new entry",
        lambda: cluster.submit(leader),
    )
    cluster.agree()


def rivals_and_a_restart(story, cluster):
    rivals(story, cluster, lambda voters: (story.crash(*voters), story.restart(*voters)))


@case("Recovery", points=2, task="3", needs=[test_servers_restart])
def test_what_is_said_is_stored(submission):
    """A server that crashes right after a vote or an answer keeps its word."""
    told(submission, crashes_after_sends)
    told(submission, rivals_and_a_restart, servers=(3,), seeds=1)


def churn(story, cluster):
    luck = story.random
    cluster.agree()
    for _ in range(12):
        for leader in cluster.leaders(cluster.without(*cluster.down())):
            cluster.submit(leader)
        story.wait(luck.choice((0.02, 0.1, 0.5, 1.0)))
        up = cluster.without(*cluster.down())
        victim = luck.choice(cluster.leaders(up) or up)
        if len(up) < cluster.majority or (cluster.down() and luck.random() < 0.5):
            story.restart(luck.choice(cluster.down()))
        elif luck.random() < 0.5:
            story.crash(victim)
        else:
            cluster.regroup([victim])
    story.heal()
    story.restart(*cluster.down())
    cluster.agree()


@case("Recovery", points=2, task="3", needs=[test_what_is_said_is_stored, test_figure_8])
def test_churn(submission):
    """While leaders crash, restart and are cut off again and again, no committed entry is lost."""
    told(submission, partial(figure_8, crashes=True), seeds=1)
    told(submission, churn)
    submission.stress(runs=10).satisfy("all")


# -- task 4: the store


@case("Store", points=2, task="4", needs=[test_commands_are_applied])
def test_the_store_answers(submission):
    """All clients get their answers, and one store explains them."""
    submission.runs(settings={"CLIENTS": 2, "OPERATIONS": 6}, devices=(5,), seeds=2).satisfy("all")


def stale_read(story, cluster):
    reader, writer = cluster.clients
    leader = cluster.elect()
    cluster.do(reader, "put", "x", "a")
    few = cluster.minority_with(leader)
    story.cut([*few, reader])
    cluster.elect(cluster.without(*few))
    cluster.do(writer, "put", "x", "b")
    answered = cluster.begin(reader, "get", "x")
    story.wait(LONGEST_TIMEOUT)
    story.heal()
    answered()
    cluster.elect()


@case("Store", points=2, task="4", needs=[test_the_store_answers, test_only_a_majority_agrees])
def test_no_read_is_stale(submission):
    """A leader that has been replaced without knowing it answers no get from its own store."""
    told(submission, stale_read, seeds=1, clients=2)


def retries(story, cluster):
    first, second = cluster.clients
    leader = cluster.elect()
    cluster.do(first, "put", "x", "a")
    answered = cluster.begin(first, "append", "x", "b")
    story.repeat(2 * story.sent(of_kind(Request))[-1:], "this request")
    answered()
    story.lose(
        lambda sent: isinstance(sent, Reply) and sent.destination == first,
        f"the answers for client {first}",
    )
    answered = cluster.begin(first, "append", "x", "c")
    story.wait(2 * ROUND_TRIP)
    cluster.do(second, "append", "x", "d")
    repeat_requests(story)
    story.cut([leader])
    cluster.elect(cluster.without(leader))
    cluster.regroup([leader])
    answered()
    repeat_requests(story)
    story.heal()
    cluster.elect()
    cluster.do(second, "get", "x")


def repeat_requests(story):
    """Repeat all appends: after a put that came again, they might look as if done once."""
    requests = story.sent(
        lambda sent: isinstance(sent, Request) and sent.operation.name == "append"
    )
    each = {(event.envelope.destination, event.message.operation): event for event in requests}
    story.repeat(each.values(), "all requests to append")
    story.wait(ROUND_TRIP)


@case("Store", points=2, task="4", needs=[test_the_store_answers, test_only_a_majority_agrees])
def test_a_request_is_applied_once(submission):
    """A request that comes again, also to a new leader, takes effect once and gets its result."""
    told(submission, retries, servers=(3,), clients=2)


@case("Store", points=2, task="4", needs=[test_a_request_is_applied_once, test_servers_restart])
def test_the_store_survives_an_adversary(submission):
    """The store is linearizable under all faults, and after them all clients are answered."""
    submission.stress(runs=10).satisfy("all")


# -- tasks 5 and 6: bonus


def about_refusals(refusals, server):
    """A refusal in the middle of those of a server: what it says, and what the leader does then."""
    own = [event for event in refusals if event.device == server]
    return [about.message(own[len(own) // 2], "match_index"), about.ignored(own[len(own) // 2])]


def far_behind(story, cluster):
    """One server has many entries that must go; among five, another one has none at all."""
    entries = 2 * bounds.MOST_REFUSALS
    old = cluster.agree()
    behind = cluster.minority_with(old)
    rest = cluster.without(*behind)
    story.cut(*([server] for server in behind), rest)
    cluster.submit(old, entries)
    leader = cluster.agree(rest, entries)
    cluster.regroup([leader])  # the next leader begins at the end of its log
    began = story.now
    cluster.agree(cluster.without(leader))
    refusals = story.sent(lambda sent: isinstance(sent, AppendReply) and not sent.success, began)
    counts = Counter((event.device, event.message.term) for event in refusals)
    for server in behind:
        most = max((number for (who, _), number in counts.items() if who == server), default=0)
        story.expect(
            most <= bounds.MOST_REFUSALS,
            f"server {server} has caught up after at most {bounds.MOST_REFUSALS} refusals",
            f"server {server} has refused {most} AppendEntries of one leader",
            "what can a refusal tell the leader, so that it skips more than one entry?",
            about=lambda devices, server=server: about_refusals(refusals, server),
        )
    story.heal()
    cluster.elect()


@case("Replication", task="5", bonus=True, needs=[test_a_leader_rejoins])
def test_catching_up_is_fast(submission):
    """A follower that is far behind, or has many wrong entries, agrees after a few refusals."""
    told(submission, far_behind, seeds=1)


def snapshots(story, cluster):
    first, second = cluster.clients
    leader = cluster.elect()
    behind = cluster.without(leader)[0]
    story.crash(behind)
    cluster.do(second, "append", "x", "a")
    for letter in "bcdefghijklm":
        cluster.do(first, "append", "x", letter)
    story.wait(1 + ROUND_TRIP)
    kept = {
        state.device: state.commit - state.start for state in map(cluster.state, cluster.servers)
    }
    longest = max(kept, key=kept.get)
    story.expect(
        kept[longest] <= bounds.LONGEST_LOG,
        f"no log has more than {bounds.LONGEST_LOG} committed entries",
        f"server {longest} keeps {kept[longest]} committed entries in its log",
        "every server makes snapshots of its own, and sets snapshot_index",
        about=about.value(longest, "snapshot_index"),
    )
    story.restart(behind)
    leader = cluster.elect()
    index = cluster.state(leader).commit
    story.until(
        lambda devices: cluster.reached(behind) >= index,
        round(bounds.time_to_agree(index), 1),
        f"server {behind} has caught up",
        about=lambda devices: cluster.about_backlog(behind, leader),
    )
    cluster.do(first, "append", "x", "n")
    story.wait(ROUND_TRIP)
    story.repeat(story.sent(of_kind(InstallSnapshot))[-2:], "old snapshots")
    for restarted in ([], cluster.servers):
        story.crash(*restarted)
        story.restart(*restarted)
        cluster.promote(behind)
        cluster.elect()
        repeat_requests(story)
        cluster.do(first, "get", "x")


@case("CompactStore", points=2, task="6", bonus=True, needs=[test_the_store_survives_an_adversary])
def test_snapshots(submission):
    """Logs stay short, and a snapshot brings store and answers to a follower and over a restart."""
    told(submission, snapshots, servers=(3,), clients=2)
    submission.stress(runs=6, settings={"OPERATIONS": 8}).satisfy("all")

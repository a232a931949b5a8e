"""Lecture 18: Raft.

Most cases are stories. A story steers the servers into a situation, and the lecture's properties
check what they do there. It waits for what it observes, and requires only the bounds in the text.
If a correct Raft does not have to reach the situation, the story reports whether it did.
Where the order of the next few messages decides, a search takes over at the end of the story.

A broken rule costs points once, in its own task, whose first case checks only the effects of the
rules. A case fails if safety rests on the rule, and otherwise loses a quarter of its points.
"""

from collections import Counter
from functools import partial
from itertools import count, cycle, islice, pairwise

from emulators.api.lectures import about
from emulators.api.suites import Bounds, case
from lectures.lecture18_raft import bounds, given
from lectures.lecture18_raft.answering import may_be_elected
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
NO_TIMEOUT = 0.3
"""Seconds in which no election timer rings that has just been started."""
PATIENCE = 12
"""Seconds for which a story waits for a situation that no rule promises."""
SHORT_LATENCY = 0.005
"""Seconds that a message takes when a story has to be over before any timer rings."""
SHORT_EXCHANGE = 6 * SHORT_LATENCY
"""Seconds for three round trips with that latency, which is enough for a pre-vote and a vote."""
ANSWER_WITHIN = bounds.ELECT_WITHIN + bounds.AGREE_WITHIN
OF_THE_END = ("agreement", "termination", "short_logs")
"""Promises that only the end of a run shows. A story expects these things itself."""
SAFETY_OF_LOG = ("vote_safety", "append_rules", "commit_rule")
SAFETY = {
    "Election": ["vote_safety=1"],
    "Replication": [f"{name}=2" for name in SAFETY_OF_LOG],
    "Recovery": ["durability"],
    "Store": ["store_rules"],
    "CompactStore": [
        *("snapshot_rules", "durability=6", "store_rules"),
        *(f"{name}=6" for name in SAFETY_OF_LOG),
    ],
}
"""The rules without which Raft is not safe, by the algorithm in whose task they count."""
RULES_OF_ELECTION = ("term_rules", "vote_refusals", "timer_rules", "reactions")
RULES_OF_LOG = (*RULES_OF_ELECTION, "leader_rules")
RULES = {
    "Election": [f"{name}=1" for name in RULES_OF_ELECTION],
    "Replication": [f"{name}=2" for name in RULES_OF_LOG],
    "Recovery": ["clean_restart"],
    "Store": ["reactions=4"],
    "CompactStore": [f"{name}=6" for name in (*RULES_OF_LOG, "clean_restart")],
}
"""The rules that a correct variant may break. If that does harm, another check shows it."""
OUTCOMES = (
    *("election_safety", "leader_elected", "few_messages", "leader_append_only", "log_matching"),
    *("leader_completeness", "state_machine_safety", "linearizable=store", *OF_THE_END),
)
ASYNC, SYNC = ("async",), ("sync",)
REQUESTS, ANSWERS = (RequestVote, AppendEntries, InstallSnapshot), (Vote, AppendReply)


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
        verb = "can reach only each other" if group[1:] else "is cut off"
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
                return f"they have had {len(since)} leaders and kept none of them"
            if len(leaders) > 1:
                return f"{story.name(*leaders)} are leaders at the same time"
            return (
                "they are not all in the leader's term" if leaders else "none of them is the leader"
            )

        return story.until(
            settled,
            bounds.ELECT_WITHIN + SETTLED,
            f"{self.named(group)} have one leader",
            instead,
            about=lambda devices: self.about_election(group),
        ).index

    def elect_at_once(self, group):
        """Let servers that hear no leader time out early, and return the first one that leads.

        This needs `SHORT_LATENCY`. They take turns, because a server may ignore candidates until
        its own timeout has passed.
        """
        story = self.story

        def find_leader(devices):
            leaders = self.leaders(group)
            return story.device(leaders[0]) if leaders else None

        for server in islice(cycle(group), 2 * len(group)):
            story.time_out(server)
            if story.wait(SHORT_EXCHANGE, find_leader):
                break
        leader = story.until(
            find_leader,
            bounds.ELECT_WITHIN,
            f"{self.named(group)} elect a leader",
            "none of them is the leader",
            about=lambda devices: self.about_election(group),
        )
        return leader.index

    def only_candidate(self, server):
        """Let nobody else be heard as a candidate or a leader; return the rule."""
        return self.story.lose(
            lambda sent: isinstance(sent, (RequestVote, AppendEntries)) and sent.source != server,
            f"RequestVote and AppendEntries from all servers except server {server}",
        )

    def promote(self, server):
        """Try to make a server the leader; return whether it leads."""
        term = max(self.state(other).term for other in self.servers)

        def leads(devices):
            return self.state(server).leads and self.state(server).term >= term

        with self.story.told_as(f"for a while, only server {server} gets through as a candidate"):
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

        with story.told_as(f"for a while, only server {server} gets through as a candidate"):
            rule = self.only_candidate(server)
            for _ in range(2):  # the voter may stand itself before the request is there
                if not story.wait(PATIENCE / 2, is_ahead):
                    break
                story.wait(ROUND_TRIP)
            rule.end()

    def repeat_in_vain(self, servers):
        """Send some servers copies of old messages that they have to refuse or ignore."""
        last = {}
        for event in self.story.sent(lambda sent: sent.destination in servers):
            sent = event.message
            if is_in_vain(sent, self.state(sent.destination)):
                is_stale = sent.term < self.story.device(sent.destination).term
                last[sent.destination, type(sent), is_stale] = event
        self.story.repeat(last.values(), "old messages")

    def pester(self):
        """Let the servers get only messages that count for nothing, until their timers ring."""
        story = self.story
        with story.told_as("for a while, the servers receive only outdated messages"):
            rule = story.lose(lambda sent: True, "all new messages")
            for _ in range(10):
                self.repeat_in_vain(self.servers)
                story.wait(NO_TIMEOUT)
            rule.end()

    # -- commands

    def submit(self, leader, commands=1):
        """Hand new commands to a leader; return the last one."""
        new = [*islice(self.commands, commands)]
        words = f"the commands {new[0]} to {new[-1]}" if new[1:] else f"the command {new[0]}"
        with self.story.told_as(f"server {leader} receives {words}"):
            for command in new:
                if not self.state(leader).leads:  # it may step down when it hears no majority
                    break
                self.story.expect(
                    bool(self.story.cue(leader, "submit", command)),
                    "a leader accepts a command and returns True immediately",
                    f"server {leader} is the leader, but its submit does not return True",
                    about=about.call(leader, "submit"),
                )
        return new[-1]

    def agree(self, group=None, commands=1):
        """Expect that some servers find a leader, and apply new commands; return the leader."""
        leader = self.elect(group)
        self.await_command(self.submit(leader, commands), leader, group or self.servers)
        return leader

    def await_command(self, command, leader, group, times=1):
        """Expect that some servers apply a command, which a leader has got so many times."""

        def late():
            indices = (index for index, known in self.state(leader).applied if known == command)
            index = next(islice(indices, times - 1, None), None)
            return [server for server in group if index is None or self.reached(server) < index]

        self.story.until(
            lambda devices: not late(),
            round(bounds.time_to_agree(self.state(leader).last), 1),
            f"{self.named(group)} apply {command!r}{' again' * (times > 1)}",
            lambda devices: f"{command!r} is not applied by {self.named(late())}",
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

    def begin_at(self, server, client, *operation):
        """Like `begin`, but the client asks this server first."""
        with self.story.told_as(f"client {client} turns to server {server}"):
            self.story.cue(client, "ask_first", server)
        return self.begin(client, *operation)

    def do_at(self, server, client, *operation):
        self.begin_at(server, client, *operation)()


def outcomes(submission):
    """Return the promises of the algorithm that are no rules."""
    return [name for name in submission.promises if name in OUTCOMES]


def judge(submission, runs, left_out=()):
    """Judge runs by their outcomes, and by the rules that count in the task."""
    guarantees = [*SAFETY[submission.algorithm], *outcomes(submission)]
    guarantees = [name for name in guarantees if name not in left_out]
    runs.satisfy(*guarantees, rules=RULES[submission.algorithm])


def story_settings(clients):
    """Return the settings under which nobody submits anything unless a story says so."""
    return {"PROPOSERS": 0, "CLIENTS": clients or 1, "OPERATIONS": 0}


def told(submission, story, servers=(3, 5), seeds=1, types=ASYNC, clients=0, rules=True):
    """Tell a story with so many servers, and judge it, with or without the `rules`."""
    runs = submission.runs(
        story=lambda stage: story(stage, Cluster(stage)),
        devices=[number + clients for number in servers],
        seeds=seeds,
        types=types,
        settings=story_settings(clients),
        max_messages=6_000,
    )
    # The operations of many clients have too many orders; `store_rules` judges them by the log.
    left_out = (*OF_THE_END, *["linearizable=store"] * (clients > 2))
    if rules:
        judge(submission, runs, left_out)
    else:
        runs.satisfy(*(name for name in outcomes(submission) if name not in left_out))


def is_yes(message):
    return isinstance(message, Vote) and message.granted


def is_ack(message):
    return isinstance(message, AppendReply) and message.success


def is_in_vain(message, receiver):
    """Return whether a server has to refuse or ignore a message, or has had it already."""
    if not isinstance(message, (*REQUESTS, *ANSWERS)):
        return False
    if message.term < receiver.term or isinstance(message, ANSWERS):
        return message.term <= receiver.term
    has_voted = message.term == receiver.term and receiver.voted_for not in (None, message.source)
    return isinstance(message, RequestVote) and (has_voted or not may_be_elected(message, receiver))


def of_kind(*kinds):
    return lambda message: isinstance(message, kinds)


# -- task 1: election


def calm(story, cluster):
    leader = cluster.elect()
    term = cluster.state(leader).term
    story.throughout(
        lambda devices: all(device.term == term for device in devices),
        LONGEST_TIMEOUT + ROUND_TRIP,
        f"all servers stay in term {term}",
        "a server starts a new term, although nothing has failed",
        about=lambda devices: about.value(max(devices, key=lambda one: one.term).index, "term"),
    )


@case("Election", points=2, task="1")
def test_a_leader_is_elected(submission):
    """The servers elect a leader and keep it, within the message budget."""
    told(submission, calm, servers=(3,), types=(*ASYNC, *SYNC), rules=False)


def the_leader_crashes(story, cluster):
    """The others find a new leader, so no server is a central one."""
    leader = cluster.elect()
    story.crash(leader)
    cluster.elect(cluster.without(leader))


def re_election(story, cluster):
    first = cluster.elect()
    story.cut([first])
    cluster.elect(cluster.without(first))
    story.heal()
    second = cluster.elect()
    minority = cluster.without(second)[: cluster.majority - 1]
    story.cut(minority, *([server] for server in cluster.without(*minority)))
    story.wait(LONGEST_TIMEOUT + ROUND_TRIP)
    majority = [*minority, cluster.without(second, *minority)[0]]
    cluster.regroup(majority)
    cluster.elect(majority)
    story.heal()
    cluster.elect()


def timeouts(story, cluster):
    """No message arrives, so the pauses between the sends of a server are its timeouts."""
    lost = story.lose(lambda sent: True, "all messages")
    story.wait(12 * LONGEST_TIMEOUT)
    pauses = []
    for server in cluster.servers:
        times = [event.seconds for event in lost.events if event.device == server]
        pauses.append([later - time for time, later in pairwise(times) if later - time > 0.05])
    every = sorted(pause for own in pauses for pause in own)
    if len(every) < 30 or every[0] < bounds.ELECTION_TIMEOUT_RANGE[0] - 0.05:
        return  # it repeats its requests between two timeouts
    last = about.message(lost.events[-1])
    story.expect(  # a sample is narrower than its range, but hardly ever half as wide
        every[-1] - every[0] > 0.475 * bounds.LEAST_SPREAD,
        f"the timeouts are chosen from a range that is {bounds.LEAST_SPREAD} s wide",
        f"all {len(every)} timeouts are between {every[0]:.2f} and {every[-1]:.2f} s",
        about=last,
    )
    story.expect(
        any(max(own) - min(own) > 0.05 for own in pauses if own),
        "a server picks a new random timeout each time",
        "rule 4: each server has the same timeout every time",
        about=last,
    )


def later_terms(story, cluster, kind):
    """A leader gets answers of ever later terms to an old request, and else only old messages."""
    leader = cluster.elect()
    asked = story.sent(lambda sent: isinstance(sent, kind) and sent.source == leader)[-1:]
    other, began = asked[0].envelope.destination, story.now
    story.lose(
        lambda sent: (
            isinstance(sent, REQUESTS)
            or (sent.destination == leader and not isinstance(sent, ANSWERS))
        ),
        f"all new requests, and all messages to server {leader} except replies",
    )

    def is_ahead(devices):
        return story.device(other).term > story.device(leader).term

    with story.told_as(f"server {other} times out repeatedly and receives an old {kind.__name__}"):
        for _ in range(18):
            story.time_out(other)
            story.wait(ROUND_TRIP / 2)
            if is_ahead(story.devices):
                story.repeat(asked, "this request")
            cluster.repeat_in_vain([leader])
    story.reach(
        lambda devices: story.sent(
            lambda sent: isinstance(sent, ANSWERS) and sent.term > asked[0].message.term, began
        ),
        0,
        "a leader receives a reply from a later term",
    )


@case("Election", points=2, task="1", after=[test_a_leader_is_elected])
def test_a_lost_leader_is_replaced(submission):
    """A majority replaces a leader that is cut off; a minority elects nobody."""
    told(submission, calm, servers=(4,))
    for kind in (AppendEntries, RequestVote):
        told(submission, partial(later_terms, kind=kind), servers=(3,))
    with submission.only_a_rule():
        told(submission, timeouts, servers=(3,))
    told(submission, re_election)
    told(submission, re_election, servers=(3,), types=SYNC)


def one_voter_at_a_time(story, cluster):
    """A candidate among five gets one vote in a term, three times, and another one later."""
    candidate, *voters = cluster.servers
    cluster.only_candidate(candidate)
    for voter in voters[:2]:
        rule = story.lose(
            lambda sent, voter=voter: isinstance(sent, RequestVote) and sent.destination != voter,
            f"the vote requests except the one to server {voter}",
        )
        votes = story.hold(is_yes, "the votes")
        story.time_out(candidate)
        story.reach(
            lambda devices, votes=votes: bool(votes.events), PATIENCE / 2, "one server votes"
        )
        votes.end()
        story.repeat(2 * votes.events, "this vote")
        story.wait(ROUND_TRIP)
        rule.end()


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
        if votes := story.reach(old_votes, PATIENCE / 2, "votes arrive after their term has ended"):
            story.repeat(votes, f"old votes for server {votes[0].envelope.destination}")
            story.wait(ROUND_TRIP)


def rivals(story, cluster):
    """Two candidates stand in one term. The requests of one come when the other has won."""
    leader = cluster.elect()
    pair, term = cluster.without(leader)[:2], cluster.state(leader).term + 1

    def is_for_pair(message):
        return isinstance(message, AppendEntries) and message.destination in pair

    lost = story.lose(
        lambda sent: isinstance(sent, RequestVote) or is_for_pair(sent),
        f"all RequestVote messages, and the AppendEntries to {story.name(*pair)}",
    )

    def requests(devices):
        asked = [event for event in lost.events if isinstance(event.message, RequestVote)]
        asked = [event for event in asked if event.message.term == term]
        return asked if len({event.device for event in asked}) >= 2 else None

    story.wait(ROUND_TRIP / 4)
    story.time_out(*pair)
    asked = (
        story.reach(requests, 2 * LONGEST_TIMEOUT, "two servers are candidates in the same term")
        or []
    )
    lost.end()
    for event in asked[-1:]:
        winner = event.device
        story.repeat(
            2 * [event for event in asked if event.device == winner], f"server {winner}'s requests"
        )
        story.wait(ROUND_TRIP)
        story.repeat((event for event in asked if event.device != winner), "its rival's requests")
        story.wait(ROUND_TRIP)
    cluster.pester()


@case("Election", points=2, task="1", after=[test_a_leader_is_elected])
def test_each_vote_counts_once(submission):
    """A server votes once per term, and a vote counts once and only in its own term."""
    told(submission, rivals)
    told(submission, late_votes, servers=(3,))
    told(submission, one_voter_at_a_time, servers=(5,))
    told(submission, the_leader_crashes, servers=(3,))


@case("Election", task="1", after=[test_a_lost_leader_is_replaced, test_each_vote_counts_once])
def test_elections_survive_an_adversary(submission):
    """No term has two leaders, whatever the network does, and eventually a leader is elected."""
    judge(submission, submission.stress(runs=7))
    told(submission, the_leader_crashes, servers=(3,))


# -- task 2: replication


def expect_refusal(story, server):
    story.expect(
        not story.cue(server, "submit", "no"),
        "a server that is not the leader refuses a command",
        f"server {server} is not the leader, but its submit returns True",
        about=about.call(server, "submit"),
    )


def commands_in_a_calm_network(story, cluster):
    leader = cluster.agree()
    expect_refusal(story, cluster.without(leader)[0])
    cluster.await_command(cluster.submit(leader), leader, cluster.servers)
    return leader


def unusual_commands(story, cluster):
    """A leader gets many commands at once, and an empty one twice. A candidate is offered one."""
    leader = commands_in_a_calm_network(story, cluster)
    follower = cluster.without(leader)[0]
    cluster.await_command(cluster.submit(leader, 5), leader, cluster.servers)
    for times in (1, 2):
        story.cue(leader, "submit", "")
        cluster.await_command("", leader, cluster.servers, times)
    story.cut([follower])
    story.wait(ROUND_TRIP / 4)
    story.time_out(follower)
    story.wait(ROUND_TRIP / 4)
    expect_refusal(story, follower)


@case("Replication", points=2, task="2", after=[test_a_leader_is_elected])
def test_commands_are_applied(submission):
    """All servers apply the leader's commands in the same order, within the message budget."""
    told(submission, commands_in_a_calm_network, servers=(3,), types=(*ASYNC, *SYNC), rules=False)
    fewer = {"devices": (3,), "seeds": 3, "types": ASYNC}
    runs = submission.runs(devices=(4,), seeds=1, smaller=[fewer])
    runs.satisfy(*outcomes(submission))


def the_leader_is_left_alone(story, cluster):
    """The leader gets a command that it cannot commit, and the others go on without it."""
    leader = cluster.agree()
    story.cut([leader])
    cluster.submit(leader)
    cluster.agree(cluster.without(leader))


def minority(story, cluster):
    leader = cluster.agree()
    few = cluster.minority_with(leader)
    story.cut(few)
    cluster.submit(leader)
    cluster.agree(cluster.without(*few))
    story.heal()
    cluster.agree()


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_only_a_majority_agrees(submission):
    """A leader in a minority commits nothing, while the majority makes progress."""
    told(submission, unusual_commands, servers=(4,))
    told(submission, minority)


def catch_up(story, cluster):
    """Followers miss entries, ask for votes with their short logs, and catch up."""
    leader = cluster.agree()
    behind = cluster.without(leader)[: cluster.majority - 1]
    story.cut(behind)
    cluster.agree(cluster.without(*behind), commands=bounds.LEAST_BATCH + 2)
    story.time_out(behind[0])
    story.wait(ROUND_TRIP / 4)
    cluster.regroup([leader])
    cluster.pester()
    cluster.canvass(behind[0], cluster.without(leader, *behind))
    cluster.agree(cluster.without(leader))
    story.heal()
    cluster.agree()


def only_the_old_leader_can_win(story, cluster):
    """A follower with a short log deposes the leader. No third server is there to take over."""
    leader = cluster.agree()
    behind, other = cluster.without(leader)
    story.cut([behind])
    leader = cluster.agree([leader, other])
    story.time_out(behind)
    story.wait(ROUND_TRIP / 4)
    cluster.regroup(cluster.without(leader, behind))
    cluster.agree([leader, behind])


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_a_follower_catches_up(submission):
    """A follower that has missed entries is not elected, and it catches up on all of them."""
    told(submission, catch_up, servers=(3,), types=(*ASYNC, *SYNC))
    told(submission, only_the_old_leader_can_win, servers=(3,))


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


def partly_right(story, cluster):
    """A leader comes back with many entries that were committed without it, and some that go."""
    old = cluster.elect()
    heir = cluster.without(old)[0]
    story.lose(
        lambda sent: (
            isinstance(sent, RequestVote)
            or (isinstance(sent, AppendEntries) and sent.destination != heir)
        ),
        f"all RequestVote messages, and the AppendEntries to all servers except server {heir}",
    )
    story.cut([old, heir])
    cluster.submit(old, bounds.LEAST_BATCH + 2)
    last = cluster.state(old).last
    story.wait(bounds.time_to_agree(last), lambda devices: cluster.state(heir).last == last)
    cluster.regroup([old])
    cluster.submit(old, 3)
    has_won = cluster.promote(heir)
    story.reach(lambda devices: has_won, 0, "the only other server with these entries is elected")
    new = cluster.agree(cluster.without(old), commands=5)
    cluster.regroup([new])  # the next leader begins at the end of its log
    cluster.agree(cluster.without(new))


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_a_leader_rejoins(submission):
    """A leader that was cut off cannot win with its longer log, and drops its extra entries."""
    told(submission, rejoin, servers=(3,), types=(*ASYNC, *SYNC))
    told(submission, partly_right, servers=(5,))


def old_messages(story, cluster):
    leader = cluster.agree()
    for _ in range(2):
        cluster.await_command(cluster.submit(leader), leader, cluster.servers)
    kinds = {}  # of equal messages the first
    for event in story.sent(of_kind(AppendEntries, AppendReply)):
        kinds.setdefault(str(event.message), event)
    story.lose(of_kind(AppendEntries), "new AppendEntries")
    cluster.submit(leader)
    story.repeat(kinds.values(), "earlier AppendEntries and their replies")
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
    has_won = cluster.promote(leader)
    if story.reach(lambda devices: has_won and answers, 0, "a former leader is elected again"):
        cluster.regroup([*pair, cluster.without(*pair)[0]])
        story.lose(
            lambda sent: pair[1] in (sent.source, sent.destination),
            f"new messages to and from server {pair[1]}",
        )
        cluster.submit(leader, max(1, length - cluster.state(leader).last))
        answers = {event.message.match_index: event for event in answers}
        story.repeat(answers.values(), f"server {pair[1]}'s replies from an earlier term")
        story.wait(2 * ROUND_TRIP)


@case("Replication", points=2, task="2", after=[test_a_leader_rejoins])
def test_old_messages_do_no_harm(submission):
    """A late or duplicated AppendEntries or reply neither removes nor commits anything."""
    told(submission, old_messages, servers=(3,))
    told(submission, old_answers, servers=(5,))


def figure_8(story, cluster):
    """Figure 8 of the paper: a majority has entries of an earlier term, and yet they may go.

    A leader that begins with a no-op gets there only if the old entries do not fit into one
    message. So the story tries more and more of them.
    """
    for entries in (1, bounds.LEAST_BATCH + 2, 11 * bounds.LEAST_BATCH):
        leader = cluster.elect()
        ack = old_entries_are_confirmed(story, cluster, leader, entries)
        if story.reach(
            lambda devices, ack=ack: ack, 0, "a majority has only entries from an earlier term"
        ):
            cluster.submit(leader)
            story.repeat([ack], "the reply that confirms them")
            story.wait(2 * ROUND_TRIP)
            return
        story.heal()


def old_entries_are_confirmed(story, cluster, leader, entries):
    """Let a leader bring entries to one follower in a later term; return the lost answer."""
    follower, term = cluster.without(leader)[0], cluster.state(leader).term
    story.lose(
        lambda sent: (
            isinstance(sent, AppendEntries) and (sent.term == term or sent.destination != follower)
        ),
        f"all AppendEntries except those from later terms to server {follower}",
    )
    cluster.submit(leader, entries)
    known = cluster.state(leader)
    acks = story.lose(
        lambda sent: is_ack(sent) and sent.match_index > known.last - entries,
        "the replies that confirm these entries",
    )
    story.wait(ROUND_TRIP / 4)
    story.time_out(follower)
    story.wait(PATIENCE, lambda devices: story.device(leader).term > term)
    cluster.only_candidate(leader)
    story.time_out(leader)
    story.wait(PATIENCE + bounds.time_to_agree(known.last), lambda devices: bool(acks.events))
    now = cluster.state(leader)
    old = [ack for ack in acks.events if ack.message.match_index <= known.last]
    return old[0] if old and now.leads and now.term == old[0].message.term else None


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_figure_8(submission):
    """An entry from an earlier term is not committed by counting its replicas."""
    told(submission, figure_8, servers=(3,))
    told(submission, the_leader_is_left_alone, servers=(3,))


@case("Replication", points=2, task="2", after=[test_old_messages_do_no_harm, test_figure_8])
def test_the_log_survives_an_adversary(submission):
    """The logs stay safe whatever the network does, and all servers eventually agree."""
    judge(submission, submission.stress(runs=9))
    told(submission, the_leader_is_left_alone, servers=(3,))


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


@case("Recovery", points=2, task="3", after=[test_commands_are_applied])
def test_servers_restart(submission):
    """The term, the vote and the log survive a restart, even if all servers restart at once."""
    told(submission, restarts, servers=(3,), types=(*ASYNC, *SYNC), rules=False)


def crashes_after_sends(story, cluster):
    def crash_after(which, what, cause=lambda: None):
        rule = story.crash_after(which, what)
        cause()
        story.reach(
            lambda devices: bool(rule.events), bounds.ELECT_WITHIN, f"a server crashes after {what}"
        )
        story.restart(*cluster.down())

    crash_after(of_kind(RequestVote), "a RequestVote")
    crash_after(is_yes, "a vote")
    leader = cluster.agree()
    last = cluster.state(leader).last
    crash_after(
        lambda sent: is_ack(sent) and sent.match_index > last,
        "the reply that confirms a new entry",
        lambda: cluster.submit(leader),
    )
    leader = cluster.elect()
    last = cluster.state(leader).last
    crash_after(
        lambda sent: (
            isinstance(sent, AppendEntries) and sent.prev_log_index + len(sent.entries) > last
        ),
        "a new entry",
        lambda: story.cue(leader, "submit", "Z"),
    )
    cluster.agree()


@case("Recovery", points=2, task="3", after=[test_servers_restart])
def test_what_is_said_is_stored(submission):
    """A server that crashes right after a vote or a reply keeps its word."""
    told(submission, crashes_after_sends, servers=(3,), seeds=2)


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


@case("Recovery", points=2, task="3", after=[test_what_is_said_is_stored])
def test_churn(submission):
    """No committed entry is lost while leaders repeatedly crash, restart and are cut off."""
    told(submission, churn)
    judge(submission, submission.stress(runs=8))


# -- task 4: the store


def unusual_values(story, cluster):
    """Texts are empty or equal, a key is new, and a client does the same twice."""
    first, second = cluster.clients
    cluster.elect()
    cluster.do(first, "get", "x")
    cluster.do(second, "append", "x", "a")
    cluster.do(second, "append", "x", "a")
    cluster.do(first, "append", "y", "")
    cluster.do(first, "append", "x", "")
    cluster.do(second, "put", "x", "")
    cluster.do(first, "get", "x")


@case("Store", points=2, task="4", after=[test_commands_are_applied])
def test_the_store_answers(submission):
    """All clients receive answers, and the answers are consistent with a single store."""
    runs = submission.runs(settings={"CLIENTS": 2, "OPERATIONS": 6}, devices=(5,), seeds=1)
    runs.satisfy(*outcomes(submission))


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


def last_of_each_class(events):
    """Return the last message of each class, since every further one multiplies the orders."""
    last_by_class = {type(event.message): event for event in events}
    return list(last_by_class.values())


def new_leader_gets_a_read(story):
    """A new leader has a put in its log, but does not know that the client has its answer.

    It has led before, so whatever it remembers of that term is misleading. Its only follower lacks
    the put, and so can confirm the leader with a refusal, which commits nothing.

    Returns a function that delays the commit a little longer, and then expects the answer.
    """
    cluster = Cluster(story)
    reader, writer = cluster.clients
    story.set_latency(SHORT_LATENCY)
    heir = cluster.elect_at_once(cluster.servers)
    cluster.do_at(heir, writer, "put", "x", "a")
    story.cut([heir])
    old = cluster.elect_at_once(cluster.without(heir))
    [follower] = cluster.without(old, heir)
    story.heal()

    before = cluster.state(old)

    def is_withheld(sent):
        if not isinstance(sent, AppendEntries) or sent.term != before.term:
            return False
        return sent.destination == follower or sent.leader_commit > before.last

    story.lose(
        is_withheld,
        f"server {old}'s AppendEntries to server {follower}, and those that announce a new commit",
    )
    cluster.do_at(old, writer, "put", "x", "b")
    story.cut([old])
    new = cluster.elect_at_once([heir, follower])
    [follower] = cluster.without(old, new)

    silence = story.lose(
        lambda sent: (sent.source, sent.destination) == (follower, new),
        f"the replies of server {follower}",
    )
    expect_answer = cluster.begin_at(new, reader, "get", "x")
    with story.told_as(f"the last replies of server {follower} are in transit after all"):
        story.wait(NO_TIMEOUT)  # The leader may wait for a heartbeat to ask whether it still leads.
        silence.end()
        story.repeat(last_of_each_class(silence.events), "these replies")
    story.reach(
        lambda devices: cluster.state(new).commit < cluster.state(old).commit,
        0,
        "the new leader does not know yet that the last put is committed",
    )

    def finish():
        acks = story.lose(is_ack, "the replies that confirm entries")
        story.wait(NO_TIMEOUT)
        acks.end()
        expect_answer()

    return finish


def deposed_leader_gets_a_read(story):
    """A leader has just been replaced, and replies from the time before are still on their way.

    They answer a heartbeat, or whatever it has sent for another get that is still pending. All this
    happens so fast that a lease would still be valid on the leader's own clock.

    Returns a function that gives the leader time to answer, although it must not.
    """
    cluster = Cluster(story)
    reader, writer, early_reader = cluster.clients
    story.set_latency(SHORT_LATENCY)
    old = cluster.elect_at_once(cluster.servers)
    others = cluster.without(old)
    elected_at = story.now
    cluster.do_at(old, writer, "put", "x", "a")
    cluster.do_at(old, reader, "get", "x")
    story.lose(
        lambda sent: sent.source in others and sent.destination == old,
        f"the other servers' messages to server {old}",
    )
    cluster.begin_at(old, early_reader, "get", "x")
    story.wait(SHORT_EXCHANGE)
    replies = story.sent(
        lambda sent: (sent.source, sent.destination) == (others[0], old), since=elected_at
    )

    story.lose(
        lambda sent: sent.source == old and sent.destination in others,
        f"server {old}'s messages to the other servers",
    )
    new = cluster.elect_at_once(others)
    cluster.do_at(new, writer, "put", "x", "b")
    cluster.begin_at(old, reader, "get", "x")
    with story.told_as(f"server {others[0]}'s replies from before this get are in transit"):
        story.wait(SHORT_EXCHANGE)
        story.repeat(last_of_each_class(replies), "these replies")
    return partial(story.wait, NO_TIMEOUT)


def check_read(submission, situation, clients):
    """Check a get that is pending at the end of a story, in all orders and then with the clock.

    The search lets no timer ring, which keeps it small. So an ordinary run also goes on from there,
    for servers that answer only at a heartbeat or never.
    """
    devices = 3 + clients
    settings = story_settings(clients)
    search = submission.schedules(
        story=situation,
        devices=devices,
        settings=settings,
        states=15,  # A server that blocks needs about 6. One that polls has many, and slow ones.
        timers=0,
        bounds=Bounds(most=1),  # The length of a timeout does not matter, because none expires.
    )
    search.satisfy("linearizable=store")

    def whole_story(story):
        finish = situation(story)
        finish()

    runs = submission.runs(
        story=whole_story, devices=(devices,), settings=settings, seeds=1, types=ASYNC
    )
    runs.satisfy("linearizable=store")


@case("Store", points=2, task="4", after=[test_the_store_answers])
def test_no_read_is_stale(submission):
    """A get sees every completed write, even if its leader is new or has just been replaced."""
    told(submission, stale_read, servers=(5,), clients=2)
    check_read(submission, new_leader_gets_a_read, clients=2)
    check_read(submission, deposed_leader_gets_a_read, clients=3)


def retries(story, cluster):
    first, second = cluster.clients
    leader = cluster.elect()
    cluster.do(first, "put", "x", "a")
    answered = cluster.begin(first, "append", "x", "b")
    story.repeat(2 * story.sent(of_kind(Request))[-1:], "this request")
    answered()
    story.lose(
        lambda sent: isinstance(sent, Reply) and sent.destination == first,
        f"the answers to client {first}",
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


def lost_answers(story, cluster):
    """A get and a put come again after another client's write, and at last after a restart."""
    first, second = cluster.clients
    cluster.elect()
    for operation in (("get", "x"), ("put", "x", "a"), ("append", "x", "b")):
        rule = story.lose(
            lambda sent: isinstance(sent, Reply) and sent.ok and sent.destination == first,
            f"the answers to client {first}",
        )
        answered = cluster.begin(first, *operation)
        story.reach(
            lambda devices, rule=rule: bool(rule.events), ANSWER_WITHIN, "an answer is lost"
        )
        cluster.do(second, "append", "x", "c")
        if operation[0] == "append":
            story.crash(*cluster.servers)
            story.restart(*cluster.servers)
        rule.end()
        answered()
    cluster.do(second, "get", "x")


def inherited(story, cluster):
    """A new leader has an operation that is not committed yet, and is asked for it again."""
    first, second = cluster.clients
    old = cluster.elect()
    acks = story.lose(is_ack, "the replies that confirm entries")
    story.cue(first, "ask_first", old)
    answered = cluster.begin(first, "append", "x", "a")
    story.wait(ROUND_TRIP)
    story.cut([old])

    def heirs(devices):
        leaders = cluster.leaders(cluster.without(old))
        return [new for new in leaders if any(entry.command for entry in cluster.state(new).log)]

    for new in story.reach(heirs, bounds.ELECT_WITHIN, "a new leader inherits an operation") or ():
        story.cue(second, "ask_first", new)
    other = cluster.begin(second, "append", "x", "b")
    story.wait(4 * given.PATIENCE)
    acks.end()
    answered()
    other()
    cluster.do(second, "get", "x")


def repeat_requests(story):
    """Repeat all appends: after a put that came again, they might look as if done once."""
    requests = story.sent(
        lambda sent: isinstance(sent, Request) and sent.operation.name == "append"
    )
    each = {(event.envelope.destination, event.message.operation): event for event in requests}
    story.repeat(each.values(), "all append requests")
    story.wait(ROUND_TRIP)


@case("Store", points=2, task="4", after=[test_the_store_answers])
def test_a_request_is_applied_once(submission):
    """A repeated request, even to a new leader, takes effect once and gets the same result."""
    told(submission, unusual_values, servers=(3,), clients=2)
    told(submission, lost_answers, servers=(3,), clients=2)
    told(submission, inherited, servers=(3,), clients=2)
    told(submission, retries, servers=(3,), clients=2)


@case("Store", points=2, task="4", after=[test_a_request_is_applied_once, test_servers_restart])
def test_the_store_survives_an_adversary(submission):
    """The store is linearizable under all faults, and every client is answered once they stop."""
    judge(submission, submission.stress(runs=6))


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
    refusals, agreed = [], set()
    for event in story.sent(of_kind(AppendReply), began):
        if event.message.success:
            agreed.add((event.device, event.message.term))
        elif (event.device, event.message.term) not in agreed:
            refusals.append(event)
    counts = Counter((event.device, event.message.term) for event in refusals)
    for server in behind:
        most = max((number for (who, _), number in counts.items() if who == server), default=0)
        story.expect(
            most <= bounds.MOST_REFUSALS,
            f"server {server} has caught up after at most {bounds.MOST_REFUSALS} refusals",
            f"server {server} has refused {most} AppendEntries from one leader",
            "what could a refusal tell the leader so that it can skip more than one entry?",
            about=lambda devices, server=server: about_refusals(refusals, server),
        )


@case("Replication", task="5", bonus=True, after=[test_commands_are_applied])
def test_catching_up_is_fast(submission):
    """A follower that is far behind or has many conflicts catches up after a few refusals."""
    told(submission, far_behind, rules=False)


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
        "every server takes its own snapshots and sets snapshot_index",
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
        cluster.repeat_in_vain([behind])
        repeat_requests(story)
        cluster.do(first, "get", "x")


def ask_once(story, clients, leader):
    """Let clients begin an operation each, of which only one request arrives, at a leader."""
    requests = story.lose(
        lambda sent: isinstance(sent, Request) and sent.source in clients,
        f"the requests from {story.name(*clients)}",
    )
    for client in clients:
        story.cue(client, "ask_first", leader)
        story.cue(client, "do", "append", "x", chr(ord("a") + client))
    story.repeat(requests.events, "their first requests")


def snapshot_in_a_wrong_log(story, cluster):
    """A former leader has other entries up to the last one of a snapshot, and after it."""
    old = cluster.elect()
    writer, *others = cluster.clients
    silence = story.lose(lambda sent: sent.source == old, f"the messages from server {old}")
    with story.told_as(f"server {old} receives {len(others)} operations"):
        ask_once(story, others, old)
        story.wait(ROUND_TRIP)
    silence.end()
    story.cut([old])
    story.cue(writer, "ask_first", cluster.elect(cluster.without(old)))
    with story.told_as("the others commit operations until their leader has a snapshot"):
        for _ in range(bounds.LONGEST_LOG + 1):
            if not any(
                story.device(one).snapshot_index for one in cluster.leaders(cluster.without(old))
            ):
                cluster.do(writer, "append", "x", "a")
        story.wait(1)
    length = cluster.state(old).last
    story.heal()
    story.lose(lambda sent: sent.source in others, "the requests from the first clients")
    story.reach(
        lambda devices: 0 < story.device(old).snapshot_index < length,
        bounds.time_to_agree(length),
        "a server with different entries takes a snapshot",
    )
    story.wait(ROUND_TRIP)
    story.crash(old)
    story.restart(old)
    cluster.promote(old)
    cluster.do(writer, "get", "x")


def entries_after_a_snapshot(story, cluster):
    """A follower gets a snapshot late, when it has the entries that this covers, and one more."""
    leader = cluster.elect()
    follower = cluster.without(leader)[0]
    heartbeat = story.sent(
        lambda sent: isinstance(sent, AppendEntries) and sent.destination == follower
    )[-1:]
    known = cluster.state(leader).last
    acks = story.lose(
        lambda sent: is_ack(sent) and sent.match_index > known, "the replies that confirm entries"
    )
    news = story.lose(
        lambda sent: (
            sent.destination == follower
            and (
                isinstance(sent, InstallSnapshot)
                or (isinstance(sent, AppendEntries) and sent.entries)
            )
        ),
        f"the entries and snapshots for server {follower}",
    )

    def wait(until):
        """Wait for something, while the follower goes on hearing its leader."""
        for _ in range(8):
            story.repeat(heartbeat, "an old heartbeat")
            if found := story.wait(NO_TIMEOUT, until):
                return found
        return None

    def confirmed(index):
        return lambda devices: [ack for ack in acks.events if ack.message.match_index >= index]

    with story.told_as(
        "the leader receives operations, commits all but the last, and takes a snapshot"
    ):
        *early, late = cluster.clients
        last = known + len(early)
        ask_once(story, early, leader)
        ack = wait(confirmed(last))
        ask_once(story, [late], leader)
        wait(confirmed(last + 1))
        entries = {str(event.message): event for event in news.events}
        story.repeat((ack or [])[:1], "a reply")
        snapshot = wait(
            lambda devices: [e for e in news.events if isinstance(e.message, InstallSnapshot)]
        )
    story.lose(lambda sent: sent.destination == follower, f"all messages to server {follower}")
    with story.told_as(f"the lost entries reach server {follower}"):
        for event in entries.values():
            story.repeat([event], "lost entries")
            story.wait(ROUND_TRIP / 4)

    def has_more(devices):
        state = cluster.state(follower)
        return snapshot and state.commit < snapshot[0].message.last_index < state.last

    if story.reach(has_more, 0, "a follower has more entries than a snapshot covers"):
        for _ in range(12):  # it has to keep the timer from ringing, too
            story.repeat(snapshot[:1], "the snapshot")
            story.wait(NO_TIMEOUT)


def lose_at(story, server, kind, what, which=lambda sent: True):
    """Lose some messages of a kind that a server sends or is sent; return the rule."""
    return story.lose(
        lambda sent: (
            isinstance(sent, kind) and server in (sent.source, sent.destination) and which(sent)
        ),
        f"{what} to and from server {server}",
    )


def keep_busy(cluster, leader, until):
    """Let the client do operations until something holds, or a log has to be too long."""
    for _ in range(bounds.LONGEST_LOG + 2):
        if until() or not cluster.state(leader).leads:
            return
        cluster.do(cluster.clients[0], "append", "x", "a")


def miss_a_snapshot_of_an_idle_leader(story, cluster, leader, follower, sent_snapshots):
    """A follower learns that a long log is committed only together with one more entry."""
    story.wait(1 + ROUND_TRIP)
    heartbeat = story.sent(
        lambda sent: isinstance(sent, AppendEntries) and sent.destination == follower
    )[-1:]
    lose = partial(lose_at, story, follower)
    last = cluster.state(leader).commit + bounds.LONGEST_LOG + 1
    lose(AppendEntries, "some AppendEntries", lambda sent: sent.leader_commit == last)
    acks = lose(
        AppendReply, "some successful replies", lambda one: is_ack(one) and one.match_index >= last
    )
    keep_busy(cluster, leader, lambda: cluster.state(leader).commit >= last)
    for _ in range(5):
        story.repeat(heartbeat, "an old heartbeat")
        if story.wait(NO_TIMEOUT, lambda devices: sent_snapshots.events):
            break
    acks.end()
    story.repeat([*heartbeat, *acks.events[-1:]], "an old heartbeat and the last reply")
    story.cue(cluster.clients[0], "do", "append", "x", "a")
    story.wait(NO_TIMEOUT)
    story.repeat(heartbeat, "an old heartbeat")


def snapshot_of_committed_entries(story, cluster):
    """A follower gets a snapshot late, when it has committed more, but its own one covers less.

    For that it has to take its snapshots at other indices than its leader, or only when it is idle.
    """
    leader = cluster.elect()
    follower = cluster.without(leader)[0]
    lose, work = partial(lose_at, story, follower), partial(keep_busy, cluster, leader)

    def covered(server=leader):
        return story.device(server).snapshot_index

    with story.told_as(
        f"the leader commits operations, and server {follower} hears about some of them late"
    ):
        lose(RequestVote, "the requests for votes")
        sent_snapshots = lose(InstallSnapshot, "the snapshots")
        news = lose(
            AppendEntries,
            "some AppendEntries",
            lambda sent: 0 < covered() <= sent.leader_commit < covered() + 2,
        )
        work(covered)
        if 0 < (first := covered()) < 3:
            return  # so frequent snapshots leave no index between them
        work(lambda: cluster.state(leader).commit >= first + 2)
        news.end()
        story.wait(ROUND_TRIP, lambda devices: covered(follower) > 0)
    with story.told_as(f"the leader's next snapshot is lost, and server {follower} commits more"):
        if first:
            acks = lose(AppendReply, "the successful replies", is_ack)
            work(lambda: covered() > first)
            story.wait(NO_TIMEOUT)
            acks.end()
            story.repeat(acks.events[-2:], "the last replies")
            last = cluster.state(leader).commit
            work(lambda: cluster.state(leader).commit > last)
        else:
            miss_a_snapshot_of_an_idle_leader(story, cluster, leader, follower, sent_snapshots)

    def is_between(devices):
        state, events = cluster.state(follower), sent_snapshots.events
        return [event for event in events if state.start < event.message.last_index < state.commit]

    situation = "a snapshot ends between a follower's own snapshot and its commit index"
    if late := story.reach(is_between, 2 * ROUND_TRIP, situation):
        story.repeat(late[:1], "the lost snapshot")
        story.wait(ROUND_TRIP)


@case("CompactStore", points=2, task="6", bonus=True, after=[test_the_store_survives_an_adversary])
def test_snapshots(submission):
    """Logs stay short, and a lagging or restarted server recovers its state from a snapshot."""
    told(submission, snapshots, servers=(3,), clients=2)
    told(submission, entries_after_a_snapshot, servers=(3,), clients=bounds.LONGEST_LOG + 2)
    told(submission, snapshot_of_committed_entries, servers=(3,), clients=1)
    told(submission, snapshot_in_a_wrong_log, servers=(3,), clients=bounds.LONGEST_LOG + 4)
    judge(submission, submission.stress(runs=4, settings={"OPERATIONS": 8}))

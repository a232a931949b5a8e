"""Lecture 6: consensus. The King algorithm is the task; kings that lie and Paxos go further."""

from contextlib import suppress
from dataclasses import replace
from functools import partial
from random import Random

from emulators.api.lectures import Limits, Missing, about, consensus, frozen, peek
from emulators.api.suites import (
    Adversary,
    CouldNotRun,
    Failed,
    NotAsked,
    NotYetImplemented,
    byzantine,
    case,
    graded_run,
)
from lectures.lecture06_consensus import original_properties as original
from lectures.lecture06_consensus.paxos_safety import KeptPromises, SafeProposals

APART = {"judged_apart": "consensus_reached"}  # it raises where two decide differently
LONG = {"types": ("async",), "max_time": 60, "max_messages": 20_000, **APART}
MANY = {**LONG, "max_messages": 120_000}
LATE = {**LONG, "latency": (0, 1)}
ROUNDS = {"types": ("sync",), "max_rounds": 100, "max_messages": 20_000, **APART}
TEN_VALUES = {"NUMBER_OF_VALUES": 10}  # as in the template, whatever the student has made of it
LONGEST_WAIT = 15  # seconds that a story waits for a proposer
SIDES = [[0, 1, 2], [3, 4]]  # of a partition
ATTACKED = Limits(rounds=200, time=100, messages=20_000)
STEPS = ("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage")
RULES = ("proposer_rules", "acceptor_rules")
DECIDED = ("agreement", "validity", "termination")
INVARIANTS = {"proposer_rules": SafeProposals, "acceptor_rules": KeptPromises}
# Most rules of King matter only against a liar, so only the cases that try many liars can tell
# whether a broken rule is harmless. In the others, the rules at most explain a failure.
IGNORE = "ignore"
EXPLAIN = "explain"
REQUIRE = "require"
ROLES = (
    "Proposer.check_prepare",
    "Proposer.handle_promise",
    "Proposer.handle_accept",
    "Acceptor.handle_prepare",
    "Acceptor.handle_request_accept",
)


def few_values(submission, number=2):
    """Options: so many values are proposed only, so that votes are close."""
    if submission.is_original:  # it has no constant for that
        return {"decisions": lambda size, seed: Random(seed).choices(range(number), k=2 * size)}
    return {"settings": {"NUMBER_OF_VALUES": number}}


def all_propose(number):
    """The first random numbers: twice for each device, in case `run` draws a value of its own."""
    return lambda devices, seed: [number] * 2 * devices


def all_propose_alike(devices, seed):
    """The same with 0 or 1, which a liar says too."""
    return all_propose(seed % 2)(devices, seed)


def all_propose_more_than_one(devices, seed):
    """The same with a value that no liar says, also where a liar draws many numbers."""
    return [2 + seed % 8] * 10 * devices


def split_evenly(devices, seed):
    """The first random numbers: the devices propose 0 and 1 in turn."""
    return [0, 1] * devices


def unanimous(submission):
    """Options: all devices propose the same value, which no liar says."""
    settings = {} if submission.is_original else TEN_VALUES
    return {"decisions": all_propose_more_than_one, "settings": settings}


def trial(submission, devices, number, *checks):
    """A run that is only looked at, in which all propose one value."""
    runs = replace(submission, seeds=1).runs(
        devices=(devices,), decisions=all_propose(number), checks=checks, **ROUNDS
    )
    return next(iter(runs))


def lies(submission):
    """The fields in which the votes travel, each with two values for a liar to put there.

    Such a field is called `value`, or else it is seen to change with what the devices propose.
    """
    sent = [{}, {}]
    for number, fields in enumerate(sent):
        for _, message in trial(submission, 5, number).messages():
            for name, value in content(message).items():
                last = value[-1] if isinstance(value, (list, tuple)) and value else value
                if type(last) in (bool, int, float, str):
                    fields.setdefault(f"{type(message).__name__}.{name}", set()).add(last)
    found = {}
    for name in sorted(sent[0].keys() & sent[1].keys()):
        if name.endswith((".value", "._value")) or sent[0][name] != sent[1][name]:
            first, *others = sorted(sent[0][name] | sent[1][name], key=repr)
            other = others[-1] if others else f"not {first}"
            found[name] = [first, other] if type(first) is str else [*map(type(first), (0, 1))]
    if not found:
        raise Missing("the message with a vote", "value", "number or text in a field value")
    return found


def content(message):
    """What a message says, whoever it is from and for."""
    fields = vars(message).items()
    return {name: value for name, value in fields if name not in ("_source", "_destination")}


def liars(kind, values, *devices, **options):
    """A scenario: these devices are liars of a class, who say the `values`."""
    return {
        "byzantine": [
            {"device": device, "class": kind, "values": values, **options} for device in devices
        ]
    }


def satisfy_king(runs, guarantees, rules):
    """Check runs of King. `rules` says what a broken rule means in this case."""
    if rules == IGNORE:
        runs.satisfy(*guarantees)
        return
    if rules == EXPLAIN:
        with suppress(Failed):  # if the guarantees hold, the rules do not matter
            replace(runs, shown=False, until_failure=True).satisfy(*guarantees)
            return
        # A broken rule is closer to the mistake, so report it, if the rules can follow the program.
        with suppress(CouldNotRun):
            runs.satisfy(rules=["king_rules"])
    runs.satisfy(*guarantees, rules=["king_rules"])


def among_the_honest(submission, *kinds, faulty=(), devices, also=(), rules=EXPLAIN, **options):
    """Judge runs in rounds by properties of consensus; return whether they had anything to judge.

    Only the original template can leave nothing: its devices may choose their values as they like,
    and one of them may be a liar already.
    """
    runs = partial(submission.runs, **ROUNDS, **options)
    if not submission.is_original:
        # Three devices have one phase. Beside a liar, some seed has the mistake in the first one.
        smaller = {"devices": devices[:1], "seeds": 30} if faulty else {"devices": (3, 4)}
        judged = runs(devices=devices, smaller=[smaller])
        satisfy_king(judged, [*also, *(kind(faulty=faulty) for kind in kinds)], rules)
        return True
    is_judged = False
    for size in devices:
        own = original.seen_to_lie(trial(submission, size, 1))
        observed = (getattr(original, kind.__name__)(faulty, own, True) for kind in kinds)
        try:
            runs(devices=(size,)).satisfy(*also, *observed)
            is_judged = True
        except CouldNotRun as idle:
            if not idle.happened.startswith("nothing to judge"):
                raise
    return is_judged


def attacked(submission, **options):
    """Runs against the adversary, in which properties tell of a disagreement."""
    stress = submission.stress(limits=ATTACKED, **options)
    return replace(stress, plain=replace(stress.plain, **APART))


class DecidesWhatItHasHeard(consensus.Consensus):
    """Property of a run in which the devices of `SIDES` cannot reach each other.

    Only `values` are checked, because a device may also get a default value or a lie.
    """

    name = "decides_what_it_has_heard"
    sentence = "A device learns the values of others only from messages."

    def __init__(self, values):
        super().__init__()
        self._values = values

    def judge(self, decided):
        for device, value in decided:
            side = next(side for side in SIDES if device in side)
            is_foreign = all(self.proposals.get(member) != value for member in side)
            if is_foreign and value in self._values:
                self.violated(
                    f"device {device} decides {value}, but no message can reach it from any "
                    f"device that proposed {value}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )


def require_messages(submission):
    """Fail a program whose devices agree through the class variables of their application.

    A partition is more than King survives, so nothing else counts in this run, not even a failure.
    """
    if submission.is_original:  # its devices may choose their values
        return
    default = submission.constant("DEFAULT_VALUE", 0)
    first, second = [value for value in (7, 4, 5) if value != default][:2]
    runs = replace(submission, seeds=1).runs(
        types=("sync",),
        devices=(5,),
        network={"partition": [{"groups": SIDES}]},
        decisions=lambda devices, seed: [first] * 3 + [second] * 2,
        settings=TEN_VALUES,
        max_rounds=20,
        max_messages=2_000,
    )
    run = graded_run(runs.configs[0], [DecidesWhatItHasHeard((first, second))])
    for violation in run.violations:
        if violation.property == DecidesWhatItHasHeard.name:
            raise runs.blame(run, violation=violation)


AGREE = (consensus.Agreement, consensus.Decision)
CONSENSUS = (*AGREE, consensus.ByzantineIntegrity)
HAS_A_LIAR = "the original course asks for one liar, and this file already has one"


# -- given


@case(
    ("FResilientConsensus", "SingleByzantine"),
    given=True,
    hint="the docstring in lectures/lecture06_consensus/given.py describes the algorithm",
)
def test_what_is_given_decides(submission):
    """{algorithm}: without faults, all devices decide the same value."""
    names = ("agreement", "termination")
    submission.runs(devices=(4, 5, 7), seeds=5, **ROUNDS).satisfy(*names)


# -- task 1: King


@case("King", task="1.2", hint="tell the application: consensus_reached(value)")
def test_king_decides(submission):
    """King: every device hears the others, and decides."""
    among_the_honest(
        submission,
        consensus.Decision,
        also=[everybody_listens],
        rules=IGNORE,
        devices=(5, 6, 9),
        seeds=2,
    )


def everybody_listens(run):
    """Every device hears what most of the others propose."""
    heard = {device: {device} for device in range(run.config.devices)}
    for event in run.trace.of("receive"):
        heard[event.device].add(event.envelope.sender)
    deaf = [device for device, others in heard.items() if 2 * len(others) <= len(heard)]
    if not deaf:
        return None
    others = len(heard[deaf[0]]) - 1
    unheard = [event for event in run.trace.of("send") if event.device not in heard[deaf[0]]]
    unread = [event for event in unheard if event.envelope.destination == deaf[0]][:1]
    silent = min(heard.keys() - heard[deaf[0]])
    return run.wrong(
        f"device {deaf[0]} receives messages from {others} of the {len(heard) - 1} others",
        hint="more messages were sent to it: wait for the next round, then receive all of them"
        if unread
        else "the other devices send it nothing",
        at_end=True,
        about=[*map(about.ignored, unread), about.device(deaf[0] if unread else silent)],
    )


@case(
    "King",
    points=2,
    task="1.2",
    after=[test_king_decides],
    hint="when is a device sure enough to keep its majority value, and what does it adopt "
    "otherwise?",
)
def test_king_agrees(submission):
    """King: all devices decide the same value, which is their proposal if that is unanimous."""
    valid = [] if submission.is_original else [consensus.Validity]
    among_the_honest(submission, *AGREE, *valid, devices=(5, 6, 9, 13), seeds=6)
    alike = {"devices": (5, 9), "seeds": 2, **unanimous(submission)}
    among_the_honest(submission, consensus.ByzantineIntegrity, **alike)
    require_messages(submission)


@case(
    "King",
    task="1.4",
    after=[test_king_agrees],
    hint="are there f + 1 phases, and does a value with more than n/2 + f votes always stay?",
)
def test_king_keeps_what_all_propose(submission):
    """King: if all honest devices propose the same value, they decide it despite the liars.
    If they do not, they still agree.
    """
    kept = partial(among_the_honest, submission, consensus.ByzantineIntegrity)
    values = lies(submission)

    def divides(liar):
        return {"faulty": [liar], "network": liars(byzantine.Divider, values, liar)}

    alike = {"seeds": 2, "decisions": all_propose_alike}
    judged = [kept(devices=(5, 9), **divides(liar), **alike) for liar in (0, 1, 4)]
    judged += [kept(devices=(5,), **divides(liar), **alike) for liar in (2, 3)]
    two = {"faulty": (0, 1), "network": liars(byzantine.Stubborn, values, 0, 1)}
    judged.append(kept(devices=(10,), seeds=2, **two, **few_values(submission, 1)))
    if not any(judged):
        raise NotAsked(
            "the original course lets devices choose their values, and these devices "
            "never all proposed the same one"
        )
    # A single vote also keeps what all propose, with one king or none, but a liar can split it.
    for liar in range(5):
        split = {"devices": (5,), "seeds": 1, "decisions": split_evenly}
        among_the_honest(submission, *AGREE, **divides(liar), **split)
    require_messages(submission)


@case(
    "King",
    points=2,
    task="1.3",
    after=[test_king_keeps_what_all_propose],
    hint="n/2 + f: how many of the votes for a value may be lies?",
)
def test_king_agrees_though_a_device_lies(submission):
    """King: the honest devices decide the same value no matter who lies, even the king."""
    values = lies(submission)
    agree = partial(
        among_the_honest, submission, *CONSENSUS, rules=REQUIRE, **few_values(submission)
    )

    def though(*kings, **options):
        network = liars(byzantine.TwoFaced, values, *kings, probability=0.7)
        return agree(faulty=kings, network=network, **options)

    def whoever_lies(seeds):
        judged = [though(king, devices=(5, 6, 7), seeds=seeds) for king in (0, 1)]
        judged += [though(other, devices=(5, 6, 7), seeds=seeds // 3) for other in (2, 3, 4)]
        if not submission.is_original:  # there f may be fixed at 1
            for pair in ((0, 1), (2, 5)):
                though(*pair, devices=(9, 10), seeds=seeds // 3)
        if not any(judged):
            raise NotAsked(HAS_A_LIAR)

    # The rules show a mistake in a few runs. A program that does not follow them has to disagree.
    can_be_followed = "king_rules" in trial(submission, 5, 1, "king_rules").judged
    if can_be_followed:
        whoever_lies(seeds=10)
    if not can_be_followed or submission.has_broken_a_rule:
        whoever_lies(seeds=40)
    require_messages(submission)


@case(
    "King",
    task="1.3",
    after=[test_king_agrees_though_a_device_lies],
    hint="check `source`: only one vote per device counts, and in round 2 only the king's",
)
def test_only_the_king_is_heard_in_its_round(submission):
    """King: the honest devices agree even if a liar votes twice or speaks out of turn."""
    if not submission.is_original:
        attacked(submission, runs=60).satisfy(*CONSENSUS, rules=["king_rules"])
        if submission.has_broken_a_rule:  # few lies turn a broken rule into a disagreement
            attacked(submission, runs=300, devices=(5, 6)).satisfy(*CONSENSUS)
        require_messages(submission)
        return
    liar = min(original.seen_to_lie(trial(submission, 5, 1)), default=4)
    options = {
        "network": liars(byzantine.Pretender, lies(submission), liar),
        **few_values(submission),
    }
    try:
        if not among_the_honest(
            submission, *AGREE, faulty=[liar], devices=(5, 6), seeds=20, **options
        ):
            raise NotAsked(HAS_A_LIAR)
    except Failed as failed:
        if failed.expected != consensus.Agreement.sentence:
            raise NotAsked(
                "the original course expects one vote per device, and these devices get "
                "stuck when they receive other messages"
            ) from None
        happened = f"device {liar} lies, and also sends in another king's round"
        hint = "in round 2 only the message whose `source` is the king counts"
        raise Failed(
            f"{happened}: {failed.happened}", failed.expected, hint, failed.evidence
        ) from None


@case(
    "ByzantineKing",
    bonus=True,
    task="1b",
    hint="device 0 uses lie_to_all, and does not report a decision",
)
def test_a_byzantine_king(submission):
    """ByzantineKing: device 0 lies, but the others still decide the same value."""
    others = partial(among_the_honest, submission, faulty=[0])
    others(*AGREE, also=[device_0_lies], devices=(5, 6, 9), seeds=4)
    others(consensus.ByzantineIntegrity, devices=(5, 9), seeds=2, **unanimous(submission))
    if submission.is_original:  # there f may be fixed at 1
        return
    # Nine devices survive a second liar, so no device is trusted because of its index.
    values = lies(submission)
    for liar in (1, 2, 8):
        network = liars(byzantine.Divider, values, liar)
        beside = partial(others, faulty=[0, liar], network=network, devices=(9,), seeds=1)
        beside(*CONSENSUS, **unanimous(submission))
        beside(*AGREE, decisions=split_evenly)
    require_messages(submission)


def device_0_lies(run):
    """Device 0 tells different devices different things in one round, or some of them nothing."""
    told = {}
    for event, message in run.messages():
        if event.device == 0:
            told.setdefault(event.time, {})[message.destination] = frozen(content(message))
    for words in told.values():
        if len(set(words.values())) > 1 or len(words) < run.config.devices - 1:
            return None
    first = [about.message(event) for event in run.trace.of("send") if event.device == 0][:1]
    reason = "device 0 sends the same value to all devices, although it is meant to lie"
    return run.wrong(reason, about=first or about.device(0))


@case(
    "AsyncKing",
    bonus=True,
    points=2,
    task="1c",
    hint="label each message with its phase and round, and keep messages that arrive too early",
)
def test_a_king_without_rounds(submission):
    """AsyncKing: in async, all devices decide the same value, even if messages are late."""
    many = {"NUMBER_OF_VALUES": (10,)}  # of votes that are tied, each device may take another
    few = {"devices": (3, 4), "seeds": 10, **LATE}
    late = attacked(submission, runs=30, devices=(4, 5, 9), constants=many, smaller=[few])
    late.satisfy(*AGREE, ValidityOfWhatIsRead if submission.is_original else consensus.Validity)
    require_messages(submission)
    if not submission.is_original:  # there devices may choose their values
        require_no_dictator(submission)


class IsOutvoted(consensus.Consensus):
    """Property of a run in which one device alone proposes `value`."""

    name = "is_outvoted"
    sentence = "No device decides for all."

    def __init__(self, device, value):
        super().__init__()
        self._device, self._value = device, value

    def judge(self, decided):
        for device, value in decided:
            if value == self._value:
                self.violated(
                    f"device {self._device} decides for all: its proposal beats four equal ones, "
                    "whether it is smaller or larger",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )


def require_no_dictator(submission):
    """Fail a program in which one device always gets its way.

    Deciding the smallest or the largest proposal is correct, so a device has to win with both.
    """

    def run_won_by(outsider, value):
        proposals = [value if device == outsider else 5 for device in range(5)]
        runs = replace(submission, seeds=1).runs(
            devices=(5,), decisions=lambda devices, seed: proposals, settings=TEN_VALUES, **LONG
        )
        run = graded_run(runs.configs[0], [IsOutvoted(outsider, value)])
        wins = [violation for violation in run.violations if violation.property == IsOutvoted.name]
        return (runs, run, wins[0]) if wins else None

    for outsider in range(5):
        if run_won_by(outsider, 1) and (won := run_won_by(outsider, 9)):
            runs, run, violation = won
            raise runs.blame(run, violation=violation)


class ValidityOfWhatIsRead(consensus.Validity):
    """Validity for the original template, on which a device may choose its value as it likes."""

    requires_reading = False


# -- bonus: Paxos


def paxos_runs(submission, devices, decide=False, **options):
    """Runs of Paxos in which it can do right; `decide`: it matters who decides what.

    On the original template half of the acceptors are a majority, which is wrong for an even number
    of them, and a learner believes the first of them: neither is the student's mistake.
    """
    if submission.is_original:
        devices = [size for size in devices if size % 2] or devices
        options |= {"decisions": all_propose(3)} if decide else {}
    else:
        options["smaller"] = [{"devices": (3,), "seeds": 8}]
    return submission.runs(devices=devices, **options)


def late_paxos(submission, runs):
    """Runs of Paxos in which the adversary holds messages back."""
    devices = (3, 5) if submission.is_original else (2, 3, 4, 5)
    return attacked(submission, runs=runs, faults=("delay",), devices=devices)


def few_requests_arrive(story):
    """Tries fail, so that numbers grow and acceptors have accepted different values."""
    story.hold(
        lambda message: peek.is_a(message, "RequestAcceptMessage") and story.random.random() < 0.8,
        "four out of five accept requests",
    )
    story.hold(
        lambda message: peek.is_a(message, "PromiseMessage") and story.random.random() < 0.2,
        "one out of five promises",
    )
    story.wait(8)
    story.heal()
    story.wait(2)


def in_vain(submission, seeds):
    """Runs of Paxos with many tries."""
    options = {"devices": (3, 5, 7), "seeds": seeds, **LONG}
    return submission.runs(story=few_requests_arrive, **options)


def hold_from(story, device, kind, what):
    """Hold back the messages of one kind that a device sends, and return the rule."""
    return story.hold(
        lambda message: peek.is_a(message, kind) and message.source == device,
        f"the {what} of device {device}",
    )


def is_accept_request_to_another(message):
    return peek.is_a(message, "RequestAcceptMessage") and message.destination != message.source


def hold_prepares(story):
    """Hold back all prepare requests, and return the rule for each device."""
    return {
        device.index: hold_from(story, device.index, "PrepareMessage", "prepare requests")
        for device in story.devices
    }


def next_proposer(story, prepares):
    """Return the waiting proposer with the smallest number, or None if none asks for promises.

    `prepares` maps each proposer that has not had its turn to the rule that holds it back.
    """

    def waiting_proposers(devices):
        return [device for device, rule in prepares.items() if rule.events]

    def latest_number(device):
        return prepares[device].events[-1].envelope.required("uid")

    story.wait(0.2, until=lambda devices: len(waiting_proposers(devices)) == len(prepares))
    waiting = story.reach(waiting_proposers, LONGEST_WAIT, "a proposer asks for promises")
    return min(waiting, key=latest_number) if waiting else None


def take_turn(story, proposer, prepares, requests):
    """Let a proposer's prepare requests through until it proposes, and return whether it does.

    `requests` is a rule that catches at least one of its accept requests.
    """

    def has_proposed(devices):
        return any(event.device == proposer for event in requests.events)

    prepares.pop(proposer).end()
    if not story.reach(has_proposed, LONGEST_WAIT, "a value is proposed"):
        return False
    hold_from(story, proposer, "PrepareMessage", "prepare requests")
    return True


def proposers_duel(turns):
    """Return a story in which so many proposers get a value accepted, but only by themselves.

    At its end, their accept requests are in transit, and so are the prepare requests of a rival.
    """

    def prepares_and_accepts_cross(story):
        story.set_latency(0.001)  # so that a turn is over before its proposer times out
        requests = story.hold(is_accept_request_to_another, "accept requests to other devices")
        prepares = hold_prepares(story)
        for _ in range(turns):
            proposer = next_proposer(story, prepares)
            if proposer is None or not take_turn(story, proposer, prepares, requests):
                return
            # The next proposer must not hear of this value, so that it proposes another one.
            hold_from(story, proposer, "PromiseMessage", "promises")
        story.wait(0.1)  # The last proposer accepts its own value.

    return prepares_and_accepts_cross


def search_duels(submission, *guarantees):
    """Check many orders in which the messages of dueling proposers can arrive.

    The orders are random. A device counts rounds and reads its whole inbox at once, so a
    breadth-first search would not get beyond the first few messages.
    """
    duels = partial(
        submission.schedules,
        devices=3,
        settings=TEN_VALUES,
        decisions=(7, 0, 4),  # The newer of two accepted values is the smaller one, and is 0.
        states=0,
    )
    stories = [proposers_duel(turns=1), proposers_duel(turns=2)]
    for story in stories:
        duels(story=story, moves=4_000).satisfy(*guarantees, rules=RULES)
    if submission.has_broken_a_rule:  # It takes more orders to see whether that does harm.
        for story in stories:
            duels(story=story, moves=12_000).satisfy(*guarantees)


def hold_promises(story, senders, proposer):
    """Hold back the promises that some devices send to a proposer."""

    def is_meant(message):
        is_on_link = message.source in senders and message.destination == proposer
        return is_on_link and peek.is_a(message, "PromiseMessage")

    story.hold(is_meant, f"the promises of {story.name(*senders)} to device {proposer}")


def the_chosen_value_is_outnumbered(story):
    """Two of five acceptors accept one value, and then the other three choose another.

    A third proposer hears of the old value twice, and of the chosen one only once.
    """
    story.set_latency(0.001)  # so that a turn is over before its proposer times out
    story.hold(lambda message: peek.is_a(message, "AcceptMessage"), "all acceptances")
    prepares = hold_prepares(story)
    first = next_proposer(story, prepares)
    if first is None:
        return
    partner = (first + 1) % 5
    del prepares[partner]  # It never gets a turn.
    minority = {first, partner}
    majority = set(range(5)) - minority

    def is_request_to_other_side(message):
        is_crossing = (message.source in minority) != (message.destination in minority)
        return is_crossing and peek.is_a(message, "RequestAcceptMessage")

    sides = f"{story.name(*minority)} and the others"
    requests = story.hold(is_request_to_other_side, f"accept requests between {sides}")
    if not take_turn(story, first, prepares, requests):
        return

    second = next_proposer(story, prepares)
    if second is None:
        return
    hold_promises(story, minority, second)
    if not take_turn(story, second, prepares, requests):
        return

    third = next_proposer(story, prepares)
    if third is None:
        return
    hold_promises(story, majority - {third}, third)
    take_turn(story, third, prepares, requests)


def outnumbered(submission):
    """A run of Paxos in which most promises report a value that is not the newest."""
    return submission.runs(
        story=the_chosen_value_is_outnumbered,
        devices=(5,),
        seeds=1,
        settings=TEN_VALUES,
        decisions=lambda devices, seed: range(devices),  # Each device prefers another value.
        **LONG,
    )


class CrashesTheRival(Adversary):
    """For ten seconds the messages of some kinds are late, all that go to one device, and in the
    end the promises.

    Then the device with the largest number crashes, and the others have to try once more.
    """

    def __init__(self, late):
        self.late, self.largest = late, None

    def begin(self):
        """Plan when promises begin to be late, and the crash."""
        self.after(5, lambda: setattr(self, "late", (*self.late, "PromiseMessage")))
        self.after(10, self.strike)

    def on_send(self, event):
        """Hold a message back, and note the largest number."""
        message, rival = event.envelope, self.run.seed % len(self.run.ids)
        if message.is_a("PrepareMessage"):
            attempt = message.field("uid"), event.device
            self.largest = max(attempt, self.largest or attempt)
        is_late = self.late and (message.is_a(*self.late) or message.destination == rival)
        is_near = message.destination == (event.device + 1) % len(self.run.ids)
        is_spared = is_near and message.is_a("RequestAcceptMessage")  # a minority accepts
        if is_late and message.destination != event.device and not is_spared:
            self.hold(event)

    def strike(self):
        """Crash the device with the largest number, and let all messages go on."""
        self.late = ()
        if self.largest:
            self.crash(self.largest[1])
        self.release()


class CrashesTheFirstProposer(Adversary):
    """Crashes the device that makes the first attempt, as soon as it has sent one message."""

    def __init__(self):
        self.has_struck = False

    def on_send(self, event):
        if not self.has_struck and event.envelope.is_a("PrepareMessage", "RequestAcceptMessage"):
            self.has_struck = True
            self.crash(event.device)


def a_rival_proposes(run):
    """Every device is a proposer: if the first one crashes, another one makes an attempt."""
    crashed = {event.device for event in run.trace.of("crash")}
    if {event.device for event, _ in run.messages(of="PrepareMessage")} - crashed:
        return None
    return run.wrong(
        "no device asks for a promise after the first proposer has crashed",
        *run.trace.of("crash"),
        about=about.missing(None, "PrepareMessage"),
    )


def require_rivals(submission):
    """Fail a program with a single proposer, which keeps all rules because it has no rival."""
    if not submission.is_original:  # that course does not ask for more than one attempt
        runs = submission.runs(devices=(3,), seeds=1, adversary=CrashesTheFirstProposer, **LONG)
        runs.satisfy(a_rival_proposes)


def satisfy_paxos(submission, runs, *guarantees, rules):
    """Check runs. Whatever breaks one of the rules must still keep the invariant behind it."""
    if not submission.has_broken_a_rule:
        runs.satisfy(*guarantees, rules=rules)
    if submission.has_broken_a_rule:
        runs.satisfy(*(INVARIANTS[rule] for rule in rules), *guarantees)


def unless_sent(run, kind, reason):
    """What is wrong if no message of a kind is sent: it is about the step that Paxos stops at."""
    if any(run.messages(of=kind)):
        return None
    sent = [event.envelope for event in run.trace.of("send")]
    first = next(step for step in STEPS if not any(one.is_a(step) for one in sent))
    return run.wrong(reason, about=about.missing(None, first))


def something_is_accepted(run):
    """A value is proposed, and acceptors accept it."""
    return unless_sent(run, "AcceptMessage", "nobody accepts a value")


@case(
    "PAXOS",
    bonus=True,
    task="2.2",
    parts=ROLES,
    hint="with k acceptors device i can use the numbers i, k + i, 2k + i, …",
)
def test_paxos_numbers_are_unique(submission):
    """PAXOS: no two proposers use the same number."""
    paxos_runs(submission, (2, 3, 5, 11), seeds=3, **LONG).satisfy(
        "own_numbers", proposals_are_made
    )
    if not submission.is_original:
        in_vain(submission, 1).satisfy("own_numbers")
    require_rivals(submission)


def proposals_are_made(run):
    """Somebody asks for promises."""
    return unless_sent(run, "PrepareMessage", "nobody asks for a promise")


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    hint="once a majority has promised, whose value must be proposed?",
)
def test_paxos_proposers_follow_the_rules(submission):
    """PAXOS: a proposer waits for a majority of promises, and proposes their newest value.

    A wrong proposer is often lucky: so it is judged by what it does, and not by what comes of it.
    """
    satisfy = partial(satisfy_paxos, submission, rules=["proposer_rules"])
    if submission.is_original:  # there nobody stays to tell a late proposer what was accepted
        satisfy(late_paxos(submission, 100), a_value_is_proposed)
        satisfy(submission.runs(devices=(5,), seeds=120, **LATE))
        return
    satisfy(late_paxos(submission, 30), "validity", a_value_is_proposed)
    satisfy(in_vain(submission, 8))
    if submission.has_broken_a_rule:  # it takes more runs to see whether that does harm
        satisfy(in_vain(replace(submission, first=submission.first + 8), 16))
    require_rivals(submission)
    satisfy(outnumbered(submission))


def a_value_is_proposed(run):
    """Somebody asks to accept a value."""
    return unless_sent(run, "RequestAcceptMessage", "nobody asks to accept a value")


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    after=[test_paxos_numbers_are_unique, test_paxos_proposers_follow_the_rules],
    hint="follow one attempt: who promises, who proposes, and who accepts?",
)
def test_paxos_chooses_one_value(submission):
    """PAXOS: only one value is ever accepted by a majority, and it was proposed."""
    late = late_paxos(submission, 80 if submission.is_original else 30)
    if submission.is_original:
        late.satisfy("one_value_chosen", "acceptor_rules", something_is_accepted)
        return
    satisfy = partial(satisfy_paxos, submission)
    satisfy(late, "one_value_chosen", something_is_accepted, rules=["acceptor_rules"])
    safe = ("one_value_chosen", "agreement", "validity", "own_numbers")
    satisfy(in_vain(submission, 3), *safe, rules=RULES)
    with_own_clocks = submission.stress(runs=60, limits=ATTACKED)
    satisfy(with_own_clocks, *safe, rules=RULES)
    search_duels(submission, *safe)
    require_rivals(submission)


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    after=[test_paxos_numbers_are_unique, test_paxos_chooses_one_value],
    hint="a rejected proposer receives no answer, so it needs a timeout, which should be "
    "partly random",
)
def test_paxos_decides(submission):
    """PAXOS: every device eventually decides."""
    decided = ("termination",) if submission.is_original else DECIDED
    paxos_runs(submission, (2, 3, 5), decide=True, seeds=8, **LONG).satisfy(*decided)
    if not submission.is_original:  # a first request may come too late for everybody
        paxos_runs(submission, (3, 4, 5), seeds=12, **LATE).satisfy(*decided)


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=ROLES,
    after=[test_paxos_decides],
    hint="many proposers interrupt each other: let the timeout grow, or draw it from a wide range",
)
def test_paxos_decides_among_many(submission):
    """PAXOS: 20 and 30 devices in async decide, too."""
    decided = ("agreement", "termination") if submission.is_original else DECIDED
    paxos_runs(submission, (20, 30), decide=True, seeds=1, **MANY).satisfy(*decided)


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=ROLES,
    after=[test_paxos_decides],
    hint="a majority is enough: are you waiting for a device that will never answer?",
)
def test_paxos_survives_a_crash(submission):
    """PAXOS: when one of five devices fails, at any time, the others decide the same value."""
    runs = partial(paxos_runs, submission, (5,), decide=True, seeds=8, **LONG)
    promised = ("one_value_chosen", *DECIDED)
    try:
        for network in (any_crashes, the_largest_crashes_early):
            runs(network=network).satisfy(*promised)
    except Failed as failed:
        if failed.expected != consensus.Decision.sentence or not submission.is_original:
            raise
        runs(network={"crash": [{"device": 2, "at": "0r"}]}).satisfy(*promised)  # needs one try
        raise NotYetImplemented(
            "the original course does not require a second attempt; when a proposer "
            f"fails, {failed.happened}"
        ) from None
    for late in () if submission.is_original else (("PromiseMessage",), STEPS[2:]):
        rival = partial(CrashesTheRival, late)
        attacks = runs(adversary=rival, seeds=3, max_time=300)
        satisfy_paxos(submission, attacks, *promised, rules=RULES)


def any_crashes(devices, seed):
    """A scenario: one device fails at some time."""
    return {"crash": [{"device": seed % devices, "at": f"{seed}r"}]}


def the_largest_crashes_early(devices, seed):
    """A scenario: the proposer with the largest first number fails in its first try."""
    return {"crash": [{"device": devices - 1, "at": f"{1 + seed % 4}r"}]}

"""Lecture 21: shards that move, and transactions across them.

The cases check what clients are told. They know only the messages to and from the provided devices,
so a student may push or pull shards, and design any messages between the groups. Once a result is
wrong, `check` looks inside the groups, and reports the turn in which the mistake is made.

The first cases of tasks 1 to 3 require that the data really is spread over the groups. All others
need them, so one central server earns nothing. They ask for little else, so a slip costs less.
"""

from functools import partial
from itertools import combinations, takewhile
from random import Random

from emulators.api.lectures import CannotTell, Limits, about, parts, peek
from emulators.api.suites import Adversary, Failed, case, every_case
from lectures.lecture21_shards.picture import read_locks, read_shards, summarize_group
from lectures.lecture21_shards.store import shard_of

CONTROLLER = 0
GROUPS = (1, 2, 3)  # At first, group 1 has the keys a, d and e, group 2 has b, and group 3 has c.
X, Y = 4, 5  # the clients

DEADLINE = 10  # the seconds that the text allows for an operation or a move
OUTAGE = 3  # the seconds for which a fault lasts
RECOVERY = DEADLINE + OUTAGE + DEADLINE  # the time until a fault, the fault, and a new attempt
SAFETY = ("same_result", "serializable")
RESULTS = (*SAFETY, "termination")
CAUSES = ("no_shard_lost", "lock_rules", "write_rules")  # A correct program may violate these.
IDLE = {"OPERATIONS": 0, "CHANGES": 0}  # The clients and the controller wait for a story's cues.
SCRIPTED = {"devices": (6,), "settings": IDLE}


@every_case
def asynchronous(submission):
    yield submission.with_defaults(types=("async",), devices=(5, 6), seeds=3)


# -- task 1: serve your shards


@case("FixedShards", task="1")
def test_each_group_serves_its_keys(submission):
    """Each group serves its own keys, even while the other groups are cut off."""
    tell(submission, each_group_alone)
    check(submission, submission.runs(), RESULTS)


@case("FixedShards", task="1", needs=[test_each_group_serves_its_keys])
def test_exactly_once(submission):
    """An operation takes effect once, even if its result is lost or an old request comes again."""

    def story(story):
        do(story, X, "append(a, 1)", "append(a, 2)")
        start(story, X, "append(a, 3)")
        story.wait(0.3)
        do(story, Y, "append(a, 4)")
        repeat_everything(story)

    tell_with_faults(submission, story)


# -- task 2: move shards


@case("MovingShards", task="2")
def test_groups_leave_and_join(submission):
    """The data moves to its new owners, which then serve it without the old ones."""
    tell(submission, there_and_back)
    tell(submission, leave_and_join)


@case("MovingShards", task="2", needs=[test_groups_leave_and_join])
def test_operations_while_shards_move(submission):
    """No operation is lost or repeated while groups leave and join."""
    check(submission, submission.runs(), RESULTS)


@case("MovingShards", task="2", needs=[test_groups_leave_and_join])
def test_retry_at_the_new_owner(submission):
    """An operation whose result is lost is not repeated when its shard has moved."""
    tell(submission, lost_results(0, "append(a, 1)", "append(e, 2)"))


@case("MovingShards", task="2", needs=[test_groups_leave_and_join])
def test_old_messages(submission):
    """Copies of old messages do no harm while a shard moves back and forth."""

    def story(story):
        for number, owner in enumerate((2, 1, 2, 3)):
            move(story, shard=0, group=owner)
            story.wait(DEADLINE)
            do(story, X, f"append(a, {number})")
            repeat_everything(story)

    tell(submission, story)


@case("MovingShards", task="2", needs=[test_groups_leave_and_join])
def test_a_group_falls_behind(submission):
    """A shard moves several times while one group hears nothing from the controller."""
    for late_group in GROUPS:
        tell(submission, falling_behind(late_group, "append(d, 2)", "append(d, 3)"))


@case("MovingShards", points=2, task="2", needs=[test_groups_leave_and_join])
def test_moves_with_faults(submission):
    """Moves survive a lost message or a restart at any point, and a mix of all faults."""

    def story(story):
        do(story, X, "append(d, 1)")
        story.cue(CONTROLLER, "leave", 1)
        do(story, X, "append(a, 2)")
        story.wait(RECOVERY)
        story.cut([1])
        read_everything(story)

    tell_with_faults(submission, story)
    survive_random_faults(submission)


# -- task 3: transactions


@case("Transactions", task="3")
def test_transactions(submission):
    """A transaction needs only the groups that own its keys."""
    tell(submission, each_pair_alone)


@case("Transactions", task="3", needs=[test_transactions])
def test_concurrent_transactions(submission):
    """The transactions of two clients are strictly serializable."""
    check(submission, submission.runs(seeds=6), RESULTS)


@case("Transactions", task="3", needs=[test_transactions])
def test_only_locked_keys_wait(submission):
    """While a transaction is blocked, the other keys of its groups and shards stay available."""

    def coordinator_waits(story):
        story.cut([3])
        start(story, X, "append(a, c, 1)")
        story.wait(0.3)
        do(story, Y, "append(e, 2)", "swap(d, e)", "swap(d, b)")

    def participant_waits(story):
        votes = story.lose(lambda message: message.source == 1, "the messages of group 1")
        start(story, X, "append(b, a, 1)")
        story.wait(DEADLINE, until=lambda devices: votes.events)
        story.cut([2])
        votes.end()
        do(story, Y, "append(e, 2)", "swap(e, c)", "swap(c, d)")

    def confirmation_is_missing(story):
        story.set_latency(0.05)  # The result then arrives before the protocol is over.
        do(story, X, "swap(a, b)")
        story.cut([2])
        do(story, X, "get(d)", "swap(e, c)")

    for story in (coordinator_waits, participant_waits, confirmation_is_missing):
        tell(submission, story)


@case("Transactions", task="3", needs=[test_transactions])
def test_conflicting_transactions(submission):
    """Transactions on the same keys are isolated, and do not deadlock."""

    def slow_reader(story):
        story.set_latency(0.01)  # Everything happens before a coordinator would give up.
        start(story, X, "get(a, b, c)")
        story.wait(0.05)
        do(story, Y, "swap(b, c)")
        repeat_everything(story)

    def opposite_orders(story):
        story.hold(is_between_groups, "the messages between the groups")
        start(story, X, "append(a, b, c, 1)")
        start(story, Y, "swap(b, a)")
        story.wait(0.5)
        story.heal()
        read_everything(story)

    tell_with_faults(submission, slow_reader, lambda adversary, send: adversary.hold(send, 0.15))
    tell(submission, opposite_orders)
    for operation in ("get(a)", "append(a, 3)", "swap(e, a)", "swap(c, a)", "swap(a, c)"):
        tell(submission, decision_is_late(operation))


@case("Transactions", task="3", needs=[test_transactions])
def test_two_transactions_between_the_same_groups(submission):
    """Two transactions on different keys are kept apart, whichever message is lost."""

    def story(story):
        # With only two groups, the clients are devices 3 and 4, and group 1 has the keys a and c.
        start(story, 3, "append(a, b, 1)")
        do(story, 4, "swap(c, d)")
        do(story, 3, "get(a, b, c, d)")

    runs = submission.at_each_message([Adversary.lose], story=story, devices=(5,), settings=IDLE)
    check(submission, runs, SAFETY)


@case("Transactions", task="3", needs=[test_transactions])
def test_a_fault_at_each_message(submission):
    """Nobody sees half of a transaction, whichever message is lost or followed by a restart."""

    def story(story):
        start(story, X, "append(b, a, c, 1)", "append(e, 2)")
        story.wait(1.5, until=lambda devices: story.device(X).operation is None)
        do(story, Y, "get(a)", "append(c, 3)", "get(c, b)")
        repeat_everything(story)

    tell_with_faults(submission, story)


@case("Transactions", task="3", needs=[test_transactions])
def test_transactions_with_faults(submission):
    """Transactions survive a mix of all faults."""
    survive_random_faults(submission)


# -- task 4: both at once

BOTH_TASKS = [test_groups_leave_and_join, test_transactions]


@case("MovingTransactions", task="4", needs=BOTH_TASKS)
def test_transactions_while_shards_move(submission):
    """Transactions are strictly serializable, and take effect once, while groups leave and join."""
    check(submission, submission.runs(), RESULTS)
    for shard in (0, 1, 3):
        tell(submission, lost_results(shard, "append(d, a, 1)", "append(a, d, b, 2)"))


@case("MovingTransactions", task="4", needs=BOTH_TASKS)
def test_groups_in_different_configurations(submission):
    """Transactions are safe, and finish, when one of their groups is behind the others."""
    for late_group in GROUPS:
        tell(submission, falling_behind(late_group, "append(b, a, d, 2)", "swap(c, d)"))


@case("MovingTransactions", task="4", needs=BOTH_TASKS)
def test_every_order_of_a_move_and_a_transaction(submission):
    """A search through the orders of messages finds no conflict of a move with transactions."""

    def one_transaction(story):
        do(story, X, "append(b, 1)")  # With only two groups, X is the last device.
        story.hold(lambda message: True, "all messages")
        start(story, X, "swap(a, b)", "get(b)")
        move(story, shard=1, group=1)

    def two_transactions(story):
        do(story, X, "append(b, 1)")
        story.hold(lambda message: True, "all messages")
        start(story, X, "append(a, b, 2)", "get(b)")
        start(story, Y, "swap(c, b)")
        move(story, shard=1, group=3)

    search = partial(submission.schedules, settings=IDLE, timers=0)
    all_orders = search(story=one_transaction, devices=5, states=10_000)
    check(submission, all_orders, ["serializable"])
    # Here there are too many orders to try them all, so the search takes random ones.
    some_orders = search(story=two_transactions, devices=6, states=0, moves=1_500)
    check(submission, some_orders, ["serializable"])


@case("MovingTransactions", task="4", needs=BOTH_TASKS)
def test_both_with_faults(submission):
    """Transactions survive a move or a fault at any point, and a mix of all faults."""

    def delay_and_move_b(adversary, send):
        adversary.hold(send, 1)
        adversary.cue(CONTROLLER, "move", shard_of("b"), 3)

    def conflict(story):
        start(story, X, "append(a, b, 1)")
        do(story, Y, "append(c, b, 2)")
        do(story, X, "append(b, 3)")
        move(story, shard=3, group=2)  # The old messages will meet a new configuration.
        story.wait(DEADLINE)
        repeat_everything(story)

    def leave(story):
        start(story, X, "append(b, d, 1)")
        story.wait(0.1)
        story.cue(CONTROLLER, "leave", 2)
        story.wait(RECOVERY)
        story.cut([2])
        read_everything(story)

    tell_with_faults(submission, conflict, delay_and_move_b)
    tell_with_faults(submission, leave)
    survive_random_faults(submission)
    check(submission, submission.stress(runs=8, limits=Limits(messages=10_000)), RESULTS)


# -- tasks 5 and 6 (bonus)


@case("FewestMoves", bonus=True, task="5", parts=("ThriftyController.rebalance",))
def test_fewest_moves(submission):
    """After a change, the groups are even, and as few shards as possible have moved."""

    def story(story):
        move(story, shard=0, group=2)  # A case fails if its runs send no message at all.
        for _ in range(30):
            owners = tuple(story.random.choices(range(1, 6), k=story.random.randint(1, 12)))
            groups = tuple(sorted(story.random.sample(range(1, 7), story.random.randint(1, 5))))
            new_owners = story.cue(CONTROLLER, "rebalance", owners, groups)
            if problem := find_imbalance(owners, groups, new_owners):
                reason = f"rebalance({owners}, {groups}) returns {new_owners}, which {problem}"
                story.fail(reason, "the fewest moves", about=about.call(CONTROLLER, "rebalance"))

    submission.runs(story=story, seeds=1, **SCRIPTED).satisfy()


@case("MovingShards", bonus=True, task="6", needs=[test_groups_leave_and_join])
def test_moved_shards_are_deleted(submission):
    """The old owner deletes a shard that has moved, even after a lost message or a restart."""
    digits = "271828"

    def story(story):
        # The second operation replaces the result that a group may keep for the client.
        do(story, X, f"append(a, {digits})", "get(e)")
        move(story, shard=0, group=2)
        story.wait(RECOVERY)
        for name, value in peek.own_attributes(story.device(1)).items():
            has_copy = any(isinstance(part, str) and digits in part for part in parts(value, 12))
            assert not has_copy, f"group 1 still has the value of key a in self.{name}"
        do(story, Y, "get(a)")

    tell_with_faults(submission, story, cut_link_and_restart)


# -- stories that several cases tell


def each_group_alone(story):
    for group, key in zip(GROUPS, "abc", strict=True):
        story.cut([group, X])
        do(story, X, f"append({key}, {group})")
        story.heal()
    read_everything(story)


def each_pair_alone(story):
    for idle_group, operation in ((3, "swap(a, b)"), (2, "swap(c, d)"), (1, "append(b, c, 1)")):
        story.cut([idle_group, CONTROLLER])
        do(story, X, operation)
        story.heal()
        do(story, Y, "get(a, b, c)")
        story.wait(DEADLINE)  # The last decision may still be on its way.


def there_and_back(story):
    story.set_latency(0.01)
    story.set_latency(0.1, which=is_news_for_group_1, what="the configurations for group 1")
    for owner in (2, 1):  # On its way back, the shard is faster than the configuration.
        move(story, shard=0, group=owner)
        story.wait(DEADLINE)
    do(story, X, "get(a)")


def leave_and_join(story):
    do(story, X, *[f"append({key}, 1)" for key in "abcde"])
    for group in GROUPS:
        story.cue(CONTROLLER, "leave", group)
        story.wait(DEADLINE)
        story.cut([group])
        read_everything(story)
        story.heal()
        story.cue(CONTROLLER, "join", group)
        story.wait(DEADLINE)
        do(story, X, "append(a, 2)", "append(b, 2)", "append(c, 2)")


def lost_results(shard, operation_of_x, operation_of_y):
    """Return a story in which both clients miss their results until a shard has moved."""

    def story(story):
        story.lose(lambda message: type(message).__name__ == "Result", "the results")
        start(story, X, operation_of_x)
        start(story, Y, operation_of_y)
        story.wait(OUTAGE)
        move(story, shard, group=3)
        story.wait(OUTAGE)
        story.heal()
        read_everything(story)

    return story


def decision_is_late(operation):
    """Return a story in which a client asks for key a, while group 1 waits for a decision on it."""

    def story(story):
        votes = story.hold(lambda message: message.source == 1, "the messages of group 1")
        start(story, X, "append(b, a, 1)")
        story.wait(DEADLINE, until=lambda devices: votes.events)
        story.hold(lambda message: (message.source, message.destination) == (2, 1), "the replies")
        votes.end()
        # Other transactions end at group 1, as a participant and as the coordinator.
        start(story, Y, "append(c, d, 2)", "swap(e, c)", operation)
        story.wait(2 * OUTAGE)
        story.heal()
        finish(story, Y)
        read_everything(story)

    return story


def falling_behind(late_group, operation_of_x, operation_of_y):
    """Return a story in which key d moves three times before one group hears of it."""

    def story(story):
        do(story, X, "append(d, 1)")
        story.cut([CONTROLLER], [late_group])
        for owner in (1, 1, 3, 1, 3):  # The first two configurations change nothing.
            move(story, shard=3, group=owner)
            story.wait(1)
        start(story, X, operation_of_x)
        start(story, Y, operation_of_y)
        story.wait(OUTAGE)
        story.heal()
        story.wait(5 * DEADLINE)  # one for each configuration
        read_everything(story)
        story.cut([1])
        do(story, X, "get(d)")

    return story


# -- the steps of a story


def start(story, client, *operations):
    """Let a client begin operations, once it has finished its earlier ones."""
    finish(story, client)
    story.cue(client, "perform", *operations)


def finish(story, client):
    """Wait until a client has all its results."""
    story.show(format_groups)
    while operation := story.device(client).operation:
        story.until(
            lambda devices: story.device(client).operation is not operation,
            within=RECOVERY,
            expected=f"client {client} gets the result of {operation}",
            about=lambda devices: find_obstacles(story, client),
        )


def do(story, client, *operations):
    start(story, client, *operations)
    finish(story, client)


def move(story, shard, group):
    story.cue(CONTROLLER, "move", shard, group)


def read_everything(story):
    finish(story, X)
    do(story, Y, "get(a)", "get(b)", "get(c)", "get(d)", "get(e)")


def repeat_everything(story):
    """Send a copy of each message so far, and then see whether the values are still right."""
    story.repeat(
        story.sent(lambda message: message.destination in GROUPS), "all messages to groups"
    )
    story.wait(OUTAGE)
    read_everything(story)


def is_group(device):
    return peek.is_a(device, "BaseGroup")


def is_news_for_group_1(message):
    return (message.source, message.destination) == (CONTROLLER, 1)


def is_between_groups(message):
    return message.source in GROUPS and message.destination in GROUPS


# -- the report of a client that waits in vain. It reads attributes, but decides no points.


def find_obstacles(story, client):
    """Return what the report should trace: a lock, a shard that is astray, or else the request."""
    owners = story.device(CONTROLLER).configurations[-1]
    subjects = []
    for key in story.device(client).operation.keys:
        shard = shard_of(key)
        for group in filter(is_group, story.devices):
            if key in read_locks(group):
                holder = (peek.attribute(group, "locks", dict) or {}).get(key)
                subjects += find_unanswered(story, "attempt", holder, "Decision", "Prepare")
                subjects.append(about.value(group.index, "locks", key))
            if shard in read_shards(group) and group.index != owners[shard]:
                subjects.append(about.value(group.index, "number"))
                subjects.append(about.value(group.index, "shards", shard))
            elif shard not in read_shards(group) and group.index == owners[shard]:
                subjects += find_unanswered(story, "shard", shard, "Transfer")
                subjects.append(about.value(group.index, "shards", shard))
    if subjects:
        return subjects + story.about_last(is_between_groups)
    return story.about_last(lambda message: message.source == client)


def find_unanswered(story, field, value, *kinds):
    """Return the last message about an attempt or a shard that should have had an effect by now.

    The `kinds` are tried in order. If the message is no longer repeated, then its sender's `resend`
    is a suspect too.
    """
    for kind in kinds:
        sends = [send for send in story.sent(is_between_groups) if send.envelope.is_a(kind)]
        copies = [send for send in sends if send.envelope.field(field) == value]
        if copies and copies[-1].seconds < story.now - OUTAGE:
            return [about.call(copies[-1].device, "resend"), about.ignored(copies[-1])]
        if arrived := [send for send in copies if send.seconds < story.now - 0.1]:
            return [about.ignored(arrived[-1])]
    return []


def format_groups(devices):
    lines = []
    for group in filter(is_group, devices):
        summary = summarize_group(group).items()
        facts = [f"{name} {value}" for name, value in summary if value is not None]
        lines.append(f"  group {group.index}: {'; '.join(facts)}")
    return "\n".join(lines)


# -- runs and faults


def check(submission, runs, properties):
    """Check the results of runs. If they fail, repeat the runs to report an earlier cause."""
    try:
        runs.satisfy(*properties)
    except Failed as harm:
        if not submission.evidence or harm.check == "effort":
            raise
        try:
            runs.satisfy(*CAUSES, *properties)
        except Failed as cause:
            if cause.check in CAUSES:
                cause.details = (f"What costs the points: {harm.happened.splitlines()[0]}",)
                raise cause from None
        except CannotTell:
            pass  # The groups cannot be inspected, but the results are wrong all the same.
        raise


def tell(submission, story):
    check(submission, submission.runs(story=story, seeds=1, **SCRIPTED), SAFETY)


def tell_with_faults(submission, story, fault=None):
    """Tell a story with a fault at each message in turn. The default is two kinds of outage."""
    faults = [fault] if fault else [restart_sender, cut_link_and_restart]
    # Copies of old messages do the most harm if they arrive in their original order.
    options = {"story": story, "fifo": True, **SCRIPTED}
    runs = submission.at_each_message(faults, targets=find_targets, **options)
    check(submission, runs, SAFETY)


def find_targets(trace):
    """Return the sends of the groups, until the story first cuts the network or repeats messages.

    What follows is its final check. The results for client Y are left out to save time.
    """
    events = trace.of("send", "partition", "duplicate")
    sends = takewhile(lambda event: event.kind == "send", events)
    return [
        send
        for send in sends
        if send.device in GROUPS and send.envelope.destination in (*GROUPS, X)
    ]


def restart_sender(adversary, send):
    adversary.crash(send.device, restart_after=0.1)


def cut_link_and_restart(adversary, send):
    """Separate the two ends of a message for a while, and restart those that are groups."""
    ends = (send.device, send.envelope.destination)
    adversary.lose(send)
    adversary.cut(*[[end] for end in ends], heal_after=OUTAGE)
    for end in ends:
        if end in GROUPS:
            adversary.crash(end, restart_after=0.1)


def survive_random_faults(submission):
    busy = {"OPERATIONS": 12, "CHANGES": 8}
    limits = Limits(time=300, messages=10_000)
    runs = submission.runs(adversary=Chaos, settings=busy, seeds=2, limits=limits)
    check(submission, runs, RESULTS)


class Chaos(Adversary):
    """Causes many short faults, which find more bugs per message than the long ones of `stress`."""

    def begin(self):
        self.random = Random(1)

    def on_send(self, send):
        if send.seconds > 25:
            return
        if self.random.random() < 0.15:
            self.lose(send)
        elif self.random.random() < 0.1:
            self.hold(send, self.random.uniform(0, OUTAGE))
        if self.random.random() < 0.3:
            self.after(self.random.uniform(0, OUTAGE), lambda: self.repeat(send))
        if is_group(self.run.device_at(send.device)) and self.random.random() < 0.05:
            restart_sender(self, send)


# -- rebalancing


def find_imbalance(owners, groups, new_owners):
    """Return what is wrong with the result of `rebalance`, or None."""
    if not isinstance(new_owners, tuple | list) or len(new_owners) != len(owners):
        return "is not a tuple with an owner for each shard"
    if any(owner not in groups for owner in new_owners):
        return "has an owner that does not take part"
    counts = [new_owners.count(group) for group in groups]
    if max(counts) - min(counts) > 1:
        return "is uneven"

    quota, spare = divmod(len(owners), len(groups))
    max_kept = max(
        sum(min(owners.count(group), quota + (group in larger)) for group in groups)
        for larger in combinations(groups, spare)
    )
    kept = sum(old == new for old, new in zip(owners, new_owners, strict=True))
    return f"leaves {kept} shards in place instead of {max_kept}" if kept < max_kept else None

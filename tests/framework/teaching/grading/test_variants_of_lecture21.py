"""Lecture 21 takes no points for what a correct program does with its attributes and messages."""

import pytest

from tests.framework.command_line import command
from tests.framework.teaching.grading.test_points_of_lecture21 import ALL_POINTS, required_points
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import edited

pytestmark = pytest.mark.slow


def overriding(methods):
    """Return the edit that replaces `Group` with a subclass."""
    return {"class ThriftyController(": f"class Group(Group):{methods}\n\nclass ThriftyController("}


SERVES_A_SET = {
    '        "leaving",\n': '        "leaving",\n        "served",\n',
    "self.attempts = 0\n": "self.attempts = 0\n        self.served = set(self.shards)\n",
    "if home is None:": "if shard_of(keys[0]) not in self.served:",
    "any(shard not in self.shards for": "any(shard not in self.served for",
    "all(shard_of(key) in self.shards and": "all(shard_of(key) in self.served and",
}
KEEPS_DEPARTED_SHARDS = SERVES_A_SET | {
    "self.shards.pop(shard)": "self.shards[shard]\n            self.served.remove(shard)",
    "transfer.shard not in self.shards:": (
        "transfer.shard not in self.served:\n            self.served.add(transfer.shard)"
    ),
}
STAGES_EARLY_SHARDS = {
    **SERVES_A_SET,
    "self.shards.pop(shard)": "self.shards.pop(shard)\n            self.served.remove(shard)",
    "        self.number += 1\n": (
        "        self.number += 1\n"
        "        self.served |= {s for s in self.shards if next_owners[s] == self.index}\n"
    ),
    **overriding("""
    def on_transfer(self, transfer):
        if transfer.number > self.number + 1:
            return
        is_early = transfer.number > self.number
        if is_early and self.configurations[self.number][transfer.shard] == self.index:
            return
        if transfer.number >= self.number:
            self.shards.setdefault(transfer.shard, transfer.content)
        if transfer.number == self.number:
            self.served.add(transfer.shard)
        self.medium.send(Arrived(self.index, transfer.source, transfer.number, transfer.shard))
"""),
}
PULLS_WITH_ARRIVED = overriding("""
    def handle(self, message):
        if not isinstance(message, Arrived):
            super().handle(message)
        elif (message.number, message.shard) in self.leaving:
            super().send_shard(message.number, message.shard)

    def send_shard(self, number, shard):
        pass

    def on_transfer(self, transfer):
        if transfer.number == self.number:
            self.shards.setdefault(transfer.shard, transfer.content)

    def resend(self):
        super().resend()
        for shard, owner in enumerate(self.configurations[self.number]):
            if owner == self.index and shard not in self.shards:
                old_owner = self.configurations[self.number - 1][shard]
                self.medium.send(Arrived(self.index, old_owner, self.number, shard))
""")
HIDES_LOCKED_VALUES = {
    "self.locks.update(dict.fromkeys(own_keys, attempt))": "self.lock(own_keys, attempt)",
    "self.locks.update(dict.fromkeys(prepare.keys, prepare.attempt))": (
        "self.lock(prepare.keys, prepare.attempt)"
    ),
    **overriding("""
    stable = (*Group.stable, "undo")

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.undo = {}

    def lock(self, keys, attempt):
        self.locks.update(dict.fromkeys(keys, attempt))
        self.undo.update(self.read(keys))
        self.write(dict.fromkeys(keys, "tentative"), keys)

    def read(self, keys):
        return {key: self.undo.get(key, value) for key, value in super().read(keys).items()}

    def finish(self, attempt, values):
        for key in self.locked_by(attempt):
            self.write({key: self.undo.pop(key)}, [key])
        super().finish(attempt, values)
"""),
}
HAS_OWN_LOCKS_AND_ABORTS = {
    '        "locks",\n': '        "held",\n',
    "self.medium.send(Decision(self.index, group, attempt, values))": (
        "self.medium.send(Decision(self.index, group, attempt, values or {}))"
    ),
    "self.finish(decision.attempt, decision.values)": (
        "self.finish(decision.attempt, decision.values or None)"
    ),
    **overriding("""
    locks = property(lambda self: self.held, lambda self, locks: setattr(self, "held", locks))
"""),
}
HAS_HELPER_OBJECTS = overriding("""
    class Helper:
        def __init__(self, group):
            self.group = group
            self.medium = group.medium

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.helpers = [self.Helper(self) for _ in range(4)]
        self.handlers = {Request: self.on_request}
""")
KEEPS_SHARDS_IN_FUNCTIONS = {
    "self.shards.pop(shard)": "lambda content=self.shards.pop(shard): content",
    "shard, self.leaving[number, shard]))": "shard, self.leaving[number, shard]()))",
}
COMPARES_ONLY_ATTEMPTS = {
    "attempt = (self.index, self.attempts)": "attempt = Attempt(self.index, self.attempts)",
    "class Group(BaseGroup):": """
@dataclass(frozen=True, order=True)
class Attempt:
    group: int
    count: int

    def __eq__(self, other):
        return (self.group, self.count) == (other.group, other.count)

    def __iter__(self):
        return iter((self.group, self.count))


class Group(BaseGroup):""",
}


def encodes_shards(encode, decode):
    return {
        "from dataclasses import dataclass": "import json\nimport zlib\nfrom dataclasses import *",
        "    Transfer,\n": "    Shard,\n    Transfer,\n",
        "self.shards.pop(shard)": encode.format("json.dumps(astuple(self.shards.pop(shard)))"),
        "self.shards[transfer.shard] = transfer.content": (
            f"values, answered = json.loads({decode.format('transfer.content')})\n"
            "            answered = {int(client): last for client, last in answered.items()}\n"
            "            self.shards[transfer.shard] = Shard(values, answered)"
        ),
    }


VARIANTS = {
    "keeps_departed_shards": KEEPS_DEPARTED_SHARDS,
    "stages_early_shards": STAGES_EARLY_SHARDS,
    "pulls_with_arrived": PULLS_WITH_ARRIVED,
    "hides_locked_values": HIDES_LOCKED_VALUES,
    "has_own_locks_and_aborts": HAS_OWN_LOCKS_AND_ABORTS,
    "has_helper_objects": HAS_HELPER_OBJECTS,
    "keeps_shards_in_functions": KEEPS_SHARDS_IN_FUNCTIONS,
    "compares_only_attempts": COMPARES_ONLY_ATTEMPTS,
    "sends_json": encodes_shards("{}", "{}"),
    "compresses_shards": encodes_shards("zlib.compress({}.encode())", "zlib.decompress({})"),
}


@pytest.fixture(params=VARIANTS)
def variant(request, tmp_path):
    return edited(21, tmp_path, VARIANTS[request.param])


@pytest.mark.very_slow
def test_variant_earns_all_points(variant):
    assert required_points(variant) == ALL_POINTS


def test_variant_passes_a_plain_run(variant):
    program = ("--lecture", 21, "--algorithm", "MovingTransactions", "--exercises", variant)
    answer = command(*program, "--devices", 6, "--seed", 2, "--quiet")
    assert "Finished: all 4 properties hold" in answer.out


def test_variant_keeps_all_promises(variant):
    program = ("--lecture", 21, "--algorithm", "MovingTransactions", "--exercises", variant)
    answer = command("stress", *program, "--runs", 10, "--jobs", 1)
    assert answer.status == 0, answer.out

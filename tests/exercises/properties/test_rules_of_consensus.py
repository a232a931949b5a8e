"""The rules of King and Paxos: each fires at the message that breaks it, and leaves freedom."""

import pytest

from emulators.engine.scenarios.byzantine import DoubleVoter, Liar, TwoFaced
from emulators.engine.scenarios.network import Network
from lectures.lecture06_consensus import original_properties as original
from tests.exercise_runs import SOLUTIONS, run

pytestmark = pytest.mark.slow
HEARD = "received = {message.source: message.value for message in self.medium.receive_all()}"
READS_BACKWARD = """
class ReadsBackward(given.PAXOS):
    def run(self):
        receive_all = self.medium.receive_all
        self.medium.receive_all = lambda: receive_all()[::-1]
        super().run()

class PAXOS(ReadsBackward):"""
ASKS_ITSELF_DIRECTLY = """
class AsksItselfDirectly(given.PAXOS):
    def run(self):
        send = self.medium.send

        def send_or_handle(message):
            is_phase_one = isinstance(message, (given.PrepareMessage, given.PromiseMessage))
            if is_phase_one and message.destination == self.index:
                self.handle_ingoing(message)
            else:
                send(message)

        self.medium.send = send_or_handle
        super().run()

class PAXOS(AsksItselfDirectly):"""


def results(folder, edits, algorithm, check, seeds, **options):
    """Return runs of the reference solution with some edits."""
    text = (SOLUTIONS / "exercise6.py").read_text(encoding="utf-8")
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    (folder / "exercise6.py").write_text(text, encoding="utf-8")
    options |= {"exercises": folder, "checks": (check,)}
    return (run(6, algorithm, seed=seed, **options) for seed in range(seeds))


def of_king(folder, *edits, liar=TwoFaced):
    network = Network.parse({"byzantine": [{"device": 0, "class": liar}]}, "a test")
    options = {"devices": 6, "network": network, "settings": {"NUMBER_OF_VALUES": 2}}
    found = results(folder, edits, "King", "king_rules", 8, **options)
    return next((violation.reason for result in found for violation in result.violations), "")


def of_paxos(folder, check, *edits):
    options = {"type": "async", "devices": 5, "latency": (0, 1), "max_time": 20}
    found = results(folder, edits, "PAXOS", check, 8, **options)
    return next((violation.reason for result in found for violation in result.violations), "")


def test_a_device_that_is_sure_too_early_is_named_with_its_votes(tmp_path):
    reason = of_king(tmp_path, ("sure = votes > ", "sure = votes >= "))
    assert "4 for value" in reason
    assert "none has more than n/2 + f, and the king sent" in reason


@pytest.mark.parametrize(
    "heard",
    [
        "received = {one.source: one.value for one in reversed(self.medium.receive_all())}",
        (
            "got = self.medium.receive_all(); senders = [one.source for one in got]; "
            "received = {one.source: one.value for one in got if senders.count(one.source) == 1}"
        ),
        f"{HEARD}; received[0] = DEFAULT_VALUE",
    ],
    ids=["the first", "none", "the default"],
)
def test_any_of_several_messages_of_a_liar_may_count(tmp_path, heard):
    assert not of_king(tmp_path, (HEARD, heard), liar=DoubleVoter)


class VotesAsKing(Liar):
    def sends(self, message):
        if type(message).__name__ == "Word" and message.destination != self.index:
            return [type(message).__base__(self.index, message.destination, 1)]
        return [message]


def test_a_message_of_the_wrong_class_for_its_round_need_not_count(tmp_path):
    edits = [
        ("class King(", "class Word(VoteMessage): ...\nclass King("),
        ("VoteMessage(self.index, None, majority)", "Word(self.index, None, majority)"),
        ("self.one_round().get(", "self.one_round(Word).get("),
        ("def one_round(self)", "def one_round(self, kind=VoteMessage)"),
        ("receive_all()}", "receive_all() if type(message) is kind}"),
    ]
    assert not of_king(tmp_path, *edits, liar=VotesAsKing)


def test_a_tie_may_be_broken_in_any_way(tmp_path):
    votes = "most_common(self.one_round().values())"
    assert not of_king(tmp_path, (votes, "most_common(sorted(self.one_round().values())[::-1])"))


def test_a_king_with_other_rounds_is_left_to_the_other_properties(tmp_path):
    phase = "            self._phase = phase\n"
    idle = f"{phase}            if phase: self.one_round()\n"
    assert not of_king(tmp_path, (phase, idle), ("sure = votes > ", "sure = votes >= "))


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("msg.uid, self._accepted_id,", "msg.uid, min(0, self._accepted_id),", "it last accepted"),
        ("if msg.uid > self._promised_id:", "if msg.uid != self._promised_id:", "promises number"),
        (
            "accept(msg.source, msg.uid, msg.value)",
            "accept(msg.source, msg.uid, 77)",
            "nobody proposed",
        ),
    ],
)
def test_an_acceptor_is_judged_by_each_answer(tmp_path, old, new, reason):
    assert reason in of_paxos(tmp_path, "acceptor_rules", (old, new))


def test_a_proposer_may_handle_its_promises_in_any_order(tmp_path):
    backward = ("class PAXOS(given.PAXOS):", READS_BACKWARD)
    assert not of_paxos(tmp_path, "proposer_rules", backward)


def test_a_proposer_may_consult_its_own_acceptor_directly(tmp_path):
    directly = ("class PAXOS(given.PAXOS):", ASKS_ITSELF_DIRECTLY)
    assert not of_paxos(tmp_path, "proposer_rules", directly)


def test_the_numbers_of_a_proposer_grow(tmp_path):
    edit = ("self._proposed_id = self._attempts *", "self._proposed_id = self._attempts % 2 *")
    assert "after number" in of_paxos(tmp_path, "proposer_rules", edit)


@pytest.mark.parametrize(
    ("check", "old", "new"),
    [
        (
            original.ProposerRules,
            "_proposed_id = self._attempts *",
            "_proposed_id = (99 - self._attempts) *",
        ),
        (
            original.AcceptorRules,
            "msg.uid, self._accepted_id,",
            "msg.uid, min(0, self._accepted_id),",
        ),
    ],
)
def test_the_original_course_asks_less_of_the_numbers(tmp_path, check, old, new):
    assert of_paxos(tmp_path, check.name, (old, new))
    assert not of_paxos(tmp_path, f"{original.__file__}:{check.__name__}", (old, new))

"""Gossip: everybody knows everything."""

import pytest

from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import CannotTell, Missing
from tests.exercise_runs import run
from tests.framework.execution.properties.histories import asked, device, guilty, reason, verdict

pytestmark = pytest.mark.slow

EXCHANGE = [("receive", 0, 1, 1), ("receive", 1, 0, 2)]


def test_who_lacks_a_secret_is_named_with_it():
    devices = [device(0, _secrets={0, 1, 2}), device(1, _secrets=[0, 1]), device(2, _secrets=())]
    assert verdict(asked("all_secrets_known", 1), devices=devices) == (
        "device 1 does not know secret 2"
    )


def test_as_many_other_things_are_not_the_secrets():
    devices = [device(0, _secrets={0, (1,)}), device(1, _secrets={0, 1})]
    assert verdict(asked("all_secrets_known", 1), devices=devices).endswith("know secret 1")


def test_enough_secrets_that_differ_between_devices_cannot_be_judged():
    devices = [device(0, _secrets={"a", "made up"}), device(1, _secrets={"a", "b"})]
    with pytest.raises(CannotTell, match="not the same ones"):
        verdict(asked("all_secrets_known", 1), devices=devices)


@pytest.mark.parametrize("secrets", [{"a", "b"}, {0, 1}])
def test_secrets_of_a_device_that_has_received_nothing_cannot_be_judged(secrets):
    devices = [device(0, _secrets=secrets), device(1, _secrets=secrets)]
    with pytest.raises(CannotTell, match=r"device 0 .* has received nothing"):
        verdict(asked("all_secrets_known", 1), EXCHANGE[:1], devices)


def test_the_named_secret_of_a_crashed_device_need_not_be_shared():
    known = [{"a", "b", "c"}, {"a", "b"}, {"c"}]
    devices = [device(index, _secrets=secrets) for index, secrets in enumerate(known)]
    assert not verdict(asked("all_secrets_known", 1), [*EXCHANGE, ("crash", 2)], devices)


def test_secrets_that_still_differ_at_the_limit_are_put_down_to_the_limit():
    judge = asked("all_secrets_known", 1)
    judge.known_by = lambda device: {f"{device.index} {number}" for number in range(9)}
    run(1, "RingGossip", "sync", 9, solution=True, properties=[judge], max_rounds=2)
    assert "were in transit" in judge.not_judged()


def test_no_secret_is_missing_if_all_devices_have_crashed():
    devices = [device(0, _secrets={"a"}), device(1, _secrets={"b"})]
    assert not verdict(asked("all_secrets_known", 1), [("crash", 0), ("crash", 1)], devices)


def test_a_crashed_device_need_not_know_nor_be_known():
    devices = [device(0, _secrets={0, 1}), device(1, _secrets={0, 1}), device(2, _secrets={2})]
    judge = asked("all_secrets_known", 1)
    assert not verdict(judge, [*EXCHANGE, ("crash", 2)], devices)
    assert (judge.looked_at(), list(judge.exempt())) == ("2 devices know 2 secrets", [2])


def test_secrets_that_are_on_their_way_at_the_limit_are_not_missing():
    judge = asked("all_secrets_known", 1)
    run(1, "RingGossip", "sync", 9, solution=True, properties=[judge], max_rounds=2)
    assert not judge.violation
    assert "were in transit" in judge.not_judged()


@pytest.mark.parametrize("secrets", [[0, None], [True, False], {0: "a", 1: None}, "0", [-1, 1]])
def test_a_place_for_a_secret_is_no_secret(secrets):
    told = ("send", 0, 1, 1, {"secrets": secrets}, GossipMessage)
    assert not reason(asked("no_secret_invented", 1), [told])
    assert verdict(
        asked("all_secrets_known", 1),
        devices=[device(0, _secrets=secrets), device(1, _secrets={0, 1})],
    )


class GossipMessage(MessageStub):
    """As in lecture 1."""


def tell(kind, sender, to, *secrets):
    return (kind, sender, to, 1, {"secrets": set(secrets)}, GossipMessage)


@pytest.mark.parametrize("fields", [{"text": "hop 3 of 7"}, {"route": [3, 7]}, {"secrets": b"37"}])
def test_contents_in_another_form_are_not_taken_for_secrets(fields):
    assert not reason(asked("no_secret_invented", 1), [("send", 0, 1, 1, fields, GossipMessage)])


def test_a_device_may_pass_on_what_an_opaque_message_has_told_it():
    judge = asked("no_secret_invented", 1)
    packed = ("receive", 0, 1, 1, {"packed": b"0"}, MessageStub)
    assert not reason(judge, [packed, tell("send", 1, 2, 0, 1)])
    assert list(judge.exempt()) == [1]


def test_secrets_that_are_kept_somewhere_else_cannot_be_judged():
    with pytest.raises(Missing, match="_secrets"):
        verdict(asked("all_secrets_known", 1), devices=[device(0, mine={0, 1})])


def test_a_bare_number_in_a_message_is_no_invented_secret():
    assert not reason(asked("no_secret_invented", 1), [("send", 0, 1, 1, {"secret": 7})])


def test_a_secret_that_nobody_told_is_named():
    checker = asked("no_secret_invented", 1)
    history = [tell("send", 0, 1, 0), tell("send", 1, 2, 0, 1, 2)]
    assert reason(checker, history) == ("device 1 passes on 0 and 2, which it has never received")
    assert guilty(checker) == ["send 1"]

"""A timed adversary that has a server replaced behind its back, and then sends a reader to it.

This exposes the stale read of a primary or leader that answers from its own state. Random faults
seldom do: the read must *begin* after a write has completed elsewhere, and by then its client has
usually finished, got stuck in a write, or found the new server. So this run has only one attack:

1. A server sends an answer. From then on it is cut off from everyone but the client it answers.
2. That client is *stalled*: the answer is withheld, while the other devices replace the server and
   the other clients complete some writes.
3. The client gets its answer and goes on. It stays *confined* to the old server for its reads. For
   a write that the old server does not answer, it joins the other devices.
4. The network heals once a read goes unanswered, which is what a correct program does.

A link is cut with a partition where the failure model allows that. Otherwise its messages are
lost, or else held back. If the model allows none of these, the link keeps working.
"""

from __future__ import annotations

from enum import Enum, auto
from functools import partial
from math import ceil
from random import Random

from emulators.engine.events.envelopes import DESTINATION, SENDER
from emulators.engine.events.model import RawEvent
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration, time_limit_of
from emulators.search.stress.client_operations import OpenOperations
from emulators.search.stress.device_changes import message_kind
from emulators.search.stress.idle_detection import IdleDetector
from emulators.search.stress.timed_adversary import TimedAdversary, extend_limits
from emulators.support.base.time_units import ROUND, seconds, ticks

_ANSWERS_TO_SKIP = (0, 0, 1, 1, 2, 3, 5)
"""The attack begins early, while the clients still have operations left."""
_WRITES_TO_AWAIT = (1, 2, 3, 5)
"""More writes make more keys stale, but give the old server time to step down by itself."""
_MAX_STALL_TIMEOUTS = 40
"""Generous, because calibration cannot see a lease or the timeout of a failure detector."""
_MIN_FAILOVER_TIMEOUTS = 4
"""A delay that must be shorter than this is unlikely to outlast the replacement of a server."""
_MIN_VICTIMS_TO_CUT_TWO = 4
"""A partition cuts off no more than half of the victims."""
_RECOVERY_FACTOR = 3
"""Retries whose pauses have grown get this many times the length of the fault period."""
_NO_DEVICE = -1


def can_depose_server(model: FailureModel, calibration: Calibration) -> bool:
    """Return whether the deposed-server attack applies to a program in this model.

    It needs an asynchronous network, clients that get answers, at least two servers, and a fault
    that can cut a link.
    """
    if model.config.type != "async" or not calibration.answer_kinds or calibration.servers < 2:
        return False
    return "partition" in model.faults or "delay" in model.faults or _allows_unlimited_loss(model)


def _allows_unlimited_loss(model: FailureModel) -> bool:
    return "loss" in model.faults and model.most_losses is None


class _ClientState(Enum):
    """Whom the client of the deposed server can reach."""

    STALLED = auto()
    """It hears nobody."""
    CONFINED = auto()
    """It reaches only the deposed server."""
    FREE = auto()
    """It reaches everyone else."""


class DeposedServerAdversary(TimedAdversary):
    """A timed adversary whose only faults are those that depose one server.

    The arguments are those of `TimedAdversary`.
    """

    def __init__(
        self, model: FailureModel, calibration: Calibration, seed: int, to_the_end: bool
    ) -> None:
        # A calm adversary draws no faults of its own, which would only get in the way.
        super().__init__(model, calibration, seed, to_the_end, calm=True)
        self._faults = sorted(model.faults)
        self._fault_seconds = time_limit_of(model.config)
        if model.faults_until is not None:
            self._fault_seconds = min(self._fault_seconds, model.faults_until)
        self.config = self._build_config(seed)

        rng = Random(f"deposed server {seed}")
        self._answers_to_skip = rng.choice(_ANSWERS_TO_SKIP)
        self._writes_to_await = rng.choice(_WRITES_TO_AWAIT)
        self._operations = OpenOperations()
        self._server = _NO_DEVICE
        self._client = _NO_DEVICE
        self._client_state = _ClientState.FREE
        self._side_of: dict[int, int] = {}  # for the devices in the current partition
        self._withheld_answers: list[RawEvent] = []
        self._client_invocations = 0

    def _build_config(self, seed: int) -> RunConfig:
        """Return a configuration whose limits allow for the longest attack and its recovery."""
        extra_seconds = _RECOVERY_FACTOR * self._fault_seconds
        extra_rounds = ceil(extra_seconds / seconds(ROUND))
        return extend_limits(super()._build_config(seed), extra_rounds, extra_seconds, messages=0)

    def _heal_at(self, time: int) -> None:
        """End the attack at `time`, in ticks, and set how long the devices get to recover.

        The configured limits allow for the longest possible attack. The recovery time is now
        reduced to match the attack's real length.
        """
        time_limit = ticks(time_limit_of(self._model.config))
        self._injector.limit_recovery_time(time_limit + _RECOVERY_FACTOR * time)
        super()._heal_at(time)

    def _end_early_if_idle(self, detector: IdleDetector, now: int) -> None:
        """End an idle run early, but not during the attack.

        Most of the attack is waiting, in which the devices only send heartbeats and look idle.
        """
        if not self._may_start_fault:
            super()._end_early_if_idle(detector, now)

    # -- what the devices do

    def on_invoke(self, event: RawEvent) -> None:
        """Track an operation, and confine the chosen client to the deposed server if it reads.

        A confined client reaches no other device. Each of its operations gets a deadline.
        """
        _, _, client, _ = event
        self._operations.note_invoke(event)
        if client != self._client or not self._may_start_fault:
            return
        self._client_invocations += 1
        if self._client_state is _ClientState.FREE and not self._operations.is_writing(client):
            self._set_client_state(_ClientState.CONFINED)
        if self._client_state is _ClientState.CONFINED:
            self._limit_confinement()

    def on_receive(self, event: RawEvent) -> None:
        """Keep track of who answers the clients."""
        self._operations.note_receive(event)

    def on_respond(self, event: RawEvent) -> None:
        """Count the writes that the deposed server has missed, and end the stall after enough."""
        _, _, client, _ = event
        is_write = self._operations.is_writing(client)
        answer = self._operations.close(client)
        is_answered_elsewhere = answer is not None and answer[SENDER] != self._server
        if self._client_state is _ClientState.STALLED and is_write and is_answered_elsewhere:
            self._writes_to_await -= 1
            if self._writes_to_await == 0:
                self._end_stall()

    def on_refuse(self, event: RawEvent) -> None:
        """Close an operation that has had no effect."""
        _, _, client, _ = event
        self._operations.close(client)

    def on_end(self, event: RawEvent) -> None:
        """React to a device that has finished.

        The attack ends if the chosen client has finished, or if no client is left. If only the
        chosen client is left, its stall ends, because no other client can write anymore.
        """
        _, _, device, _ = event
        running_clients = self._running_clients() - {device}
        if device == self._client or not running_clients:
            self._end_attack()
        elif running_clients == {self._client}:
            self._end_stall()

    def _running_clients(self) -> set[int]:
        """Return the running devices whose class acted as a client during calibration."""
        running = (port.index for port in self.run.running_ports())
        return {
            device
            for device in running
            if type(self.run.device_at(device)).__name__ in self._calibration.client_classes
        }

    def _inject_faults(self, event: RawEvent) -> None:
        """Handle a message that is being sent during the attack.

        After skipping a few answers, the adversary deposes the sender of the next suitable answer.
        From then on, it withholds that server's messages to its stalled client, and blocks messages
        between the server's side and the other devices.
        """
        _, _, sender, envelope = event
        destination = int(envelope[DESTINATION])
        if self.run.sent >= self._max_messages:
            self._end_attack()
            return
        if self._server == _NO_DEVICE and self._is_suitable_answer(event):
            if self._answers_to_skip == 0:
                self._depose(sender, destination)
            self._answers_to_skip -= 1

        is_answer = (sender, destination) == (self._server, self._client)
        is_withheld = is_answer and self._client_state is _ClientState.STALLED
        if is_withheld and self._can_hold_answers:
            self.hold(event, self._model.longest_delay)
            self._withheld_answers.append(event)
        elif is_withheld or self._is_with_server(sender) != self._is_with_server(destination):
            self._block_message(event)

    # -- the stages of the attack

    def _is_suitable_answer(self, event: RawEvent) -> bool:
        """Return whether a message answers an operation in which its client can be stalled.

        An answer that cannot be held back is lost, and the client must ask again. A server that is
        cut off may not be able to repeat the answer to a write.
        """
        _, _, sender, envelope = event
        client = envelope[DESTINATION]
        if client == sender or client not in self._operations.by_client:
            return False
        if message_kind(envelope) not in self._calibration.answer_kinds:
            return False
        return self._can_hold_answers or not self._operations.is_writing(client)

    def _depose(self, server: int, client: int) -> None:
        """Cut a server off, and stall its client if other clients can write in the meantime."""
        self._server = server
        self._client = client
        longest_outage = self._model.longest_outage
        if longest_outage is not None:
            self._heal_at(min(self._heal_time, self._soon + ticks(longest_outage)))
        if self._running_clients() <= {client}:
            self._set_client_state(_ClientState.CONFINED)
            return
        self._set_client_state(_ClientState.STALLED)
        longest_stall = _MAX_STALL_TIMEOUTS * self._calibration.longest_timeout
        self.after(min(longest_stall, self._fault_seconds / 2), self._end_stall)

    def _end_stall(self) -> None:
        """Let the client hear the deposed server again, if it is still stalled."""
        if self._client_state is not _ClientState.STALLED or not self._may_start_fault:
            return
        for answer in self._withheld_answers:
            self.release(answer)
        self._set_client_state(_ClientState.CONFINED)
        self._limit_confinement()

    def _limit_confinement(self) -> None:
        """Set a deadline for the deposed server to answer the confined client's operation."""
        if self._operations.is_writing(self._client):
            wait = self._calibration.timeout
        else:  # the client may try all other devices first
            wait = len(self.run.ids) * self._calibration.longest_timeout
        self.after(wait, partial(self._give_up_on_answer, self._client_invocations))

    def _give_up_on_answer(self, invocation_number: int) -> None:
        """Stop waiting for the deposed server to answer its client.

        An unanswered write frees the client to try the other servers. An unanswered read ends the
        attack. Nothing happens if the client's operation with this `invocation_number` has finished
        in the meantime.
        """
        is_open = self._client in self._operations.by_client
        if not is_open or invocation_number != self._client_invocations:
            return
        if self._operations.is_writing(self._client) and self._may_start_fault:
            self._set_client_state(_ClientState.FREE)
        else:
            self._end_attack()

    def _end_attack(self) -> None:
        if self._may_start_fault:
            self._end_faults(self.run.scheduler.now)

    # -- cutting links with the faults that the model allows

    def _is_with_server(self, device: int) -> bool:
        """Return whether a device is the deposed server, or is cut off together with it."""
        if device == self._client:
            return self._client_state is not _ClientState.FREE
        return device == self._server

    @property
    def _can_hold_answers(self) -> bool:
        """Whether a message may be delayed for as long as it takes to replace a server."""
        longest = self._model.longest_delay
        failover = _MIN_FAILOVER_TIMEOUTS * self._calibration.timeout
        return "delay" in self._model.faults and (longest is None or longest >= failover)

    def _block_message(self, event: RawEvent) -> None:
        """Lose or delay a message, unless the partition takes care of it."""
        _, _, sender, envelope = event
        sender_side = self._side_of.get(sender)
        destination_side = self._side_of.get(envelope[DESTINATION])
        are_both_in_partition = sender_side is not None and destination_side is not None
        if are_both_in_partition and sender_side != destination_side:
            return
        if _allows_unlimited_loss(self._model):
            self.lose(event)
        elif "delay" in self._model.faults:
            self.hold(event, self._model.longest_delay)

    def _set_client_state(self, state: _ClientState) -> None:
        """Change whom the client can reach, and replace the partition if that changes too."""
        self._client_state = state
        sides = self._partition_sides()
        side_of = {device: number for number, side in enumerate(sides) for device in side}
        if side_of != self._side_of:
            self._side_of = side_of
            self.heal()
            if sides:
                self.cut(*sides)

    def _partition_sides(self) -> list[list[int]]:
        """Return the sides of a partition that isolates the deposed server, or an empty list.

        The list is empty if the model allows no such partition. Where the model allows it, a client
        that is not free is cut off together with the server. A stalled client is put on a side of
        its own if its answers cannot be held back.
        """
        model = self._model
        if "partition" not in model.faults or self._server not in model.victims:
            return []
        candidates = self.run.ids if model.cut_clients else model.victims
        others = [device for device in candidates if not self._is_with_server(device)]
        if not others:
            return []
        if self._client in model.victims:
            may_cut_client = len(model.victims) >= _MIN_VICTIMS_TO_CUT_TWO
        else:
            may_cut_client = model.cut_clients
        if self._client_state is _ClientState.FREE or not may_cut_client:
            return [[self._server], others]
        if self._client_state is _ClientState.STALLED and not self._can_hold_answers:
            return [[self._server], [self._client], others]
        return [[self._server, self._client], others]

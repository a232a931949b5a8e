"""The step adversary, which chooses every delivery and every timeout of a run.

It applies where delays have no bound, so that each device may have its own clock. No time is spent
waiting for a timeout, and no messages are spent on heartbeats, so even a run with many changes of
leader is short. Such a run can only violate safety.

Uniformly random steps would rarely get a protocol anywhere, so a run is a sequence of *episodes*:

1. One victim becomes the *favored* device, and gets a *group*: usually a bare majority of the
   victims. Victims hear each other only within the group.
2. The favored device times out until it reaches a *turning point*: a message makes it change its
   role or broadcast. In Raft, that is winning the election.
3. It times out some more, and gets requests from the *clients*, the devices that are not victims.
   Each request is a turning point too.
4. At one of the turning points, it may be cut off from its group.

A message that is not delivered stays in transit, and may arrive in any later episode. If the
victims are *passive*, which means that they never act on their own, an episode is one request and
what it takes to answer it. `episode_style` has the parameters of all this.

Most methods are generators of steps. The simulation takes each step before it asks for the next
one, so the code after a `yield` sees the effects of that step.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import (
    ADDRESS_ATTRIBUTES,
    DESTINATION,
    SENDER,
    SERIAL,
    RawEnvelope,
)
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.attack import Attack, AttackStep
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration
from emulators.search.stress.channels import (
    CLOCK_READ_TICKS,
    MAX_CLOCK_READS,
    UNLIMITED_TIME,
    ChannelTracker,
    destination_of,
    fields_of,
    sender_of,
    serial_of,
)
from emulators.search.stress.device_changes import message_kind, snapshot_attributes
from emulators.search.stress.episode_style import (
    NO_CUT,
    EpisodePlan,
    draw_initial_style,
    draw_resumed_style,
)
from emulators.search.stress.list_comparisons import ListComparisons, ListHistory
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

StepIterator = Iterator[AttackStep]
_MAX_DELIVERIES = 40
"""Bounds a burst of deliveries, because devices may keep answering each other forever."""
_MAX_CLIENT_WAKES = 6
"""How often clients are woken while the adversary waits for a request."""
_NO_DEVICE = -1
_PASSIVE_EPISODE_FACTOR = 3
"""Passive victims get this many times as many episodes, because each is only one request."""
_MAX_TIMEOUT_ATTEMPTS = 3
"""How often the favored device may time out to reach its first turning point."""
_MAX_STALE_MESSAGES = 3
_MAX_STALE_MESSAGES_IF_RESUMED = 8
_MANY_REQUESTS = 4
_CUTS_DURING_ANSWER = (2, 2, 2, 3)
"""The turning points at which a passive device may be cut off. The request itself is number 1."""
_UNLIKELY_CRASH_DIVISOR = 5
_RESUMED_STALE_RATE_DIVISOR = 4

# The probabilities of the choices that do not depend on the style of a run.
_RESTART_RATE = 0.9
_IMMEDIATE_RESTART_RATE = 0.8
_PREFER_LOST_ITEMS_RATE = 0.8
_FAVOR_PREFERRED_RATE = 0.9
_BARE_MAJORITY_RATE = 0.85
_RECENT_PEERS_FIRST_RATE = 0.4
_RIVALS_LAST_RATE = 0.8
_RIVALS_LAST_RATE_IF_RESUMED = 0.4
_PREDECESSOR_LAST_RATE = 0.7
_REDRAW_REQUESTS_RATE = 0.4
_UNSEEN_TIMEOUT_RATE = 0.1
_STALE_AFTER_TIMEOUT_RATE_IF_RESUMED = 0.2
_PLAN_WITHOUT_TURNING_POINT_RATE = 0.2
_HEARTBEAT_BETWEEN_REQUESTS_RATE = 0.5


class StepAdversary(Observer):
    """The step adversary of one run. Build the run from `config`, and feed it `steps`.

    `survey` is the calibration of the program. `seed` decides what the devices draw, and the
    generator `luck` decides what the adversary does. To resume from a state of an earlier run, pass
    the steps that lead there as `first`. After each episode, `reached` is called with a comparison
    of the victims' lists and the number of steps so far.
    """

    def __init__(
        self,
        model: FailureModel,
        survey: Calibration,
        seed: int,
        luck: Random,
        first: Sequence[AttackStep] = (),
        reached: Callable[[ListComparisons, int], object] | None = None,
    ) -> None:
        self._model = model
        self._calibration = survey
        self._rng = luck
        self._prefix = first
        self._is_resumed = bool(first)
        self._report_state = reached
        self.config: RunConfig = replace(
            model.config,
            seed=seed,
            attack=Attack(steps=()),
            max_time=UNLIMITED_TIME,
            max_rounds=None,
        )
        self.steps_taken: list[AttackStep] = []

        self._devices = list(range(model.config.devices))
        self._victims = list(model.victims) or self._devices
        self._clients = [device for device in self._devices if device not in self._victims]
        if self._is_resumed:
            self._style = draw_resumed_style(luck, self._victims, model.faults)
        else:
            self._style = draw_initial_style(
                luck, self._victims, model.faults, has_others=bool(self._clients)
            )

        self._channels = ChannelTracker(model)
        self._list_history = ListHistory()
        self._new_messages: deque[RawEnvelope] = deque()  # whose fate is not decided yet
        self._sends_in_step = 0
        self._awaiting_reply: set[int] = set()  # the devices that sent something in their last step
        self._last_favored_at = dict.fromkeys(self._devices, 0)  # in steps

        # The current episode.
        self._plan = self._style.plan
        self._favored = _NO_DEVICE
        self._favored_role: object = None
        self._favored_had_lost_items = False
        self._peers: list[int] = []  # the other running victims, in the order they join the group
        self._group = set(self._devices)
        self._initial_group: set[int] = set()
        self._is_incoming_cut = False
        self._turning_points = 0
        self._has_answered_client = False

    def on_send(self, event: RawEvent) -> None:
        """Queue a new message, and notice when the favored device answers a client."""
        _, _, sender, envelope = event
        self._channels.record_send(envelope)
        self._new_messages.append(envelope)
        self._sends_in_step += 1
        if sender == self._favored and destination_of(envelope) in self._clients:
            self._has_answered_client = True

    def steps(self, run: Simulation) -> StepIterator:
        """Yield all steps of the run. Each must be taken before the next one is requested."""
        self._run = run
        self._channels.watch(run)
        self._initial_roles = [self._role_of(device) for device in self._devices]
        if self._is_resumed:
            yield from self._replay_prefix()
        else:
            for device in self._devices:  # Each runs until it has to wait.
                step = AttackStep("wake", device)
                self.steps_taken.append(step)
                yield step
        has_active_victim = any(self._acts_on_its_own(victim) for victim in self._victims)
        self._are_victims_passive = bool(self._clients) and not has_active_victim
        yield from self._run_episodes()

    def _replay_prefix(self) -> StepIterator:
        """Repeat the steps of an earlier run, and record how they change the victims' lists.

        The messages that the earlier run left in transit no longer count as new, so they can only
        arrive late.
        """
        for step in self._prefix:
            for serial in step.messages:
                self._channels.record_arrival(serial)
            self.steps_taken.append(step)
            yield step
            if step.device in self._victims:
                self._list_history.note(self._run.device_at(step.device))
        self._new_messages.clear()

    def _run_episodes(self) -> StepIterator:
        """Yield the steps of all episodes, and report the state after each.

        In an episode, one favored device tries to lead. If that device had lost items of a list,
        such as entries of its log, and has still reached a turning point, such as winning an
        election, an extra episode follows before the report.
        """
        episodes = self._style.episodes
        if self._are_victims_passive:
            episodes *= _PASSIVE_EPISODE_FACTOR
        for _ in range(episodes):
            yield from self._run_episode()
            if self._favored_had_lost_items and self._turning_points:
                # The harm that such a device has done shows only when another one takes over.
                yield from self._run_episode()
            if self._report_state is not None:
                victims = [self._run.device_at(victim) for victim in self._victims]
                self._report_state(self._list_history.compare(victims), len(self.steps_taken))

    # -- the course of an episode

    def _run_episode(self) -> StepIterator:
        """Yield the steps of one episode, from the choice of its favored device to its end.

        In an episode, one victim is favored: it times out and gets requests, and only its group
        hears it. Passive victims, which never act on their own, only answer one request.
        """
        yield from self._crash_and_restart_victims()
        if self._are_victims_passive:
            yield from self._await_request(self._victims)
        running_victims = [victim for victim in self._victims if self._is_running(victim)]
        if not running_victims:
            return
        self._set_up_episode(running_victims)
        if self._rng.random() < self._style.late_delivery_rate:
            for device in sorted(self._group):
                self._new_messages.extend(self._in_transit_to(device))
        if self._are_victims_passive and self._requests_for(self._favored):
            yield from self._answer_one_request()
            return
        yield from self._time_out_until_turning_point()
        # A device that has timed out in vain seldom gets to act like a leader.
        has_timed_out_in_vain = not self._turning_points and self._acts_on_its_own(self._favored)
        if not has_timed_out_in_vain or self._rng.random() < _PLAN_WITHOUT_TURNING_POINT_RATE:
            yield from self._follow_plan()

    def _crash_and_restart_victims(self) -> StepIterator:
        """Between two episodes, crash some victims, and restart most of those that are down.

        A crash is most likely for a device that has heard from the favored device of the last
        episode, because it has something to forget.
        """
        for device in self._victims:
            crash_rate = self._style.crash_rate
            has_heard_from_favored = device != self._favored and device in self._initial_group
            if not has_heard_from_favored:
                crash_rate /= _UNLIKELY_CRASH_DIVISOR
            if self._rng.random() < crash_rate and self._may_crash(device):
                yield from self._take_step(AttackStep("crash", device))
            if self._rng.random() < _RESTART_RATE:
                yield from self._restart(device)

    def _set_up_episode(self, running_victims: list[int]) -> None:
        """Choose the favored device of a new episode, its group, and its plan."""
        previous = self._favored
        self._choose_favored(running_victims)
        self._peers = self._order_peers(running_victims, previous)
        self._last_favored_at[self._favored] = len(self.steps_taken)

        # Mostly, just enough peers join the favored device to make a majority with it.
        is_bare_majority = self._rng.random() < _BARE_MAJORITY_RATE
        peer_count = len(self._victims) // 2 if is_bare_majority else len(self._peers)
        if peer_count > 0 and self._rng.random() < self._style.minority_rate:
            peer_count -= 1
        self._initial_group = {self._favored, *self._peers[:peer_count]}
        self._group = self._initial_group.copy()

        self._plan = self._draw_plan()
        self._turning_points = 0
        self._is_incoming_cut = False
        self._favored_role = self._role_of(self._favored)

    def _choose_favored(self, running_victims: list[int]) -> None:
        """Choose the favored device, which gets the timeouts and requests of the next episode.

        It is usually one of the style's candidates, other than the current favored device. A
        resumed run prefers a victim that has lost items of a list, such as entries of its log, but
        not in two episodes in a row.
        """
        rng = self._rng
        able_to_act = [
            victim
            for victim in running_victims
            if self._acts_on_its_own(victim) or self._requests_for(victim)
        ]
        eligible = able_to_act or running_victims
        successors = [device for device in eligible if device != self._favored]
        with_lost_items = [
            device
            for device in successors
            if self._is_resumed and self._list_history.has_lost_items(self._run.device_at(device))
        ]

        may_prefer_lost_items = bool(with_lost_items) and not self._favored_had_lost_items
        if may_prefer_lost_items and rng.random() < _PREFER_LOST_ITEMS_RATE:
            preferred = with_lost_items
        else:
            preferred = [device for device in successors if device in self._style.candidates]
        if preferred and rng.random() < _FAVOR_PREFERRED_RATE:
            self._favored = rng.choice(preferred)
        else:
            self._favored = rng.choice(eligible)
        self._favored_had_lost_items = may_prefer_lost_items and self._favored in with_lost_items

    def _order_peers(self, running_victims: list[int], previous_favored: int) -> list[int]:
        """Return the running victims other than the favored device, in a biased random order.

        The first of them will form the favored device's group, and the last will miss the episode.
        `previous_favored` is the favored device of the previous episode.
        """
        rng = self._rng
        peers = rng.sample(running_victims, len(running_victims))
        peers.remove(self._favored)
        rivals_last_rate = _RIVALS_LAST_RATE_IF_RESUMED if self._is_resumed else _RIVALS_LAST_RATE
        if self._are_victims_passive:
            # Those that know most about the recent episodes come either first or last.
            most_recent_first = rng.random() < _RECENT_PEERS_FIRST_RATE
            peers.sort(key=lambda peer: self._last_favored_at[peer], reverse=most_recent_first)
        elif rng.random() < rivals_last_rate:
            # The rival candidates come last, so that they tend to miss this episode.
            peers.sort(key=lambda peer: peer in self._style.candidates)
        may_exclude_predecessor = self._is_resumed and previous_favored in peers
        if may_exclude_predecessor and rng.random() < _PREDECESSOR_LAST_RATE:
            peers.remove(previous_favored)
            peers.append(previous_favored)
        return peers

    def _draw_plan(self) -> EpisodePlan:
        """Draw the plan of an episode.

        It is usually the plan of the run's style. A small number of requests is sometimes redrawn.
        """
        rng = self._rng
        plan = self._style.plan
        if rng.random() < self._style.new_plan_rate:
            plan = EpisodePlan.draw(rng)
        # Many requests are the whole point of a plan that has them, so their number stays.
        has_few_requests = plan.requests < _MANY_REQUESTS
        if has_few_requests and rng.random() < _REDRAW_REQUESTS_RATE:
            plan = plan._replace(requests=rng.choice((1, 2, 3)))
        return plan

    def _time_out_until_turning_point(self) -> StepIterator:
        """Let the favored device time out, sometimes with a rival, until it has a turning point.

        A turning point is a message that makes it change its role or broadcast, as when it wins an
        election. The adversary gives up after a few attempts.
        """
        rng = self._rng
        if self._acts_on_its_own(self._favored):
            attempts = _MAX_TIMEOUT_ATTEMPTS
        elif rng.random() < _UNSEEN_TIMEOUT_RATE:  # calibration may have missed a timeout
            attempts = 1
        else:
            attempts = 0
        for _ in range(attempts):
            yield from self._wake(self._favored)
            if rng.random() < self._style.rival_timeout_rate:
                yield from self._wake(rng.choice(self._victims))
            allow_stale = (
                not self._is_resumed or rng.random() < _STALE_AFTER_TIMEOUT_RATE_IF_RESUMED
            )
            yield from self._deliver_new_messages(allow_stale=allow_stale)
            if self._turning_points:
                return
        yield from self._deliver_new_messages()

    def _follow_plan(self) -> StepIterator:
        """Give the favored device the timeouts and requests of the episode's plan.

        A device without timeouts gets a single request instead. Afterward, one member of its
        initial group may get stale messages.
        """
        plan = self._plan
        if self._acts_on_its_own(self._favored):
            for _ in range(plan.timeouts_before):
                yield from self._run_heartbeat()
            yield from self._serve_requests(plan.requests, with_heartbeats=True)
            for _ in range(plan.timeouts_after):
                yield from self._run_heartbeat()
        else:
            yield from self._serve_requests(1, with_heartbeats=False)

        stale_rate = self._style.stale_message_rate
        if self._is_resumed:
            stale_rate /= _RESUMED_STALE_RATE_DIVISOR
        if self._rng.random() < stale_rate:
            yield from self._deliver_stale_messages(self._rng.choice(sorted(self._initial_group)))

    def _serve_requests(self, count: int, with_heartbeats: bool) -> StepIterator:
        """Let the favored device handle `count` requests, if the program has clients.

        If `with_heartbeats` is set, the device sometimes times out between two requests, provided
        that no request is waiting and the plan does not cut the device off.
        """
        if not self._clients:
            return
        may_time_out = with_heartbeats and self._plan.cut_at_turn == NO_CUT
        for index in range(count):
            yield from self._deliver_request()
            allow_stale = index == 0 or not self._is_resumed
            yield from self._deliver_new_messages(allow_stale=allow_stale)
            is_heartbeat_possible = may_time_out and not self._requests_for(self._favored)
            if is_heartbeat_possible and self._rng.random() < _HEARTBEAT_BETWEEN_REQUESTS_RATE:
                yield from self._run_heartbeat()

    def _answer_one_request(self) -> StepIterator:
        """Give the favored device a request, and only as many peers as it needs to answer.

        This is for devices that never act on their own. The peers join its group one by one, until
        it has answered or the plan has cut it off.
        """
        last_old_serial = self._run.sent  # messages are numbered in the order they are sent
        self._new_messages.clear()
        cut_choices = list(_CUTS_DURING_ANSWER) + [NO_CUT] * self._style.no_cut_weight
        self._plan = self._plan._replace(cut_at_turn=self._rng.choice(cut_choices))
        self._group = {self._favored}
        self._has_answered_client = False
        yield from self._deliver_request()
        yield from self._deliver_new_messages(allow_stale=True)
        for peer in self._peers:
            if self._has_answered_client or self._turning_points >= self._plan.cut_at_turn:
                return
            # The new peer catches up on what was sent to it during this episode.
            self._group.add(peer)
            for envelope in self._in_transit_to(peer):
                if serial_of(envelope) > last_old_serial:
                    self._new_messages.append(envelope)
            yield from self._deliver_new_messages()

    def _run_heartbeat(self) -> StepIterator:
        """Let the favored device time out, and deliver the messages that this causes.

        Nothing happens if the device has no peer left in its group.
        """
        if len(self._group) > 1:
            yield from self._wake(self._favored)
            yield from self._deliver_new_messages()

    def _pass_turning_point(self) -> None:
        """Count a turning point, and cut the favored device off if the plan says so.

        A turning point is a request, or a message that makes the device change its role or
        broadcast. A cut leaves only a few random peers in its group.
        """
        plan = self._plan
        self._turning_points += 1
        if self._turning_points == plan.cut_at_turn:
            others = [victim for victim in self._victims if victim != self._favored]
            remaining_peers = self._rng.sample(others, min(plan.peers_after_cut, len(others)))
            self._group = {self._favored, *remaining_peers}
            self._is_incoming_cut = plan.cuts_incoming

    # -- which messages arrive

    def _deliver_new_messages(self, allow_stale: bool = False) -> StepIterator:
        """Deliver the new messages that get through, and the replies to them, up to a limit.

        The others stay in transit. With `allow_stale`, the favored device may first get stale ones.
        """
        rng = self._rng
        queue = self._new_messages
        reorder_rate = self._style.reorder_rate
        if allow_stale and rng.random() < self._style.stale_message_rate:
            yield from self._deliver_stale_messages(self._favored)
        for _ in range(_MAX_DELIVERIES + len(self._devices) ** 2):
            if not queue:
                return
            if reorder_rate and rng.random() < reorder_rate:
                queue.rotate(-rng.randrange(len(queue)))
            envelope = queue.popleft()
            if self._channels.is_undelivered(envelope) and self._gets_through(envelope):
                yield from self._deliver(self._channels.next_deliverable(envelope))

    def _gets_through(self, envelope: RawEnvelope) -> bool:
        """Decide whether a new message arrives now, or stays in transit.

        A message always arrives if it goes to a client or to its own sender. Any other message
        needs both of its ends in the favored device's group, and may still be delayed at random.
        """
        sender = envelope[SENDER]
        destination = envelope[DESTINATION]
        if sender == destination or destination in self._clients:
            return True
        if sender not in self._group or destination not in self._group:
            return False
        if self._is_incoming_cut and destination == self._favored:
            return False
        return self._rng.random() >= self._style.delay_rate

    def _deliver_request(self) -> StepIterator:
        """Deliver a client's request to the favored device, which counts as one turning point."""
        yield from self._await_request([self._favored])
        requests = self._requests_for(self._favored)
        if not requests:
            return
        turning_points_before = self._turning_points
        any_request = self._rng.choice(requests)
        newest_request = requests[-1]
        yield from self._deliver(self._rng.choice((newest_request, any_request)))
        # The delivery has already been counted if it made the device change its role or broadcast.
        if self._turning_points == turning_points_before:
            self._pass_turning_point()

    def _await_request(self, victims: Sequence[int]) -> StepIterator:
        """Let the clients run until one of these victims has a request waiting, or give up."""
        active_clients = [client for client in self._clients if self._acts_on_its_own(client)]
        clients = active_clients or self._clients
        for _ in range(_MAX_CLIENT_WAKES):
            yield from self._deliver_to_clients()
            if any(self._is_running(victim) and self._requests_for(victim) for victim in victims):
                return
            running_clients = [client for client in clients if self._is_running(client)]
            if running_clients:
                idle_clients = [
                    client for client in running_clients if client not in self._awaiting_reply
                ]
                yield from self._wake(self._rng.choice(idle_clients or running_clients))

    def _deliver_to_clients(self) -> StepIterator:
        """Deliver the new messages that are addressed to clients, and leave the others queued."""
        for _ in range(_MAX_DELIVERIES):
            envelope = self._first_message_for_client()
            if envelope is None:
                return
            self._new_messages.remove(envelope)
            yield from self._deliver(envelope)

    def _first_message_for_client(self) -> RawEnvelope | None:
        for envelope in self._new_messages:
            if destination_of(envelope) in self._clients:
                return envelope
        return None

    def _deliver_stale_messages(self, device: int) -> StepIterator:
        """Deliver a few late or repeated messages to a device, at most one per sender and kind."""
        rng = self._rng
        from_clients = rng.random() < self._style.stale_request_share
        senders = self._clients if from_clients else self._victims
        candidates = list(self._in_transit_to(device))
        if self._style.allows_duplicates:
            candidates += self._channels.delivered[device]

        by_sender_and_kind = defaultdict(list)
        for envelope in candidates:
            sender = sender_of(envelope)
            if sender in senders and envelope not in self._new_messages:
                by_sender_and_kind[sender, message_kind(envelope)].append(envelope)
        groups = list(by_sender_and_kind.values())
        max_messages = _MAX_STALE_MESSAGES_IF_RESUMED if self._is_resumed else _MAX_STALE_MESSAGES
        for envelopes in rng.sample(groups, min(len(groups), max_messages)):
            yield from self._deliver(_choose_stale_message(envelopes, rng))

    # -- the state of the run

    def _is_running(self, device: int) -> bool:
        return not self._run.ports[device].ended

    def _in_transit_to(self, device: int) -> list[RawEnvelope]:
        """Return the messages that are on their way to a device. The list is not a copy."""
        return self._run.ports[device].arriving

    def _requests_for(self, device: int) -> list[RawEnvelope]:
        in_transit = self._in_transit_to(device)
        return [envelope for envelope in in_transit if sender_of(envelope) in self._clients]

    def _acts_on_its_own(self, device: int) -> bool:
        """Return whether calibration has seen a device of this class send after a timeout."""
        class_name = type(self._run.device_at(device)).__name__
        return class_name in self._calibration.timeouts_by_class

    def _role_of(self, device: int) -> object:
        """Return the values of a device's role attributes, or None if the program has no roles."""
        if not self._calibration.role_attributes:
            return None
        attributes = snapshot_attributes(self._run.device_at(device))
        return [attributes.get(name) for name in sorted(self._calibration.role_attributes)]

    # -- single steps

    def _take_step(self, step: AttackStep) -> StepIterator:
        """Yield a step, and observe its effects.

        If the device reads its clock, further short steps let it finish. If the step makes it crash
        after a send, it usually restarts at once.
        """
        scheduler = self._run.scheduler
        self._sends_in_step = 0
        self.steps_taken.append(step)
        yield step
        # Reading the clock takes a moment, and a device that does so has not finished its step.
        for _ in range(MAX_CLOCK_READS):
            if not scheduler.timers:
                break
            next_timer_due, _, _ = scheduler.timers[0]  # the earliest timer comes first
            if next_timer_due > scheduler.now + CLOCK_READ_TICKS:
                break
            clock_read = AttackStep("wake", step.device, wait=CLOCK_READ_TICKS)
            self.steps_taken.append(clock_read)
            yield clock_read
        self._observe_effects(step)
        has_planned_crash = step.sends > 0  # the device was to crash after that many sends
        if has_planned_crash and self._rng.random() < _IMMEDIATE_RESTART_RATE:
            yield from self._restart(step.device)

    def _observe_effects(self, step: AttackStep) -> None:
        """Update what the adversary knows after a step, and detect a turning point.

        A turning point is a received message that makes the favored device of the episode change
        its role or broadcast.
        """
        device = step.device
        if self._report_state is not None and device in self._victims:
            self._list_history.note(self._run.device_at(device))
        if self._sends_in_step:
            self._awaiting_reply.add(device)
        else:
            self._awaiting_reply.discard(device)
        if device != self._favored:
            return
        previous_role = self._favored_role
        self._favored_role = self._role_of(device)
        # Falling back to the initial role, as a candidate does that loses, is no turning point.
        has_new_role = self._favored_role not in (previous_role, self._initial_roles[device])
        has_broadcast = self._sends_in_step > 1
        if step.kind == "receive" and (has_new_role or has_broadcast):
            self._pass_turning_point()

    def _deliver(self, envelope: RawEnvelope) -> StepIterator:
        """Deliver a message, if the model allows that and its destination is running."""
        serial = envelope[SERIAL]
        destination = envelope[DESTINATION]
        if self._channels.may_arrive(envelope) and self._is_running(destination):
            self._channels.record_arrival(serial)
            sends = self._draw_sends_before_crash(destination)
            step = AttackStep("receive", destination, messages=(serial,), sends=sends)
            yield from self._take_step(step)

    def _wake(self, device: int, min_seconds: float = 0) -> StepIterator:
        """Advance a device's clock by at least `min_seconds`, and far enough for it to time out.

        Nothing happens if the device is not running.
        """
        if self._is_running(device):
            wake_delay = self._calibration.wake_delay_of(self._run.device_at(device))
            wait = ticks(max(min_seconds, wake_delay))
            sends = self._draw_sends_before_crash(device)
            yield from self._take_step(AttackStep("wake", device, wait, sends=sends))

    def _draw_sends_before_crash(self, device: int) -> int:
        """Draw after how many sends a device crashes in its next step, or 0 if it does not."""
        rate = self._style.crash_after_send_rate
        if rate and self._rng.random() < rate and self._may_crash(device):
            return self._rng.choice((1, 1, 2, 3))
        return 0

    def _may_crash(self, device: int) -> bool:
        return device in self._model.victims and self._channels.may_crash(device)

    def _restart(self, device: int) -> StepIterator:
        has_crashed = self._run.ports[device].main_task is None
        if has_crashed and "restart" in self._model.faults:
            yield from self._take_step(AttackStep("restart", device))


def _choose_stale_message(envelopes: list[RawEnvelope], rng: Random) -> RawEnvelope:
    """Choose one of several messages of the same kind, shuffling the list in the process.

    The choice is mostly the message with the largest value in one integer field, such as a term or
    an index, and otherwise a random one.
    """
    integer_fields = [
        name
        for name, value in fields_of(envelopes[0]).items()
        if type(value) is int and name not in ADDRESS_ATTRIBUTES
    ]
    no_field = ""  # gives all messages the value 0, which leaves the choice to the shuffle
    chosen_field = rng.choice(integer_fields * 2 + [no_field])  # a real field is twice as likely

    def field_value(envelope: RawEnvelope) -> int:
        value = fields_of(envelope).get(chosen_field)
        return value if type(value) is int else 0

    rng.shuffle(envelopes)  # breaks ties at random
    return max(envelopes, key=field_value)

"""Supplies a search with devices in its starting situation, and with the history of that situation.

A search uses up a suspended device with every step that it tries, so it needs many of them. Each
comes from running the program up to the situation again, in the ordinary simulator. Whatever the
story or the user has done on the way is therefore repeated exactly. One such run yields all the
devices, and those that are not needed yet are kept as spares.

The first run is also observed, by a `HistoryRecorder`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.engine.events.envelopes import SERIAL
from emulators.engine.kernel.decisions import DecisionSource, Recording, Seeded
from emulators.engine.kernel.scheduler import activate_scheduler
from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.engine.scenarios.workload import StartedRequest
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.schedule_takeover import ScheduleTakeover
from emulators.engine.simulation.timing.untimed import UntimedTiming
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.loaded_run import LoadedRun
from emulators.search.explore.device.global_variables import SharedVariableStore
from emulators.search.explore.device.history_recorder import HistoryRecorder
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.resumed_device import (
    ResumedDevice,
    check_resumable,
    resume_devices,
)
from emulators.search.explore.monitors.property_monitors import PropertyMonitors
from emulators.search.explore.situation import Situation
from emulators.search.explore.transition import Observations, Unsupported
from emulators.search.explore.work_limit import REPLAY_COST
from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import devices as describe_devices

_MAX_SPARES = 64
"""How many unused copies of each device are kept."""


class SituationReplay:
    """Runs a program up to a situation, as often as a search needs it.

    The constructor loads the program. Call `observe` next, which sets the public attributes.
    """

    def __init__(self, situation: Situation, in_rounds: bool) -> None:
        self._description = situation.description
        self._config = situation.build_run_config(ScheduleOptions(thread_switches=True), in_rounds)
        self._spares: dict[int, list[ResumedDevice]] = defaultdict(list)
        self._lasting_faults: list[str] = []
        self._history: Observations = ()
        self._snapshot_numbers: dict[int, int] = {}
        self._running_devices: list[int] = []
        self.draws_while_loading = Recording(self._create_decisions())
        with suppress_output():
            scheduler = self._config.create_scheduler(self.draws_while_loading)
            self.loaded_run = LoadedRun(self._config, scheduler)

        self.is_live = self._config.is_live
        """Whether all work comes from the user, who makes no request after the situation."""
        self.awaits_requests = self.is_live and self._config.workload().disables_automatic_work
        """Whether that leaves devices without work, so that they wait instead of ending."""
        self.requests: Sequence[StartedRequest] = ()
        """The user's requests that devices have accepted."""
        self.inboxes: list[list[int]] = []
        """For each device, the numbers of the messages in transit to it, oldest first."""
        self.earlier_messages: list[list[int]] = []
        """For each device, those of the messages that it has received, and may get again."""
        self.crashed_devices: set[int] = set()
        self.graph: TopologyGraph | None = None
        self.network: Network | None = None
        """The part of the scenario that still applies."""

    def observe(
        self, monitors: PropertyMonitors, variables: SharedVariableStore
    ) -> SharedVariableStore:
        """Run up to the situation for the first time, and set the public attributes from that run.

        `variables` holds the program's shared variables as they are after loading. Returns a new
        store, whose initial values are those that the variables have in the situation.
        """
        if self._config.is_resumed:
            raise Unsupported("the run has become live in the middle")
        self._variables_at_start = variables
        recorder = HistoryRecorder(monitors)
        run = self._run_to_situation(recorder)
        try:
            check_resumable(run)
            variables.check_resettable()
            self._variables = SharedVariableStore(self.loaded_run.loader.modules())
            self._history = recorder.finish()
            self._snapshot_numbers = dict(recorder.snapshot_numbers)
            self._running_devices = [port.index for port in run.running_ports()]
            earlier = run.timing.earlier_messages if isinstance(run.timing, UntimedTiming) else []
            in_transit = sorted(run.raw_in_transit(), key=lambda envelope: envelope[SERIAL])
            for index in run.ids:
                self.inboxes.append(recorder.numbers_of_messages_to(index, in_transit))
                self.earlier_messages.append(recorder.numbers_of_messages_to(index, earlier))
            self._store_network(run)
            self.requests = run.requests
            monitors.message_table.block(run.schedule_takeover.blocks)
        finally:
            with suppress_output():
                run.close()
        self._variables.reset()  # Closing runs the program's `finally` blocks.
        return self._variables

    def _store_network(self, run: SteppingEmulator) -> None:
        """Store the topology, the scenario and the lasting faults of a run at the situation."""
        injector = run.ensure_fault_injector()
        self.graph = run.graph
        self.crashed_devices = {index for index in run.ids if run.ports[index].main_task is None}
        network = self.loaded_run.network
        if network is not None:
            byzantine = [
                replace(entry, device=index) for index, entry in injector.byzantine_entries.items()
            ]
            # Timed faults, such as crashes, have happened by now or never will. Faults that have a
            # rate, such as losses, remain possible.
            self.network = replace(
                network, byzantine=tuple(byzantine), crashes=(), partitions=(), pauses=()
            )

        if self.crashed_devices:
            down = describe_devices(sorted(self.crashed_devices))
            self._lasting_faults.append(f"{down} stayed down")
        for sides in injector.partition_sides:
            groups = " | ".join(" ".join(map(str, side)) for side in sides)
            self._lasting_faults.append(f"the partition {groups} did not heal")
        if run.has_rules or run.schedule_takeover.takeover.story_drops is not None:
            self._lasting_faults.append("the rules that drop messages stayed in force")

    def describe_lasting_faults(self) -> Iterator[str]:
        """Yield a line for each restriction that the situation puts on the verdict of a search.

        The lines say where the search started, which faults stayed in force, and that the user made
        no further requests.
        """
        if self._config.takeover is not None and self._config.takeover.in_rounds:
            yield f"only the rounds after {self._description} were searched"
        else:
            yield f"only what can follow {self._description} was searched"
        yield from self._lasting_faults
        if self.is_live:
            yield "no further request was made"
        if self.awaits_requests:
            yield "as the run is live, only waiting for the critical section counted as a deadlock"

    def monitor_state(self, monitors: PropertyMonitors) -> int:
        """Return the number of the monitors' state after the events that lead to the situation."""
        unread_counts = {index: len(self.inboxes[index]) for index in self._running_devices}
        return monitors.state_in_situation(self._history, unread_counts)

    def take_device(self, index: int, program: ProgramModel) -> ResumedDevice:
        """Return a device as it is in the situation. The caller has to stop it when it is done."""
        if program.faults.restarts and (self._config.is_live or self._config.mix):
            # The search would construct the device anew, and give it the usual workload.
            raise Unsupported("a device restarts in a live run, or in one with a mix")
        if not self._spares[index]:
            self._refill_spares(program)
        device = self._spares[index].pop()
        if device.reporter is not None:
            device.reporter.last_snapshot = self._snapshot_numbers[index]
        return device

    def _refill_spares(self, program: ProgramModel) -> None:
        """Run up to the situation again, and keep each device of that run if there is room."""
        program.work_limit.spend(REPLAY_COST)
        self._variables_at_start.reset()
        devices = resume_devices(self._run_to_situation(), program)
        self._variables_at_start.remember_assigned_objects()
        for device in devices.values():
            if len(self._spares[device.index]) < _MAX_SPARES:
                self._spares[device.index].append(device)
            else:
                device.stop()
        self._variables.reset()

    def reject_shared_changes(self) -> None:
        """Raise `UnsupportedSharing` if devices have changed a shared object during the search.

        This covers the objects that were assigned to shared variables on the way to the situation.
        """
        self._variables_at_start.check_assigned_objects()

    def close(self) -> None:
        """Stop the spare devices."""
        for spares in self._spares.values():
            while spares:
                spares.pop().stop()

    def _create_decisions(self) -> DecisionSource:
        """Return a new source of random decisions, which is the same for every replay."""
        return self._config.decision_source(Seeded(self._config.seed or 0))

    def _run_to_situation(self, recorder: HistoryRecorder | None = None) -> SteppingEmulator:
        """Return a new run that is suspended where the schedule would make its first decision.

        Raises `UsageError` if the run ends before that.
        """
        scheduler = self._config.create_scheduler(self._create_decisions())
        observers = [] if recorder is None else [recorder]

        def stop_here(schedule_takeover: ScheduleTakeover) -> None:
            if schedule_takeover.takeover is self._config.takeover:
                scheduler.interrupt()

        with suppress_output(), activate_scheduler(scheduler):
            run = self.loaded_run.build_emulator(observers, quiet=True, scheduler=scheduler)
            assert isinstance(run, SteppingEmulator)
            run.on_takeover = stop_here
            run.detects_deadlock = False
            if recorder is not None:
                recorder.watch(run)
            try:
                self._advance_to_takeover(run)
            except BaseException:
                run.close()
                raise
        return run

    def _advance_to_takeover(self, run: SteppingEmulator) -> None:
        """Advance a run to the situation. Raises `UsageError` if it cannot get there."""
        while not self._has_arrived(run):
            if run.ended or run.is_waiting:
                where = self._description
                raise UsageError(f"the run is over before a search can start at {where}")
            run.advance()

    def _has_arrived(self, run: SteppingEmulator) -> bool:
        """Return whether the takeover that marks the situation, not an earlier one, has begun."""
        latest: ScheduleTakeover | None = run.schedule_takeover
        return latest is not None and latest.takeover is self._config.takeover and latest.has_begun

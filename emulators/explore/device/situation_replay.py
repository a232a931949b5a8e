"""Supplies a search with devices in its starting situation, and with the history of that situation.

A search uses up a suspended device with every step that it tries, so it needs many of them. Each
comes from running the program up to the situation again, in the ordinary simulator. Whatever the
story or the user has done on the way is therefore repeated exactly. One such run yields all the
devices, and those that are not needed yet are kept as spares.

The first run is also observed. Its events are fed to the monitors before the search begins, so that
the properties remember what has happened.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from emulators.base.errors import UsageError
from emulators.base.phrases import devices as describe_devices
from emulators.events.envelopes import DESTINATION, SERIAL, RawEnvelope, as_envelope
from emulators.events.model import Observer, RawEvent
from emulators.explore.device.global_variables import SharedVariableStore
from emulators.explore.device.message_table import SentMessage
from emulators.explore.device.program_model import ProgramModel
from emulators.explore.device.resumed_device import ResumedDevice, check_resumable, resume_devices
from emulators.explore.monitors.device_snapshots import SnapshotReporter
from emulators.explore.monitors.property_monitors import PropertyMonitors
from emulators.explore.situation import Situation
from emulators.explore.transition import Observations, Unsupported
from emulators.kernel.decisions import DecisionSource, Recording, Seeded
from emulators.kernel.scheduler import Resumable, activate_scheduler
from emulators.runs.loaded_run import LoadedRun
from emulators.scenarios.network import Network
from emulators.scenarios.schedule_options import ScheduleOptions
from emulators.scenarios.topology import TopologyGraph
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.simulation.timing.schedule_takeover import ScheduleTakeover
from emulators.simulation.timing.untimed import UntimedTiming
from emulators.stand_ins.output_capture import suppress_output

_MAX_SPARES = 64
"""How many unused copies of each device are kept."""


class SituationReplay:
    """Runs a program up to a situation, as often as a search needs it.

    The constructor loads the program. Call `observe` next, which sets the public attributes.
    """

    def __init__(self, situation: Situation, in_rounds: bool) -> None:
        self._description = situation.description
        self._config = situation.run_config(ScheduleOptions(thread_switches=True), in_rounds)
        self._spares: dict[int, list[ResumedDevice]] = defaultdict(list)
        self._lasting_faults: list[str] = []
        self.draws_while_loading = Recording(self._create_decisions())
        with suppress_output():
            scheduler = self._config.create_scheduler(self.draws_while_loading)
            self.loaded_run = LoadedRun(self._config, scheduler)

        self.history: Observations = ()
        """What the monitors have to see of the run so far."""
        self.inboxes: list[list[int]] = []
        """For each device, the numbers of the messages in transit to it, oldest first."""
        self.earlier_messages: list[list[int]] = []
        """For each device, those of the messages that are gone, but could be duplicated."""
        self.crashed_devices: set[int] = set()
        self.graph: TopologyGraph | None = None
        self.network: Network | None = None
        """The part of the scenario that still applies."""

    def observe(
        self, monitors: PropertyMonitors, variables: SharedVariableStore
    ) -> SharedVariableStore:
        """Run up to the situation for the first time, and describe it in the terms of the search.

        `variables` has the program's variables as they are after loading. Returns a store whose
        initial values are those in the situation.
        """
        self._variables_at_start = variables
        recorder = _HistoryRecorder(monitors)
        run = self._run_to_situation(recorder)
        try:
            check_resumable(run)
            variables.check_restorable()
            self._variables = SharedVariableStore(self.loaded_run.loader.modules())
            self.history = recorder.finish()
            self._describe_messages(run, recorder)
            self._describe_network(run)
            monitors.message_table.block(run.schedule_takeover.blocks)
        finally:
            with suppress_output():
                run.close()
        self._variables.reset()  # Closing runs the program's `finally` blocks.
        return self._variables

    def _describe_messages(self, run: SteppingEmulator, recorder: _HistoryRecorder) -> None:
        earlier = run.timing.earlier_messages if isinstance(run.timing, UntimedTiming) else []
        in_transit = sorted(run.raw_in_transit(), key=lambda envelope: envelope[SERIAL])
        for index in run.ids:
            self.inboxes.append(recorder.numbers_of_messages_to(index, in_transit))
            self.earlier_messages.append(recorder.numbers_of_messages_to(index, earlier))

    def _describe_network(self, run: SteppingEmulator) -> None:
        injector = run.ensure_fault_injector()
        self.graph = run.graph
        self.crashed_devices = {index for index in run.ids if run.ports[index].main_task is None}
        network = self.loaded_run.network
        if network is not None:
            byzantine = [
                replace(entry, device=index) for index, entry in injector.byzantine_entries.items()
            ]
            # Faults with a time have happened by now, or never will. Those with a rate go on.
            self.network = replace(
                network, byzantine=tuple(byzantine), crashes=(), partitions=(), pauses=(), clocks=()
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
        """Yield the bounds that the situation puts on a search: where it starts, and its faults."""
        if self._config.takeover is not None and self._config.takeover.in_rounds:
            yield f"only the rounds after {self._description} were searched"
        else:
            yield f"only what can follow {self._description} was searched"
        yield from self._lasting_faults

    def take_device(self, index: int, program: ProgramModel) -> ResumedDevice:
        """Return a device as it is in the situation. The caller has to stop it when it is done."""
        if program.faults.restarts and (self._config.is_live or self._config.mix):
            # The search would construct the device anew, and give it the usual workload.
            raise Unsupported("a device restarts in a live run, or in one with a mix")
        if not self._spares[index]:
            self._variables_at_start.reset()
            devices = resume_devices(self._run_to_situation(), program)
            for device in devices.values():
                if len(self._spares[device.index]) < _MAX_SPARES:
                    self._spares[device.index].append(device)
                else:
                    device.stop()
            self._variables.reset()
        return self._spares[index].pop()

    def close(self) -> None:
        """Stop the spare devices."""
        for spares in self._spares.values():
            while spares:
                spares.pop().stop()

    def _create_decisions(self) -> DecisionSource:
        return self._config.decision_source(Seeded(self._config.seed or 0))

    def _run_to_situation(self, recorder: _HistoryRecorder | None = None) -> SteppingEmulator:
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
            while not (run.ended or run.is_waiting or self._has_arrived(run)):
                run.advance()
            if not self._has_arrived(run):
                run.close()
                raise UsageError(
                    f"the run is over before a search can start at {self._description}"
                )
        return run

    def _has_arrived(self, run: SteppingEmulator) -> bool:
        latest: ScheduleTakeover | None = run.schedule_takeover
        return latest is not None and latest.takeover is self._config.takeover and latest.has_begun


class _HistoryRecorder(Observer):
    """Collects the events of a run in the form in which the monitors of a search get them."""

    def __init__(self, monitors: PropertyMonitors) -> None:
        self._monitors = monitors
        self._observations: list[tuple[str, int, Any]] = []
        self._numbers: dict[int, int] = {}  # the number in the search, by serial number in the run
        self._run: SteppingEmulator | None = None  # None while the devices are being constructed
        self._reporters: dict[int, SnapshotReporter] = {}
        self._error: Unsupported | None = None

    def watch(self, run: SteppingEmulator) -> None:
        """Begin to take snapshots of the devices, if a property inspects them."""
        if self._monitors.snapshots is None:
            return
        self._run = run
        for index in run.ids:
            self._take_snapshot(index)
        run.scheduler.after_step.append(self._take_snapshot_after)

    def finish(self) -> Observations:
        """Return the history. Raises `Unsupported` if a device could not be inspected."""
        for index in self._reporters:
            self._take_snapshot(index)
        self._run = None
        if self._error is not None:
            raise self._error
        return tuple(self._observations)

    def numbers_of_messages_to(self, device: int, envelopes: list[RawEnvelope]) -> list[int]:
        """Return the search's numbers for those of the run's messages that go to a device."""
        return [self._numbers[sent[SERIAL]] for sent in envelopes if sent[DESTINATION] == device]

    def on_event(self, event: RawEvent) -> None:
        """Note an event, after the changes of its device that precede it."""
        kind, _, device, subject = event
        if kind in ("send", "undeliverable", "corrupt"):
            self._number_message(subject)
        elif kind == "duplicate":  # In a search, a duplicate is the same message once more.
            self._numbers[subject.serial] = self._numbers[subject.original]
        if kind in ("send", "undeliverable", "duplicate", "receive", "lose"):
            subject = self._numbers[subject[SERIAL]]

        if kind == "crash":
            self._reporters.pop(device, None)  # After a restart, the device is reported anew.
        else:
            self._take_snapshot(device)
        if kind in self._monitors.observed_kinds:
            self._observations.append((kind, device, subject))

    on_call = on_event

    def _number_message(self, raw: RawEnvelope) -> None:
        envelope = as_envelope(raw)
        sent = SentMessage(envelope.destination, envelope.cls, envelope.fields)
        serial = envelope.serial if self._monitors.observes_messages else 0
        origin = (envelope.sender, "before the situation", len(self._observations), envelope.serial)
        table = self._monitors.message_table
        self._numbers[envelope.serial] = table.number_of(envelope.sender, sent, origin, serial)

    def _take_snapshot_after(self, item: Resumable | None) -> None:
        port = getattr(item, "owner", None)
        if port is not None:
            self._take_snapshot(port.index)

    def _take_snapshot(self, index: int | None) -> None:
        """Note how a device looks, if it is up and has changed since its last snapshot."""
        snapshots = self._monitors.snapshots
        if self._run is None or snapshots is None or index is None:
            return
        port = self._run.ports[index]
        if port.main_task is None:
            return
        if index not in self._reporters:
            self._reporters[index] = SnapshotReporter(snapshots)
        try:
            outputs = self._reporters[index].outputs_before_event(port.device)
        except Unsupported as error:  # The run would take it for a failure of its observer.
            self._error = error
        else:
            self._observations += [(kind, index, subject) for kind, subject in outputs]

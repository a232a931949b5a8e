"""Loads a program, and builds the transition system that a search visits.

The options and the current `Abstraction` decide which reductions are sound, and so which of them
the system may use.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.engine.inspection.call_spelling import factory_uses_calls
from emulators.engine.kernel.decisions import Recording, Seeded
from emulators.engine.kernel.scheduler import Scheduler, activate_scheduler
from emulators.engine.scenarios.network import Network, fixed_byzantine_devices
from emulators.engine.stand_ins.loader import LateImport, Loader
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.properties.factories import exempt_byzantine
from emulators.execution.properties.method_calls import report_method_calls
from emulators.execution.properties.property import Property
from emulators.execution.runs.program import load
from emulators.execution.runs.run_network import build_network
from emulators.Medium import CallMedium, Medium
from emulators.search.explore.device.batch_medium import BatchCallMedium, BatchMedium
from emulators.search.explore.device.global_variables import SharedVariableStore, UnsupportedSharing
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.situation_replay import SituationReplay
from emulators.search.explore.fault_model import FaultModel, fault_model_of
from emulators.search.explore.monitors.conditions import StateCondition
from emulators.search.explore.monitors.property_monitors import PropertyMonitors
from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search.round_based import RoundBasedSystem
from emulators.search.explore.search_options import CAN_FINISH, LIVELOCK, SearchOptions
from emulators.search.explore.transition import Abstraction, SearchInconclusive
from emulators.search.explore.work_limit import WorkLimit
from emulators.support.base.errors import UsageError, describe


class SystemBuilder:
    """Builds a new transition system for each search, and keeps what earlier ones have learned."""

    def __init__(self, options: SearchOptions) -> None:
        self.abstraction = Abstraction()
        """The assumptions about the program. The caller refines them when one is refuted."""
        self.reached_todos: dict[str, None] = dict.fromkeys(options.todos)
        """An ordered set of the unimplemented parts that devices have reached."""
        self.fault_model = FaultModel(options.faults).with_victims(options.victims)
        """The faults to try. Those of the scenario are added when the program is loaded."""
        # The user's limit counts, and not that of a turn in the default strategy.
        self._states_that_limit_work = None if options.situation is None else options.states

    def build(self, options: SearchOptions) -> TransitionSystem:
        """Load the program, and return its transition system with monitors for all properties."""
        config = options.config
        situation = None
        if options.situation is not None:
            situation = SituationReplay(options.situation, options.in_rounds)
        late_imports = self.abstraction.late_imports
        device_class, loader, network, properties = _load_program(options, situation, late_imports)
        shared = SharedVariableStore(loader.modules())
        monitors = self._build_monitors(options, properties, shared)
        if situation is not None:
            shared = situation.observe(monitors, shared)
            network = situation.network
            if loader.late_file_imports != late_imports:  # on the way to the situation
                self.abstraction = self.abstraction._replace(late_imports=loader.late_file_imports)
                return self.build(options)
        abstraction = self.abstraction
        shared.check_modules = lambda: abstraction.require(late_imports=loader.late_file_imports)

        fault_model = fault_model_of(network, options.faults, config.devices, config.seed or 0)
        fault_model = fault_model.with_victims(options.victims)
        if options.in_rounds:
            fault_model = fault_model.for_rounds()
        self.fault_model = fault_model
        factory, byzantine = fault_model.device_factory(device_class, config.devices)

        graph = fault_model.topology_graph(config.devices) if situation is None else situation.graph
        program = ProgramModel(
            factory,
            config.devices,
            self.abstraction,
            medium_class=self._choose_medium(options, monitors, device_class),
            bounds=options.bounds,
            synchronous=options.in_rounds,
            numbers_messages=monitors.observes_messages,
            keeps_final_state=monitors.has_end_checks or bool(monitors.observed_states.conditions),
            snapshots=monitors.snapshots,
            graph=graph,
            fifo_senders=fault_model.fifo_senders(config),
            byzantine=byzantine,
            faults=fault_model.faults,
            fault_scope=fault_model.scope,
            early_timeouts=options.timeouts or self.abstraction.has_threads,
            reduced=self._may_join_steps(options) and not _needs_single_steps(options),
            keeps_all_states=CAN_FINISH in options.checks,
            reached_todos=self.reached_todos,
            work_limit=WorkLimit(self._states_that_limit_work),
            minds_addresses=options.minds_addresses,
            promises=config.liveness_promises,
            max_timeouts=options.timers,
        )
        system_class = RoundBasedSystem if options.in_rounds else TransitionSystem
        return system_class(program, shared, monitors, situation)

    def _build_monitors(
        self, options: SearchOptions, properties: list[Property], shared: SharedVariableStore
    ) -> PropertyMonitors:
        """Return the monitors for all properties and conditions.

        Raises `UnsupportedSharing` or `UsageError` if the search cannot provide what they read.
        """
        abstraction = self.abstraction
        conditions = options.conditions() + options.guiding_conditions()
        if abstraction.shares_variables:
            _reject_shared_reads(conditions, shared)
        monitors = PropertyMonitors(
            properties, conditions, options.config.devices, options.in_rounds, abstraction
        )
        inspects_devices = monitors.snapshots is not None
        if inspects_devices and abstraction.shares_variables:
            names = ", ".join(sorted(shared.variable_names()))
            raise UnsupportedSharing(f"{names}, which a property may look at")
        if inspects_devices and options.symmetric:
            raise UsageError(
                "--symmetric cannot be combined with a property that looks at the devices"
            )
        return monitors

    def _may_join_steps(self, options: SearchOptions) -> bool:
        """Return whether consecutive steps of a device may be joined into one transition.

        That is unsound if a thread, or a change to a shared variable, can come between them.
        """
        abstraction = self.abstraction
        return options.reduced and not (abstraction.shares_variables or abstraction.has_threads)

    def _choose_medium(
        self, options: SearchOptions, monitors: PropertyMonitors, device_class: Any
    ) -> type[Medium]:
        """Return the class of the medium through which the devices send and receive.

        A batch medium receives several messages in one step, which makes the search smaller. It is
        used unless something depends on the individual receives. Each of the two kinds has a
        ``Call`` variant for programs in the call spelling.
        """
        needs_single_receives = (
            options.in_rounds
            or monitors.snapshots is not None
            or "receive" in monitors.observed_kinds
            or self.fault_model.faults.restarts > 0
            or options.situation is not None  # Its devices have an ordinary medium already.
        )
        uses_calls = factory_uses_calls(device_class)
        if self._may_join_steps(options) and not needs_single_receives:
            return BatchCallMedium if uses_calls else BatchMedium
        return CallMedium if uses_calls else Medium


def _load_program(
    options: SearchOptions, situation: SituationReplay | None, late_imports: Iterable[LateImport]
) -> tuple[Any, Loader, Network | None, list[Property]]:
    """Load the program afresh, and return its device class, loader, scenario and properties.

    A `situation` has loaded them already, for the run that leads to it. Raises `UnsupportedSharing`
    if loading draws random numbers, which a search cannot vary.
    """
    config = options.config
    if situation is None:
        draws = Recording(Seeded(config.seed or 0))
        scheduler = Scheduler(draws)
        scheduler.attach()
        with activate_scheduler(scheduler), suppress_output():
            loader, _, device_class = load(config)
            network = build_network(config, loader)
    else:
        draws = situation.draws_while_loading
        loaded = situation.loaded_run
        loader = loaded.loader
        device_class = loaded.device_class
        network = loaded.network
    properties = options.create_properties(loader.modules())
    report_method_calls(loader.modules(), properties)
    # The properties are set up first, because they know of no late import in an ordinary run.
    for late_import in late_imports:
        try:
            with activate_scheduler(Scheduler(draws)), suppress_output():
                loader.import_for(*late_import)
        except Exception as error:
            problem = f"{late_import.name} cannot be imported before the devices start"
            raise SearchInconclusive(f"{problem}: {describe(error)}") from None
    loader.bind_lazy_imports()
    if draws.taken:
        raise UnsupportedSharing("the file draws random numbers while it is loaded")
    exempt_byzantine(properties, fixed_byzantine_devices(config.network, config.devices))
    return device_class, loader, network, properties


def _needs_single_steps(options: SearchOptions) -> bool:
    """Return whether the options need every internal step of a device as a separate transition.

    For example, a timeout may expire between two such steps, and a livelock may consist of them.
    """
    return options.timeouts or options.strategy in ("random", "pct") or LIVELOCK in options.checks


def _reject_shared_reads(conditions: Iterable[StateCondition], shared: SharedVariableStore) -> None:
    """Raise `UnsupportedSharing` if a condition may read a variable that the devices share.

    A condition whose `attributes` are None may read any attribute.
    """
    for condition in conditions:
        readable = shared.variable_names()
        if condition.attributes is not None:
            readable = readable & set(condition.attributes)
        if readable:
            names = ", ".join(sorted(readable))
            raise UnsupportedSharing(f"{names}, which {condition.text!r} may look at")

"""One run: creates an emulator from a configuration, runs it, and returns the result."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import islice, zip_longest
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import SourceLocations
from emulators.check.factories import exempt_byzantine, make_properties
from emulators.check.property import Property, SafeProperty, Violation, report_method_calls
from emulators.course.property_registry import choose_properties, promised
from emulators.Device import Device
from emulators.errors import Failure, UsageError
from emulators.files import Replacement, temporary_folder
from emulators.kernel.decisions import DecisionSource, Recording, ReplayDiverged, Seeded, draw_seed
from emulators.kernel.scheduler import Scheduler, active
from emulators.kernel.time_units import seconds
from emulators.network.scenario import Network, byzantine_devices
from emulators.runs.config import (
    EMULATORS,
    EXERCISES,
    REAL,
    RELEASES,
    RealRunRecord,
    RunConfig,
    check,
    digest,
    load,
    network_of,
)
from emulators.runs.stepper import Stepper, without_output
from emulators.simulation.event_timing import LATENCY
from emulators.simulation.round_timing import LONG_SLEEP
from emulators.simulation.simulation import Simulation
from emulators.simulation.stepping_emulator import Action, SteppingEmulator
from emulators.simulation.untimed import ScheduleOptions
from emulators.stdlib.loader import Loader, Program
from emulators.trace.console_and_log_files import Console, LogFiles
from emulators.trace.events import Trace
from emulators.trace.statistics import Statistics

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.runs.replay import Replay
    from emulators.trace.recording import Header, Recorded, Recorder

__all__ = [
    "EMULATORS",
    "EXERCISES",
    "Result",
    "Run",
    "RunConfig",
    "check",
    "config_of",
    "digest",
    "header_of",
    "in_steps",
    "load",
    "open_recording",
    "prepared",
    "save_recording",
]


@dataclass
class Result:
    """Result of a run: how it ended, its devices, failures, statistics and properties. `ended`
    is ``done``, ``failed``, ``interrupted`` or ``limit: …``.
    """

    config: RunConfig
    emulator: Simulation
    module: ModuleType
    ended: str
    departure: str = ""

    @property
    def devices(self) -> list[Device]:
        """The devices, in index order."""
        return self.emulator.devices

    @property
    def failures(self) -> list[Failure]:
        """The failures of devices, each as a report."""
        return self.emulator.failures

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.emulator.todos

    @property
    def statistics(self) -> Statistics:
        """Totals of the run, such as the number of messages."""
        return self.emulator.statistics

    @property
    def properties(self) -> list[Property]:
        """The properties that were checked; `violation` of each says how it was violated."""
        return [one.judge for one in self.emulator.properties]

    @property
    def witness(self) -> SourceLocations:
        """The observer that knows the line of code and the round of each event."""
        watching = (one for one in self.emulator.observers if isinstance(one, SourceLocations))
        return next(watching, SourceLocations())

    @property
    def faults(self) -> list[tuple[str, Exception]]:
        """Exceptions that were raised by properties themselves, each with the property's name."""
        judges = self.emulator.properties
        return [(one.name, one.fault) for one in judges if one.fault is not None]

    @property
    def violations(self) -> list[Violation]:
        """The first violation of each property that was violated."""
        return [one.violation for one in self.properties if one.violation is not None]

    @property
    def seed(self) -> int:
        """The seed of the run."""
        return self.emulator.seed


# -- the run


@dataclass
class Run:
    """A prepared run: an emulator with all devices constructed, and its recording."""

    config: RunConfig
    emulator: Simulation
    module: ModuleType
    recorder: Recorder | None = None
    replay: Replay | None = None
    trace: Trace | None = None
    interrupted: bool = False

    def go(self) -> Result:
        """Run to the end, a limit or Ctrl-C, and return the result."""
        try:
            self.emulator.run()
        except KeyboardInterrupt:
            self.interrupted = True
        except ReplayDiverged:
            if self.replay is None:  # of a schedule, whose search has to hear of it
                raise
            # outside every task; the replay knows of it
        except UsageError:  # what a person did then cannot be done now: the run has departed
            if self.replay is None:
                raise
        departure = ""
        if self.replay is not None and not self.interrupted:
            departure = self.replay.verdict()
        return self.result(self.interrupted, departure)

    def go_as_part(self) -> Result:
        """Run, and raise KeyboardInterrupt again so that a series of runs ends with it."""
        result = self.go()
        if self.interrupted:
            raise KeyboardInterrupt
        return result

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Close the recording, and return the result so far."""
        ended = self._ended(interrupted or self.emulator.stopped_by == "interrupted")
        if ended != "interrupted" and not departure:
            self.emulator.judge()
        if self.recorder is not None:
            self.recorder.close(ended.partition(":")[0], self.emulator.scheduler.now)
        logs = (one for one in self.emulator.observers if isinstance(one, LogFiles))
        for one in (self.recorder, *logs):
            if one is not None:
                report_unrecorded(self.emulator, one.fault)
        return Result(self.config, self.emulator, self.module, ended, departure)

    def save(self) -> None:
        """Run, only to write the recording. Raises `UsageError` if it is incomplete."""
        self.go_as_part()
        if self.recorder is not None and self.recorder.fault:
            raise UsageError(f"the recording could not be written: {self.recorder.fault}")

    def _ended(self, interrupted: bool) -> str:
        if interrupted:
            return "interrupted"
        if self.emulator.failures:
            return "failed"
        limits = self.emulator.limits
        return {
            "rounds": f"limit: {limits.rounds} rounds",
            "time": f"limit: {limits.time or 0:g} virtual seconds",
            "messages": f"limit: {limits.messages} messages",
        }.get(self.emulator.stopped_by, "done")


def report_unrecorded(emulator: Simulation, fault: str) -> None:
    """Report that the recording of a run is incomplete, if there was an error."""
    if fault:
        problem = f"it could not be recorded to its end: {fault}"
        emulator.report(Failure(None, emulator.when(), problem))


@contextlib.contextmanager
def prepared(
    config: RunConfig,
    *,
    observers: Iterable[object] = (),
    quiet: bool = False,
    record: Path | None = None,
    replay: Recorded | None = None,
    trace: bool = False,
    choices: Callable[[int], DecisionSource] = Seeded,
    properties: Iterable[Property] = (),
    announce: Callable[[RunConfig], object] = lambda config: None,
    program: Program | None = None,
    console: Console | None = None,
) -> Iterator[Run]:
    """Context manager: construct the devices of a run, and close its files at the end.

    It is judged by `properties` and those that `config.checks` names; `console` prints it.
    `program` keeps the code of the files for the next run; where it has some, the configuration is
    taken for checked.
    Raises `UsageError` for everything that is wrong with the configuration or the exercise file.
    """
    if not program:
        check(config)
    if config.type in REAL and replay is None:
        raise UsageError(f"--type {config.type} is for single runs: choose sync or async here")
    seed = draw_seed() if config.seed is None else config.seed
    config = replace(config, seed=seed)
    source = config.choices(choices(seed))
    replayed = None
    if replay is not None:
        from emulators.runs.replay import Replay

        _choose_release(replay, config.exercises)
        config = replace(config, **{name: replay.header.options[name] for name in RELEASES})
        replayed = Replay(replay)
        source = replayed.choices()
    recording = Recording(source) if record is not None else None
    scheduler = config.scheduler(recording or source)
    scheduler.attach()
    if replayed is not None:
        replayed.leave = lambda: _leave(scheduler)
    watched = [*observers]
    kept = Trace() if trace else None
    if kept is not None:
        watched.insert(0, kept)
    if replayed is not None:
        watched.insert(0, replayed)
    with contextlib.ExitStack() as stack:
        stack.enter_context(active(scheduler))
        loader, module, kind = load(config, program)
        network = network_of(config, loader)
        judges, witnesses = _judges(config, loader, kind, properties)
        recorder = None
        if record is not None and recording is not None:
            from emulators.trace.recording import Recorder

            if replay is not None and record.exists() and record.samefile(replay.path):
                raise UsageError(f"{record} cannot be read and written at the same time")
            target = stack.enter_context(open_for_writing(record))
            recorder = Recorder(target.file, header_of(config), recording, target.finish)
            watched.insert(0, recorder)
        announce(config)
        emulator = config.emulator()(
            config.devices,
            kind,
            seed=seed,
            quiet=quiet,
            reports=False,
            limits=config.limits,
            observers=[*watched, *witnesses],
            scheduler=scheduler,
            properties=judges,
            network=network,
            within=loader.in_sys_modules,
            console=console,
        )
        emulator.must_end = "termination" in promised(config.lecture, config.algorithm)
        if replayed is not None:
            emulator.may_stop = lambda: replayed.expects("fail")
        yield Run(config, emulator, module, recorder, replayed, kept)


def _judges(
    config: RunConfig, loader: Loader, kind: Any, given: Iterable[Property] = ()
) -> tuple[list[SafeProperty], list[SourceLocations]]:
    """Return the properties to check in a run, and the observer for lines of code if it is
    needed.
    """
    chosen = choose_properties(config.checks, config.lecture, config.algorithm)
    judges = [*given, *make_properties(chosen, loader.modules())]
    exempt_byzantine(judges, byzantine_devices(config.network, config.devices))
    report_method_calls(loader.modules(), judges)
    if config.real_run is not None:  # each device has modules of its own
        kind.prepare(lambda modules: report_method_calls(modules, judges))
    return [SafeProperty(one) for one in judges], [SourceLocations()] if chosen else []


def _leave(scheduler: Scheduler) -> None:
    """Stop a run that differs from its recording."""
    scheduler.stop("departed")
    if scheduler.task() is not None:
        scheduler.suspend()


def open_for_writing(path: Path) -> Replacement:
    """Open a file for a recording. Raises `UsageError` if it contains something else."""
    from emulators.trace.recording import is_recording

    try:
        if path.is_file() and path.stat().st_size and not is_recording(path):
            raise UsageError(f"{path} exists and is no recording: choose another name")
        return Replacement(path, useful_in_part=True)
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


_KEPT = "kept"
"""In a recording of a stepped run with `--fifo`: messages kept their order. Where it says true, an
earlier release has recorded the run, and they did not."""


def header_of(config: RunConfig) -> Header:
    """Return the header of a recording of this run."""
    from emulators.trace.recording import Header

    limits = config.limits
    order = {"fifo": _KEPT} if config.fifo and config.type == "stepping" else {}
    return Header(
        lecture=config.lecture,
        algorithm=config.algorithm,
        type=config.type,
        devices=config.devices,
        seed=config.seed or 0,
        program=digest(config),
        options={
            **config.options(),
            **order,
            "rounds": limits.rounds,
            "time": limits.time,
            "messages": limits.messages,
            **({"network": config.network.plain()} if config.network else {}),
            **({"plan": config.plan.plain()} if config.plan else {}),
            **({"follow": True} if config.decisions or config.real_run else {}),
        },
        settings=config.settings,
        actions=[(action.step, action.kind, action.subject) for action in config.actions],
    )


def config_of(header: Header, exercises: Path = EXERCISES) -> RunConfig:
    """Return the configuration of the run that a recording contains."""
    options = header.options
    low, high = options.get("latency", LATENCY)
    network = options.get("network")
    fifo = options.get("fifo", False)
    return RunConfig(
        lecture=header.lecture,
        algorithm=header.algorithm,
        type=header.type,
        devices=header.devices,
        seed=header.seed,
        exercises=exercises,
        max_rounds=options.get("rounds"),
        max_time=options.get("time"),
        max_messages=options.get("messages"),
        latency=(low, high),
        fifo=fifo == _KEPT if header.type == "stepping" else fifo,
        settings=header.settings,
        actions=tuple(Action(*action) for action in header.actions),
        synchronous=options.get("synchronous", True),
        steps=options.get("steps"),
        first_release=options.get("first_release", False),
        second_release=options.get("second_release", False),
        network=Network.parse(network, "the recording") if network is not None else None,
        plan=ScheduleOptions.parse(options["plan"]) if "plan" in options else None,
        real_run=RealRunRecord(options["lives"], options["end"]) if "lives" in options else None,
    )


def check_damage(config: RunConfig, recorded: Recorded) -> None:
    """Raise `UsageError` if a replay fails because the recording was changed or two lines swapped.

    The same program with the same seed is recorded anew: a program that was changed, or decides
    something by itself, seldom differs in so few lines. That run ends soon after the recorded one
    did, since the limits in the header may be damaged too.
    """
    is_seeded = not recorded.header.follows and config.plan is None
    if digest(config) != recorded.header.program or not is_seeded:
        return
    limits, time, messages = config.limits, seconds(recorded.duration) + 1, recorded.events + 1
    again = replace(
        config,
        checks=(),
        max_rounds=limits.rounds,
        max_time=min(time, limits.time or time),
        max_messages=min(messages, limits.messages or messages),
    )
    with temporary_folder() as folder:
        path = folder / "again"
        with without_output(), prepared(again, quiet=True, record=path) as run:
            run.save()
        with recorded.path.open("rb") as old, path.open("rb") as new:
            pairs = enumerate(zip_longest(*(map(bytes.rstrip, one) for one in (old, new))), 1)
            different = (line for line, (one, other) in pairs if line > 1 and one != other)
            changed = list(islice(different, 3))
    if 1 <= len(changed) <= 2:
        raise recorded.damaged(changed[0])


# -- in steps


def in_steps(
    config: RunConfig, *, quiet: bool = True, source_lines: bool = True
) -> tuple[RunConfig, Stepper]:
    """Return a stepper for a run, and the configuration with its random seed.

    A configuration of a sync or async run is taken as such a run seen step by step. Unless it is
    `quiet`, every message is printed when it is stepped over for the first time. Without
    `source_lines` a violation names no lines of code. Raises `UsageError` as `prepared` does.
    """
    check(config)
    seed = draw_seed() if config.seed is None else config.seed
    synchronous = config.synchronous if config.type == "stepping" else config.type == "sync"
    config = replace(config, type="stepping", seed=seed, synchronous=synchronous)

    def make(
        seed: int, actions: list[Action], observers: list[object], program: Program
    ) -> SteppingEmulator:
        scheduler = config.scheduler(config.choices(Seeded(seed)))
        scheduler.attach()
        with active(scheduler):
            try:
                loader, _, kind = load(config, program)
            except UsageError:
                program.clear()  # mended, the file is read again
                raise
            judges, witnesses = _judges(config, loader, kind)
        made: Any = config.emulator()
        emulator: SteppingEmulator = made(
            config.devices,
            kind,
            seed=seed,
            quiet=quiet,
            reports=False,
            limits=config.limits,
            observers=[*observers, *witnesses] if source_lines else observers,
            scheduler=scheduler,
            actions=actions,
            steps=None,
            properties=judges,
            network=network_of(config, loader),
            within=loader.in_sys_modules,
        )
        return emulator

    return config, Stepper(make, seed, list(config.actions))


def config_of_branch(config: RunConfig, stepper: Stepper) -> RunConfig:
    """Return the configuration that repeats the present branch, as far as it was walked."""
    branch = stepper.branch
    emulator = stepper.emulator
    over = stepper.ended and emulator.stopped_by != "interrupted"
    steps = None if over else emulator.steps
    return replace(config, seed=branch.seed, actions=tuple(branch.actions), steps=steps)


def save_recording(config: RunConfig, stepper: Stepper, path: Path) -> None:
    """Write the present branch, as far as it was walked, as a recording that `--replay` reads."""
    saved = config_of_branch(config, stepper)
    with without_output(), prepared(saved, quiet=True, record=path) as run:
        run.save()


def read_recording(path: Path, exercises: Path = EXERCISES) -> Recorded:
    """Open a recording; one of real processes that were killed is put in order first.

    Raises `UsageError` for a damaged one; a replay finds which line is missing or wrong.
    """
    from emulators.processes.history import restore
    from emulators.trace.recording import Recorded

    if path.is_file():
        restore(path)
    recorded = Recorded(path)
    try:
        network = config_of(recorded.header).network
        if network is not None:
            network.check(recorded.header.devices)
    except UsageError as error:
        recorded.close()
        raise UsageError(f"{path}, line 1 is damaged: {error}") from None
    if recorded.is_whole:
        _choose_release(recorded, exercises)
        return recorded
    with contextlib.closing(recorded):
        events = None
        with contextlib.suppress(UsageError):
            if digest(config_of(recorded.header, exercises)) == recorded.header.program:
                events, _ = _repeat(recorded, exercises)
        raise recorded.damaged((recorded.events if events is None else events) + 2)


def _repeat(recorded: Recorded, exercises: Path) -> tuple[int | None, str]:
    """Replay a recording silently; return how many events agree, and where the next one differs.

    The number is None if the exercise cannot be run.
    """
    with contextlib.suppress(UsageError, ReplayDiverged), without_output():
        config = config_of(recorded.header, exercises)
        with prepared(config, quiet=True, replay=recorded) as run:
            departure = run.go().departure
            if run.replay is not None:
                return run.replay.events, departure
    return None, ""


def _choose_release(recorded: Recorded, exercises: Path) -> None:
    """Say in a recording's header by the rules of which release it replays furthest.

    Those of the first matter only in a run with steps, a long round, a liar, or a message written
    as text; those of the second only where a device fails with a KeyError.
    """
    header, options = recorded.header, recorded.header.options
    is_chosen = not options.keys().isdisjoint(RELEASES)
    options.update({name: options.get(name, False) for name in RELEASES})
    is_long = header.type == "sync" and recorded.longest_round >= LONG_SLEEP
    has_liar = "emulators.check.lying" in str(options.get("network"))
    may_matter = {
        "first_release": header.type == "stepping"
        or has_liar
        or is_long
        or recorded.has_bare_message,
        "second_release": recorded.has_key_error,
    }
    candidates = [name for name in RELEASES if may_matter[name] and not is_chosen]
    furthest, departure = _repeat(recorded, exercises) if candidates else (None, "")
    best = ""
    for name in candidates:
        if departure:
            options[name] = True
            events, other_departure = _repeat(recorded, exercises)
            options[name] = False
            if events is not None and (not other_departure or events > (furthest or 0)):
                best, furthest, departure = name, events, other_departure
    if best:
        options[best] = True


def open_recording(
    path: Path,
    exercises: Path = EXERCISES,
    *,
    quiet: bool = True,
    checks: tuple[str, ...] = (),
    source_lines: bool = True,
) -> tuple[RunConfig, Stepper]:
    """Return a stepper for a recorded run, at the end of the recording."""
    recorded = read_recording(path, exercises)
    config = replace(config_of(recorded.header, exercises), checks=checks)
    if recorded.header.follows:
        taken = (decision for line in recorded.lines() for decision in line.c or ())
        config = replace(config, decisions=tuple(taken))
    recorded.close()
    with without_output():
        config, stepper = in_steps(config, quiet=quiet, source_lines=source_lines)
        if config.steps is not None:
            stepper.go_to(config.steps)
        else:
            stepper.finish()
    return config, stepper

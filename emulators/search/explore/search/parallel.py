"""Parallel breadth-first search, in which each worker process owns the states that hash to it.

The devices stay in the main process, and a worker knows states only as packed integers. It asks the
main process for the entries that its transition table lacks. All workers get the same entries, so a
state is the same integer everywhere.

The result does not depend on the speed of any worker: requests are served in the order of the
workers, and all of them finish a level before the next one begins. A worker answers one command at
a time: `_Expand`, `_Exchange`, `_Accept` or `_FindParent`.
"""

from __future__ import annotations

import marshal
import os
import pickle
import subprocess
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from typing import Any, NamedTuple, NoReturn

from emulators.search.explore.search.strategies import NO_PARENT, SearchStrategy
from emulators.search.explore.search.transition_table import (
    FIELD_MASK,
    INBOX,
    MONITOR,
    StateLayout,
    TableKey,
    TableValue,
    TransitionTable,
    pack_state,
)
from emulators.search.explore.transition import SearchStopped
from emulators.support.base.clock import counting_waits
from emulators.support.bootstrap.dependencies import child_main_code
from emulators.support.bootstrap.file_locations import FRAMEWORK_ROOT

_WORKER_CODE = child_main_code("emulators.search.explore.search.parallel")

CHUNK_STATES = 20_000
"""How many states a worker expands before it replies. A time limit would make results vary."""
PARTITION_MASK = (1 << 10) - 1
"""The bits of a state that decide which worker owns it: a part of the first device's field.

So a transition stays within its worker unless it involves the first device. See Lerda and Sisto,
"Distributed-memory model checking with SPIN", 1999.
"""
_HASH_RANGE = 1 << 16
_HASH_MULTIPLIER = 40_503
"""`_HASH_RANGE` divided by the golden ratio, which spreads consecutive numbers evenly."""


def assign_partitions(workers: int) -> list[int]:
    """Return the owning worker for each partition, to be indexed by ``state & PARTITION_MASK``."""
    # Fibonacci hashing spreads consecutive partitions evenly over the workers.
    owners = []
    for partition in range(PARTITION_MASK + 1):
        hashed = (partition * _HASH_MULTIPLIER) % _HASH_RANGE
        owners.append(hashed * workers // _HASH_RANGE)
    return owners


def _pack_parcel(parents: dict[int, int]) -> bytes:
    """Serialize states with their parents. The main process forwards the bytes without reading."""
    return marshal.dumps((list(parents), list(parents.values())))


# -- commands and replies


class _Setup(NamedTuple):
    """The first message to a worker, which has no reply."""

    worker_index: int
    worker_count: int
    layout: StateLayout


class _Expand(NamedTuple):
    """Add `entries` to the table, and find the successors of the next chunk of this level."""

    entries: list[tuple[TableKey, TableValue]]
    violating_monitor_states: list[int]


class _Expanded(NamedTuple):
    """The reply to `_Expand`. The counts of transitions and states are the worker's totals."""

    missing_keys: list[TableKey]
    states_left_in_level: int
    transition_count: int
    state_count: int


class _Exchange:
    """Hand over what the expansion of this level has found."""


class _Exchanged(NamedTuple):
    """The reply to `_Exchange`, with a *parcel* of new states for each worker."""

    quiescent_states: list[int]
    parcels: list[bytes]


class _Accept(NamedTuple):
    """Take the `parcels` from the other workers, and begin the next level."""

    parcels: list[bytes]


class _Accepted(NamedTuple):
    """The reply to `_Accept`. In the `violating_states`, a monitor reports a violation."""

    level_size: int
    state_count: int
    violating_states: list[int]


class _FindParent(NamedTuple):
    """Say from which state this one was reached."""

    state: int


class _Parent(NamedTuple):
    """The reply to `_FindParent`."""

    state: int


type _Command = _Expand | _Exchange | _Accept | _FindParent


# -- the main process


class _WorkerConnection:
    """The pipes to a worker process. Its methods raise `SearchStopped` if the process is gone."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        self._commands = process.stdin
        self._replies = process.stdout

    def send(self, command: _Setup | _Command) -> None:
        """Send a command to the worker."""
        with _stop_search_if_worker_is_gone():
            pickle.dump(command, self._commands)
            self._commands.flush()

    def receive(self) -> Any:
        """Wait for the worker's next reply, and return it."""
        with _stop_search_if_worker_is_gone():
            return pickle.load(self._replies)

    def close(self) -> None:
        """Close the pipe for commands, discarding any that a dead worker can no longer read."""
        with suppress(OSError):
            self._commands.close()


@contextmanager
def _stop_search_if_worker_is_gone() -> Iterator[None]:
    """Turn the error from a closed pipe to a worker into `SearchStopped`."""
    try:
        yield
    except EOFError, OSError, pickle.UnpicklingError:
        raise SearchStopped("gone") from None


@contextmanager
def _run_worker(index: int, worker_count: int, layout: StateLayout) -> Iterator[_WorkerConnection]:
    """Start a worker process and provide the connection to it; kill the process afterward."""
    process = subprocess.Popen(
        [sys.executable, "-c", _WORKER_CODE, FRAMEWORK_ROOT],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        # Ctrl-C must reach only the main process, on POSIX and on Windows.
        start_new_session=True,
        creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
    )
    with process:
        connection = _WorkerConnection(process)
        try:
            connection.send(_Setup(index, worker_count, layout))
            yield connection
        finally:
            process.kill()
            connection.close()


class ParallelSearch(SearchStrategy):
    """Breadth-first search in which several processes divide the states among them."""

    def search(self) -> None:
        """Start the workers, and visit all states up to the first that violates a property."""
        self.jobs = self.options.jobs
        self.owners = assign_partitions(self.jobs)
        layout = self.system.table.layout
        with counting_waits(), ExitStack() as stack:
            self.workers = [
                stack.enter_context(_run_worker(index, self.jobs, layout))
                for index in range(self.jobs)
            ]
            violating_state = self._distribute_initial_states()
            if violating_state is None:
                violating_state = self._visit_levels()
            if violating_state is not None:
                self._store_path_to(violating_state)

    def _distribute_initial_states(self) -> int | None:
        """Send each initial state to the worker that owns it.

        Returns the first initial state that violates a property, packed, or None if none does.
        """
        parents_by_worker: list[dict[int, int]] = [{} for _ in self.workers]
        violating_state = None
        for state in self.system.initial_states():
            packed = pack_state(state)
            owner = self.owners[packed & PARTITION_MASK]
            parents_by_worker[owner][packed] = NO_PARENT
            if self.violates(state, quiescent=False):
                violating_state = packed
                break
        self._begin_level([[_pack_parcel(parents)] for parents in parents_by_worker])
        return violating_state

    def _visit_levels(self) -> int | None:
        """Visit the states level by level. Return the first that violates a property, or None."""
        while True:
            if self._is_at_max_depth():
                return self._check_last_level()
            self._expand_level()
            quiescent_states, parcels_by_receiver = self._collect_level()
            violating_state = self._first_violating(quiescent_states, quiescent=True)
            if violating_state is not None:
                return violating_state
            level_size, violating_states = self._begin_level(parcels_by_receiver)
            if level_size == 0:
                return None
            self.result.depth += 1
            if violating_states:
                return self._first_violating(violating_states, quiescent=False)

    def _check_last_level(self) -> int:
        """Check the states at the depth limit for violations at the end of a run, such as deadlock.

        Returns the first violating state. Raises `SearchStopped` if there is none.
        """
        counts_within_limit = (self.result.states, self.result.transitions)
        self._expand_level()  # Only the successors of a state show whether a run ends there.
        self.result.states, self.result.transitions = counts_within_limit
        quiescent_states, _ = self._collect_level()
        violating_state = self._first_violating(quiescent_states, quiescent=True)
        if violating_state is None:
            raise SearchStopped("depth")
        return violating_state

    def _expand_level(self) -> None:
        """Let the workers compute the successors of all states of the current level.

        Only this process can run devices, so it computes the table entries that they ask for.
        """
        new_entries: list[tuple[TableKey, TableValue]] = []
        while True:
            violating_monitor_states = sorted(self.system.monitors.violations)
            command = _Expand(new_entries, violating_monitor_states)
            replies: list[_Expanded] = self._broadcast(command)
            self.result.transitions = sum(reply.transition_count for reply in replies)
            self.result.states = sum(reply.state_count for reply in replies)
            states_left = sum(reply.states_left_in_level for reply in replies)
            self.check_limits(self.result.states, frontier=states_left, at_once=True)
            distinct_keys = dict.fromkeys(key for reply in replies for key in reply.missing_keys)
            new_entries = [(key, self.system.compute_entry(key)) for key in distinct_keys]
            if not new_entries and not states_left:
                return

    def _collect_level(self) -> tuple[list[int], list[list[bytes]]]:
        """Return the quiescent states of this level, and the parcels addressed to each worker."""
        quiescent_states = []
        parcels_by_receiver: list[list[bytes]] = [[] for _ in self.workers]
        replies: list[_Exchanged] = self._broadcast(_Exchange())
        for reply in replies:
            quiescent_states += reply.quiescent_states
            for receiver, parcel in enumerate(reply.parcels):
                parcels_by_receiver[receiver].append(parcel)
        return quiescent_states, parcels_by_receiver

    def _begin_level(self, parcels_by_receiver: Sequence[list[bytes]]) -> tuple[int, list[int]]:
        """Deliver the parcels. Return the size of the new level, and its violating states."""
        commands = [_Accept(parcels) for parcels in parcels_by_receiver]
        replies: list[_Accepted] = self._ask_each(commands)
        self.result.states = sum(reply.state_count for reply in replies)
        violating_states = [state for reply in replies for state in reply.violating_states]
        return sum(reply.level_size for reply in replies), violating_states

    def _first_violating(self, states: Iterable[int], quiescent: bool) -> int | None:
        """Return the first packed state that violates a property, or None."""
        for state in states:
            if self.violates(self.system.unpack(state), quiescent):
                return state
        return None

    def _broadcast(self, command: _Command) -> list[Any]:
        """Send the same command to all workers, and return their replies in order."""
        return self._ask_each([command] * self.jobs)

    def _ask_each(self, commands: Sequence[_Command]) -> list[Any]:
        """Send each worker its command, so that all work at once, and return their replies."""
        for worker, command in zip(self.workers, commands, strict=True):
            worker.send(command)
        return [worker.receive() for worker in self.workers]

    def _store_path_to(self, state: int) -> None:
        """Store the path to a packed state in the result, asking each owner for the parent."""
        while state != NO_PARENT:
            self.result.path.append(self.system.unpack(state))
            owner = self.workers[self.owners[state & PARTITION_MASK]]
            owner.send(_FindParent(state))
            parent: _Parent = owner.receive()
            state = parent.state
        self.result.path.reverse()


# -- the worker processes


def _refuse_to_compute(entry: TableKey) -> NoReturn:
    """Stand in for the function that computes table entries, which a worker must never call."""
    raise AssertionError(f"only the main process can compute the table entry {entry}")


class _IncompleteTable(TransitionTable):
    """The transition table of a worker, which collects missing entries instead of computing."""

    def __init__(self, layout: StateLayout) -> None:
        super().__init__(layout, compute=_refuse_to_compute)
        self.missing_keys: dict[TableKey, None] = {}
        """An ordered set of the entries that the main process has to compute."""
        self.is_result_incomplete = False
        """Whether `successors` has met a missing entry since the caller last cleared this flag."""

    def fill_entry(self, entry: TableKey) -> Any:
        """Note that an entry is missing, and return an empty one so that the caller can go on."""
        self.missing_keys[entry] = None
        self.is_result_incomplete = True
        kind, _, _, _ = entry
        if kind in (INBOX, MONITOR):
            return 0  # no difference
        return (), (), ()  # a row without transitions


class SearchWorker:
    """The share of the search that belongs to worker number `index`, out of `workers`."""

    def __init__(self, index: int, workers: int, layout: StateLayout) -> None:
        self.index = index
        self.worker_count = workers
        self.owners = assign_partitions(workers)
        self.table = _IncompleteTable(layout)
        self.parents: dict[int, int] = {}
        """Every state that this worker owns, with the state from which it was reached first."""
        self.frontier: list[int] = []
        """The states of the current level that are not expanded yet."""
        self.next_frontier: list[int] = []
        self.outgoing_states: list[dict[int, int]] = [{} for _ in range(workers)]
        """For each other worker, the successors that it owns, with their parents."""
        self.violating: set[int] = set()
        """The states of the monitors in which a property is violated."""
        self.quiescent: list[int] = []
        """The quiescent states of the current level, which the main process has to check."""
        self.transitions = 0

    def expand(self, command: _Expand) -> _Expanded:
        """Expand the next chunk of states. One that needs a missing entry stays in the level."""
        for key, value in command.entries:
            self.table.add(key, value)
        self.violating.update(command.violating_monitor_states)
        self.table.missing_keys = {}
        postponed = self._expand_states(self.frontier[:CHUNK_STATES])
        self.frontier = postponed + self.frontier[CHUNK_STATES:]
        missing_keys = list(self.table.missing_keys)
        return _Expanded(missing_keys, len(self.frontier), self.transitions, len(self.parents))

    def _expand_states(self, states: list[int]) -> list[int]:
        """Record the successors of `states`. Return the states that must wait for table entries."""
        # This is the hot path, so attributes are looked up once.
        table = self.table
        parents = self.parents
        owners = self.owners
        own_index = self.index
        next_frontier = self.next_frontier
        outgoing_states = self.outgoing_states

        postponed: list[int] = []
        for state in states:
            table.is_result_incomplete = False
            successors = table.successors(state)
            if table.is_result_incomplete:
                postponed.append(state)
                continue
            if table.was_quiescent:
                self.quiescent.append(state)
            self.transitions += len(successors)
            for successor in successors:
                if successor in parents:
                    continue
                owner = owners[successor & PARTITION_MASK]
                if owner == own_index:
                    parents[successor] = state
                    next_frontier.append(successor)
                elif successor not in outgoing_states[owner]:
                    outgoing_states[owner][successor] = state
        return postponed

    def exchange(self) -> _Exchanged:
        """Hand over the quiescent states of this level, and a parcel of states for each worker."""
        quiescent = self.quiescent
        parcels = [_pack_parcel(parents) for parents in self.outgoing_states]
        self.quiescent = []
        self.outgoing_states = [{} for _ in range(self.worker_count)]
        return _Exchanged(quiescent, parcels)

    def accept(self, parcels: list[bytes]) -> _Accepted:
        """Add the states that other workers have found, and begin the next level of the search.

        Each of the `parcels` holds pairs of a state and its parent, packed into bytes.
        """
        parents = self.parents
        for parcel in parcels:
            states, their_parents = marshal.loads(parcel)
            for state, parent in zip(states, their_parents, strict=True):
                if state not in parents:
                    parents[state] = parent
                    self.next_frontier.append(state)
        self.frontier = self.next_frontier
        self.next_frontier = []

        violating_states = []
        if self.violating:
            shift = self.table.monitor_shift
            violating_states = [
                state for state in self.frontier if (state >> shift) & FIELD_MASK in self.violating
            ]
        return _Accepted(len(self.frontier), len(parents), violating_states)

    def handle_command(self, command: _Command) -> _Expanded | _Exchanged | _Accepted | _Parent:
        """Carry out a command, and return the reply."""
        match command:
            case _Expand():
                return self.expand(command)
            case _Exchange():
                return self.exchange()
            case _Accept():
                return self.accept(command.parcels)
            case _FindParent():
                return _Parent(self.parents[command.state])


def main() -> None:
    """Run a worker process: answer commands until the main process closes the connection."""
    commands = sys.stdin.buffer
    replies = sys.stdout.buffer
    with suppress(EOFError, BrokenPipeError, pickle.UnpicklingError):
        setup: _Setup = pickle.load(commands)
        worker = SearchWorker(setup.worker_index, setup.worker_count, setup.layout)
        while True:
            command = pickle.load(commands)
            pickle.dump(worker.handle_command(command), replies)
            replies.flush()
    # A normal exit would try to flush replies that nobody reads, and print an error about that.
    os._exit(0)

"""Parallel breadth-first search: each worker process has the states that a hash assigns to it.

The devices stay in the main process. A worker knows states as integers only; it asks for entries
that its transition table lacks, and all workers get the same entries, so a state is the same
integer everywhere. Nothing depends on the speed of a worker: requests are served in the order of
workers, and all finish a level before the next one begins. A worker obeys one order after the
other:

    EXPAND     add entries to the table, visit some states, and reply which entries are missing
    EXCHANGE   reply with the quiescent states, and with new states that belong to other workers
    ACCEPT     take new states from other workers, and reply how many there are in the next level
    PARENT     reply from where a state was reached
"""

from __future__ import annotations

import marshal
import os
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from emulators.bootstrap.dependencies import child_main_code
from emulators.explore.search.strategies import SearchStrategy
from emulators.explore.search.transition_table import (
    FIELD_MASK,
    INBOX,
    StateLayout,
    TableKey,
    TableValue,
    TransitionTable,
    pack_state,
)
from emulators.explore.transition import SearchStopped

_HOME = Path(__file__).resolve().parents[3]
_START = child_main_code("emulators.explore.search.parallel")

EXPAND, EXCHANGE, ACCEPT, PARENT = range(4)
CHUNK_STATES = 20_000
"""States that a worker visits before it replies: a number and no time, so that nothing depends on
speed.
"""
PARTITION_MASK = (1 << 10) - 1
"""Bits of a state that decide which worker has it: a part of the first field. So most transitions
stay within a worker, those of other devices that send nothing to the first one: Lerda and Sisto,
"Distributed-memory model checking with SPIN", 1999.
"""


def assign_partitions(workers: int) -> list[int]:
    """Return the worker that each state belongs to, in an array by the hash of the state."""
    return [part * 40_503 % 65_536 * workers // 65_536 for part in range(PARTITION_MASK + 1)]


# -- the main process


class _WorkerProcess:
    """Connection to a worker process; raises `SearchStopped` when that has ended."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self.process = process
        assert process.stdin is not None
        assert process.stdout is not None
        self.orders, self._replies = process.stdin, process.stdout

    def send(self, order: Any) -> None:
        """Send an order to the worker process."""
        with _stop_if_gone():
            marshal.dump(order, self.orders)
            self.orders.flush()

    def reply(self) -> Any:
        """Wait for the reply of the worker process, and return it."""
        with _stop_if_gone():
            return marshal.load(self._replies)


@contextmanager
def _stop_if_gone() -> Iterator[None]:
    try:
        yield
    except (EOFError, OSError):
        raise SearchStopped("gone") from None


@contextmanager
def _started(index: int, workers: int, layout: StateLayout) -> Iterator[_WorkerProcess]:
    """Context manager: start a worker process, and end it."""
    process = subprocess.Popen(
        [sys.executable, "-c", _START, str(_HOME)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        start_new_session=True,  # Ctrl-C is for the main process alone
        creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
    )
    with process:
        worker = _WorkerProcess(process)
        try:
            worker.send((index, workers, tuple(layout)))
            yield worker
        finally:
            process.kill()
            with suppress(OSError):  # orders that were not sent are lost
                worker.orders.close()


class ParallelSearch(SearchStrategy):
    """Breadth-first search in which several processes share the states."""

    def search(self) -> None:
        """Visit all states, up to the first that violates a property."""
        self.jobs, self.owners = self.options.jobs, assign_partitions(self.options.jobs)
        self.workers: list[_WorkerProcess] = []
        with ExitStack() as stack:
            for index in range(self.jobs):
                worker = _started(index, self.jobs, self.system.table.layout)
                self.workers.append(stack.enter_context(worker))
            found = self._distribute_initial_states()
            if found is None:
                found = self._visit_levels()
            if found is not None:
                self._keep_path(found)

    def _distribute_initial_states(self) -> int | None:
        """Send the initial states to their workers; return the first that violates a property."""
        parcels: list[tuple[list[int], list[int]]] = [([], []) for _ in self.workers]
        found = None
        for state in self.system.initial_states():
            number = pack_state(state)
            states, parents = parcels[self.owners[number & PARTITION_MASK]]
            states.append(number)
            parents.append(-1)
            if self.violates(state, False):
                found = number
                break
        self._accept([[marshal.dumps(parcel)] for parcel in parcels])
        return found

    def _visit_levels(self) -> int | None:
        """Visit the states by distance; return the first that violates a property."""
        while True:
            if self.options.depth is not None and self.result.depth >= self.options.depth:
                raise SearchStopped("depth")
            self._expand()
            quiescent, parcels = zip(*self._all([(EXCHANGE,)] * self.jobs), strict=True)
            found = self._first_violation([one for part in quiescent for one in part], True)
            if found is not None:
                return found
            following, violating = self._accept([list(part) for part in zip(*parcels, strict=True)])
            self.result.depth += bool(following)
            if violating or not following:
                return self._first_violation(violating, False)

    def _expand(self) -> None:
        """Let the worker processes compute the successors of all states of the current level.

        Only this process runs devices, so it computes the transitions that the workers ask for.
        """
        entries: list[tuple[TableKey, TableValue]] = []
        while True:
            order = (EXPAND, entries, sorted(self.system.monitors.violations))
            missing, left, transitions, states = zip(*self._all([order] * self.jobs), strict=True)
            self.result.transitions, self.result.states = sum(transitions), sum(states)
            self.check_limits(self.result.states, sum(left), at_once=True)
            wanted = dict.fromkeys(tuple(entry) for part in missing for entry in part)
            entries = [(entry, self.system.compute_entry(entry)) for entry in wanted]
            if not entries and not any(left):
                return

    def _accept(self, parcels: Sequence[list[bytes]]) -> tuple[int, list[int]]:
        """Send new states to their workers; return how many there are, and which violate."""
        replies = self._all([(ACCEPT, part) for part in parcels])
        following, states, violating = zip(*replies, strict=True)
        self.result.states = sum(states)
        return sum(following), [one for part in violating for one in part]

    def _first_violation(self, states: list[int], quiescent: bool) -> int | None:
        """Return the first state that violates a property, which is put into the result."""
        return next(
            (one for one in states if self.violates(self.system.unpack(one), quiescent)), None
        )

    def _all(self, orders: Sequence[tuple[Any, ...]]) -> list[Any]:
        """Send an order to every worker; return the list of replies."""
        for worker, order in zip(self.workers, orders, strict=True):
            worker.send(order)
        return [worker.reply() for worker in self.workers]

    def _keep_path(self, number: int) -> None:
        """Write the path to a state into the result of the search."""
        while number >= 0:
            self.result.path.append(self.system.unpack(number))
            worker = self.workers[self.owners[number & PARTITION_MASK]]
            worker.send((PARENT, number))
            number = worker.reply()
        self.result.path.reverse()


# -- the worker processes


class _IncompleteTable(TransitionTable):
    """Transition table of a worker: collects missing entries, and treats them as empty."""

    def __init__(self, layout: StateLayout) -> None:
        super().__init__(layout, lambda entry: 0)
        self.missing: dict[TableKey, None] = {}
        self.is_missing = False

    def fill_entry(self, entry: TableKey) -> Any:
        """Note that an entry is missing, so that the main process computes it."""
        self.missing[entry] = None
        self.is_missing = True
        return 0 if entry[0] >= INBOX else ((), (), ())


class SearchWorker:
    """Part of the search in one worker process: its states, and from where each was reached."""

    def __init__(self, index: int, workers: int, layout: StateLayout) -> None:
        self.index, self.worker_count, self.owners = index, workers, assign_partitions(workers)
        self.table = _IncompleteTable(layout)
        self.parents: dict[int, int] = {}
        self.frontier: list[int] = []
        self.next_frontier: list[int] = []
        self.outgoing_states: list[dict[int, int]] = [{} for _ in range(workers)]
        self.violating: set[int] = set()
        self.quiescent: list[int] = []
        self.transitions = 0

    def expand(self, entries: list[tuple[TableKey, TableValue]], violating: list[int]) -> Any:
        """Cache the transitions in `entries`, then expand the next chunk of the frontier.

        Returns the missing entries, and how many states are left, with those that need the entries.
        """
        for entry, value in entries:
            self.table.add(entry, value)
        self.violating.update(violating)
        self.table.missing = {}
        chunk, left = self.frontier[:CHUNK_STATES], self.frontier[CHUNK_STATES:]
        self.frontier = self._visit(chunk) + left
        return list(self.table.missing), len(self.frontier), self.transitions, len(self.parents)

    def _visit(self, chunk: list[int]) -> list[int]:
        """Compute the successors of states; return the states whose transitions are not cached."""
        table, parents, index, foreign = self.table, self.parents, self.index, self.outgoing_states
        owners, following = self.owners, self.next_frontier
        incomplete: list[int] = []
        for state in chunk:
            table.is_missing = False
            successors = table.successors(state)
            if table.is_missing:
                incomplete.append(state)
                continue
            if table.was_quiescent:
                self.quiescent.append(state)
            self.transitions += len(successors)
            for new in successors:
                if new not in parents:
                    owner = owners[new & PARTITION_MASK]
                    if owner == index:
                        parents[new] = state
                        following.append(new)
                    elif new not in foreign[owner]:
                        foreign[owner][new] = state
        return incomplete

    def exchange(self) -> Any:
        """Return the quiescent states, and the new states for each worker with their parents."""
        quiescent, self.quiescent = self.quiescent, []
        foreign, self.outgoing_states = self.outgoing_states, [{} for _ in range(self.worker_count)]
        return quiescent, [marshal.dumps((list(one), list(one.values()))) for one in foreign]

    def accept(self, parcels: list[bytes]) -> Any:
        """Add the states that other workers have found, and begin the next level of the search.

        Returns the size of that level, the number of all states, and the states with a violation.
        """
        parents = self.parents
        for parcel in parcels:
            for new, parent in zip(*marshal.loads(parcel), strict=True):
                if new not in parents:
                    parents[new] = parent
                    self.next_frontier.append(new)
        self.frontier, self.next_frontier = self.next_frontier, []
        shift, violating = self.table.monitor_shift, self.violating
        found = (
            [one for one in self.frontier if one >> shift & FIELD_MASK in violating]
            if violating
            else []
        )
        return len(self.frontier), len(parents), found

    def handle_command(self, order: int, *content: Any) -> Any:
        """Carry out one order of the main process, and return the reply."""
        if order == EXPAND:
            return self.expand(*content)
        if order == EXCHANGE:
            return self.exchange()
        return self.accept(*content) if order == ACCEPT else self.parents[content[0]]


def main() -> None:
    """Run a worker process: carry out orders until the main process closes the connection."""
    orders, replies = sys.stdin.buffer, sys.stdout.buffer
    with suppress(EOFError, BrokenPipeError):
        index, workers, layout = marshal.load(orders)
        worker = SearchWorker(index, workers, StateLayout(*layout))
        while True:
            marshal.dump(worker.handle_command(*marshal.load(orders)), replies)
            replies.flush()
    os._exit(0)  # without a word about what nobody has read

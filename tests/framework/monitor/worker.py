"""A process of test_processes.py: ``worker.py INDEX TASKS END ADDRESS …``.

Each task adds this process's index to a shared list, and is a line on the output when it is done.
END says what comes then: ``leave``, ``pause`` (inside a task, until there is input), or ``last``
(wait for as many executions as the input says, and print how many each process has done).
"""

import logging
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from emulators.monitor import DistributedMonitor, UpdateLost
from tests.framework.monitor.simulated_network import Numbers


def say(*words):
    print(*words, flush=True)


def main(index, tasks, end, addresses):
    logging.basicConfig(level=logging.INFO, format="%(message)s")

    def add(state):
        state.values.append(index)

    with DistributedMonitor(Numbers, index, addresses) as monitor:
        for _ in range(tasks):
            monitor.execute(None, add)
            say("done")
        if end == "pause":
            try:
                monitor.execute(None, lambda state: (add(state), say("inside"), input()))
            except UpdateLost:
                say("lost")
        elif end == "last":
            expected = int(input())
            with monitor.when(lambda state: len(state.values) >= expected) as state:
                say("counts", [state.values.count(writer) for writer in range(len(addresses))])


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4:])

"""What the examples share: each process of an example is a real child, started from here."""

import random
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))


PORTS = range(10_000, 32_000)  # a system gives larger ones to whoever connects


def free_addresses(count: int) -> list[str]:
    """Return addresses on this computer that nobody uses."""
    addresses: list[str] = []
    for port in random.sample(PORTS, len(PORTS)):
        try:
            socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        addresses.append(f"127.0.0.1:{port}")
        if len(addresses) == count:
            break
    return addresses


def run(processes: int, part: Callable[[int, list[str]], None]) -> int:
    """Run ``part(index, addresses)`` in as many processes; print their output in index order.

    The example starts itself again for each of them, with the index and the addresses behind its
    name. Returns the exit status.
    """
    from emulators.api.scripts import ensure
    from emulators.monitor import MonitorError, import_zmq

    ensure()  # the packages of the framework are there, or are set up now
    try:
        import_zmq()
    except MonitorError as error:
        print(error, file=sys.stderr)
        return 2
    if len(sys.argv) > 1 and sys.argv[1].isdigit():
        part(int(sys.argv[1]), sys.argv[2:])
        return 0
    addresses = free_addresses(processes)
    children = [
        subprocess.Popen(
            [sys.executable, sys.argv[0], str(index), *addresses], stdout=subprocess.PIPE
        )
        for index in range(processes)
    ]
    for child in children:
        output, _ = child.communicate()
        print(output.decode(), end="")
    return max(child.returncode for child in children)

"""Cases of the requests that lectures 13 to 20 declare."""

from tests.framework.workloads.cases import Case


def _is_stored(run):
    return all("seven" in str(server.log) for server in run.devices[:3])


_SUBMIT = "wait 2; " + "".join(f"request {server} submit seven; " for server in range(3)) + "wait 1"
_PUT = "request 3 put x seven; wait 3; request 4 get x; wait 2"

CASES = [
    Case(18, "Replication", 4, _SUBMIT, _is_stored),
    Case(18, "Store", 5, _PUT, _is_stored),
]

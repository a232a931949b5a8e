"""Cases of the requests that lectures 0 to 12 declare."""

from tests.framework.workloads.cases import Case

CASES: list[Case] = []

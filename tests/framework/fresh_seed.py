"""Tells the tests that are marked `random` whether to run long, on seeds that no check has used."""

import os

IS_FRESH = "FRESH_SEED" in os.environ
"""`bash .ci/run random` sets the variable."""
SEED = int(os.environ.get("FRESH_SEED", "1"))


def list_seeds(usual, fresh):
    """Return the first few seeds, or new ones. The arguments say how many in either case."""
    return range(SEED, SEED + fresh) if IS_FRESH else range(usual)

"""Tells the random tests whether they are to run long, on a seed that no check has used."""

import os

IS_FRESH = "FRESH_SEED" in os.environ
"""`bash .ci/run random` sets the variable."""
SEED = int(os.environ.get("FRESH_SEED", "1"))

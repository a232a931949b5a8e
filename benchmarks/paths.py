"""The folders that the benchmarks read."""

from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DATA = ROOT / "benchmarks" / "data"
SOLUTIONS = ROOT / "tests" / "solutions"

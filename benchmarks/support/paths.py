"""The folders that the benchmarks read."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DATA = ROOT / "benchmarks" / "data"
SOLUTIONS = ROOT / "tests" / "solutions"

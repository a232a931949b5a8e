"""Whatever runs a program many times, to find a violation or to measure it.

- `explore`: the model checker, which tries all schedules.
- `stress`: the adversary, which injects faults at random and shrinks what it finds.
- `experiments`: sweeps over options, with their tables, growth rates and figures.
"""

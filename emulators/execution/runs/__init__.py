"""One run of an algorithm, from its configuration to its verdict.

Start with `config`, whose `RunConfig` determines a run. An ordinary run then passes through:

- `validation`, which checks the configuration;
- `program` and `loaded_run`, which execute the exercise file and build the emulator;
- `prepared_run`, which runs it and returns a `Result`;
- `verdict`, which sums up that result in one sentence.

The other kinds of run build on these. `recording_reader` and `replay` repeat a recording, and
`run_in_processes` gives each device a real process, whose main program is `device_process`. The
subpackage `stepping` runs one step at a time, and `quiet_runs` says why such a run has stopped.
`shared_memory` finds devices that share variables. `run` collects the names that scripts need.
"""

__roles__ = ("runs_program",)

"""Timing models: when a message can be received, and how long a wait lasts.

The same program runs under each model. Start with `interface`, which defines the base class
`Timing`, and then read the two models of ordinary runs:

- `event_timing`: asynchronous. Each message has a random latency, on one shared virtual clock.
- `round_timing`: synchronous. All devices work in rounds, and a message takes one round.

The other two models serve the searches, and the replays of their counterexamples:

- `untimed`, for `explore`: there is no shared clock, and a schedule chooses each next action.
  `scenarios.schedule_options` has the limits on those choices.
  With `schedule_takeover`, such a schedule continues a run that began under any other model.
  `untimed_standstill` notices when the devices of such a run poll in vain.
- `own_clocks`, for `stress`: each device has its own clock, and a list of steps drives the run.

The models for real processes are in `emulators.execution.processes`.
"""

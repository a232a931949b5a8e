"""Stress testing: an adversary that knows no algorithm looks for a run that violates a property.

A search performs many short, randomized runs, stops at the first one that fails, and shrinks that
run until a person can read it. Everything follows from one seed, so the order and the number of
random draws are part of the behavior. The failing run with the lowest number is reported, so the
result is the same for any number of processes. In return, a series uses only one core.

Start with `search.stress`, and then read `series_runner`, which sets up each run.

The search:
    model                     the failure models, sizes and constants to try
    search                    spreads series over a worker pool; `jobs` runs in the workers
    series, series_runner     independent batches of runs, and the code that performs them
    trial, size               one silent run, its first defect, and its size
    calibration               measures the time scale of a program before it is attacked
    fault_throttle            backs off if the faults leave the properties nothing to check

The timed adversary, which injects faults into an ordinary run and then lets the network heal:
    timed_adversary           the adversary; `timed_style` holds the rates that each run draws
    long_outage               a variant with one very long fault
    long_delay                a variant whose delays are as long as the model allows
    deposed_server            a variant that has a server replaced, and then sends a reader to it
    client_operations         recognizes the answers that clients get
    run_features              optional features of a run, such as early timeouts
    device_changes            tells rare events from common ones
    idle_detection            ends runs in which only heartbeats are left

The step adversary, which chooses every delivery and every timeout itself:
    step_adversary            the adversary; `episode_style` holds the rates that each run draws
    step_adversary_variants   a random variant, a throttled one, and extra faults for all of them
    channels                  decides which steps the failure model allows
    list_comparisons          recognizes rare states that are worth resuming from

Both adversaries also use `thread_races` and the subpackage `byzantine`.

Shrinking and reporting:
    counterexamples           shrinks a failure, also to fewer devices and operations
    shrink                    delta debugging of one run
    moves, move_reductions    a run as a list of removable steps, and the ways to shorten that list
    causes                    the removable faults and cues of a run with a shared clock
    replayable_draws          keeps random draws attached to their steps
    repetition                truncates a liveness counterexample where it starts to repeat
    narrative, report         the events of a run, and the text of the outcome of a search

Two failures count as the same if they violate the same property or raise an exception in the same
line. A liveness counterexample is only truncated, because removing messages would make a correct
program fail too.

Limits:

- The step adversary skips properties that depend on the clock, on a quiet network or on the end of
  the run. Its clocks drift apart without bound, so an algorithm with leases needs `longest_delay`.
- Under long delays, properties with `needs_pace` are skipped, unless delays have no bound.
- The attack for stale reads needs an asynchronous network and at least two servers. The server must
  be replaced within 40 of the program's timeouts and half of the run's time limit.
- Devices crash only after a send or while waiting, never between two assignments.
- An uncapped back-off is missed if frequent heartbeats use up the long outage's budget of messages.
- The time limits for one run and for the linearizability checker depend on the machine.
"""

__roles__ = ("runs_program",)

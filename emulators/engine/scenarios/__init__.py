"""What a network does to a run, as plain data: its topology, its latency and its faults.

This package only describes these things, and `emulators.engine.simulation` carries them out. Start
with `network`, which defines a scenario.

Scenarios, read from a TOML file or from options:

network          a whole scenario, and where the built-in ones are found
network_options  builds a scenario from command-line options such as ``--crash``
config_table     reads and validates the tables of a scenario file
topology         which devices are connected
latency          how long messages take
faults           crashes, pauses, partitions, unreliable links and corrupted messages
clocks           offset and drift of the devices' clocks
byzantine_table  which devices are Byzantine
byzantine        how Byzantine devices behave

Faults that are chosen during a run:

fault_kinds      the table of all kinds of faults
actions          what the user does while stepping
attack           what an adversary does
schedule_options what the schedule of a search may choose
takeover         where a search continues a run, and with which decisions
schedule_schema  validates these two in a recording
message_parts    finds and replaces the nested values of a message

What a lecture declares about the work in its runs:

workload         the requests that the user can make, and the automatic clients
corners          edge cases of the workload

To add a kind of fault:

1. Add its row to `fault_kinds`, which is enough for its events to be printed and named in a
   verdict. Set `counts_as` if an algorithm survives it whenever it survives another fault.
2. Declare its table in `faults`, and a field with `_tables` in `network`. Read keys that name
   devices with one of the `DEVICE_READERS`, so that a missing device is refused.
3. Cause it in engine/simulation/faults/fault_injector.py. End it with `_schedule`, not by comparing
   times, since a round can last longer than usual. A search from a step needs it in `blocks` or
   `end_timed_faults`.
4. Word its events in engine/events/wording.py, and for exports in views/export/frozen_text.py.
5. Model it in search/explore/fault_model.py, or say there that a search leaves it out.
6. Describe it in docs/reference/scenarios.md, and check its contract in the tests'
   fault_contracts.py. Leave the built-in scenarios as they are, since their runs are published.
7. Run test_fault_kinds.py and test_frozen_text.py with ``--all``. They name what is still missing.
"""

"""What a network does to a run, as plain data: its topology, its latency and its faults.

This package only describes these things, and `emulators.simulation` carries them out. Start with
`network`, which defines a scenario.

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
corners          corner cases of the workload
"""

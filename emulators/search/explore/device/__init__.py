"""Turns one device of a program into a deterministic automaton that the search can use.

A device runs alone, and is suspended whenever it needs something from outside: a message, the end
of a wait or a random number. The search supplies the response, and then takes a fingerprint of the
suspended device to find out whether it has seen that state before.

Start with `process_automaton`, which numbers the states and caches the transitions. It builds on:

- `isolated_device`, the emulator that runs a single device, with its `requests`, its
  `isolated_scheduler` and its `batch_medium`;
- `fingerprint`, which decides when two states are equal;
- `message_table`, `global_variables` and `incarnations`, which number the messages, the values of
  shared variables, and what survives a restart;
- `situation_replay` and `resumed_device`, which supply the devices of a search that starts in the
  middle of a run, and `history_recorder`, which tells its properties what has happened before;
- `program_model`, the settings that all of these share.
"""

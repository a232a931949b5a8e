"""The state space of a program, and the strategies that search it.

The state space is built in layers on top of the device automata of
`emulators.search.explore.device`. Read them from the bottom up:

1. `local_states` pairs each state of a device with its inbox, and applies the partial-order
   reductions.
2. `global_states` combines the local states with the monitors and the remaining faults.
   `round_based` has the variants of both for synchronous networks.
3. `transition_table` caches the result as arithmetic on integers, which is the inner loop.

`strategies` and `parallel` visit the states, and `default_search` combines several strategies.
`symmetry` lets one state stand for all its permutations. `state_checker` and `livelock` find the
violations, with the help of `graphs`, and `limitations` describes what a search has left out.
"""

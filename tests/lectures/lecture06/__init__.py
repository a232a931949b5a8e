"""The helpers of `test_lecture6.py`, the suite for consensus.

`runs` has the limits and the basic kinds of runs, and `proposals` sets what the devices propose.

For King, `king_checks` says what must hold, and `king_runs` applies that to the honest devices.
`king_attacks` adds Byzantine devices, for which `lies` works out what they can say. For the
original course, `forged_votes` uses those lies to see whether the votes count at all.

For Paxos, `paxos_checks` says what must hold, and `paxos_runs` chooses the runs. `paxos_stories`
has the stories and adversaries that make proposers get in each other's way.
"""

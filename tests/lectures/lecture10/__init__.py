"""The helpers of `test_lecture10.py`, the suite for the blockchain.

`runs` chooses the runs, and `checks` says what must hold in each of them. `honest_miners` applies
the checks to the miners that do not attack, and makes sure that forks have really happened.
`majority_attack` has what is special about task 6.
"""

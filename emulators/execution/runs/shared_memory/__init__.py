"""Finds the variables that the devices of a simulated run share, and gives each device its own.

All devices of a simulation live in one interpreter, so they see the same globals and class
variables. Real devices do not. `detection` finds the variables that a run changes, and `separation`
makes a run in which each device has its own copy of them. Start with `variables`.
"""

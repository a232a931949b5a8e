"""Observes a run and describes each step: what happened, what changed, and why.

Start with `narrator`. `scene` tracks the devices and the network, `device_inspection` and `state`
read the devices, and `headline` and `reasons` put the step into words.
"""

"""Runs properties inside a search, where their state is a part of every global state.

In an ordinary run, a property sees one sequence of events. A search branches, so it has to copy the
property at each branch, and compare the copies to recognize states that it has seen before.

Start with `property_monitors`, which numbers the combined states of all properties. It uses:

- `conditions`, for invariants, goals, prunes and stages over the attributes of devices;
- `missing_values`, to find the conditions that could never be evaluated;
- `property_caller`, to call, copy and compare properties that users have written;
- `device_snapshots`, for properties that inspect devices or wait for the network to be quiet;
- `vacuity`, to find the properties that never had anything to check.
"""

__roles__ = ("calls_suite", "suspends_devices", "holds_run")

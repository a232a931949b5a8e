"""Snapshots of devices, through which a property looks at a run without changing it."""

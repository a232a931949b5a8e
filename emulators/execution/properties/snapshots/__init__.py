"""Snapshots of devices, through which a property inspects a run without changing it.

Start with `device_copies`, the mapping that a property sees as `self.device`. Its copies come from
one of two kinds of snapshots: `value_snapshot` works for any value, and `plain_snapshot` is a much
faster one for devices that hold only plain data.
"""

"""What every other folder may need, and what itself needs nothing but the standard library.

- `base`: errors and who is to blame for them, limits, units of time, and reading and writing files.
- `bootstrap`: the start of a process: the version, the locations of files, and installing packages.
"""

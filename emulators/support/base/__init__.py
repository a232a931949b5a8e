"""Foundations that all layers share: errors, limits, units of time and file handling.

Start reading at `errors`.

- `errors`: the exceptions for mistakes in student code, and the `Failure` report.
- `source_locations`: who owns a source file, and which line a report should point to.
- `module_roles`: what each module of the framework declares that it does.
- `blame`: whether an exception is the fault of the framework or of the program.
- `usage_error` and `input_limits`: invalid or oversized input from the user.
- `cannot_tell`: the exception for a check that reaches no verdict.
- `files` and `file_cache`: atomic writes, temporary folders, and cached facts about files.
- `output_checks` and `file_copies`: which files an output may replace, and the copies kept of them.
- `replaced_files`: reading one file in place of another.
- `clutter`: the files that a desktop leaves in folders, and listing a folder without them.
- `phrases`, `wrapping` and `spreadsheet_cells`: formatting text for people and for spreadsheets.
- `outcomes`: the name, color and sign of each outcome.
- `deadlock_rules`: what counts as a deadlock.
- `device_names`: putting the names of devices into text.
- `time_units`: the units of virtual time, and the limits of a run.
- `clock`: the clock for limits on real time, which leaves out pauses.
- `old_rules`: the rules of earlier releases, under which their recordings replay.
"""

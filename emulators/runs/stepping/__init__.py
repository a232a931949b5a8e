"""Stepping through a run, forward and backward, for the terminal, the window and scripts.

Start with `stepper`, which moves through a run and keeps its branches. `run_in_steps` creates a
stepper from a configuration or a recording.

- `action_syntax` parses the actions that the user types, such as `crash 2`.
- `breakpoints` decides where to stop. It builds on `condition_expressions`, which compiles a
  condition, and on `condition_values`, which reads values without disturbing the run.
- `bookmarks` holds the steps that the user has marked, and `bookmark_file` stores them.
- `undo_history` undoes and redoes what the user has done to the run and its bookmarks.
- `device_state` returns the attributes of a device as text.
"""

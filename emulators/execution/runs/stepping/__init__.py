"""Stepping through a run, forward and backward, for the terminal, the window, the site and scripts.

Start with `stepper`, which moves through a run and keeps its branches. `runs.run_in_steps` creates
a stepper from a configuration or a recording.

- `command_syntax` parses the commands that the user types, such as `goto 12`. Some of them are
  actions, such as `crash 2`, which `action_syntax` parses.
- `message_choice` finds the message that the command `pick` means.
- `refusals` has the error messages that the user interfaces have in common.
- `breakpoints` decides where to stop. It builds on `condition_expressions`, which compiles a
  condition, and on `condition_values`, which reads values without disturbing the run.
- `bookmarks` holds the steps that the user has marked, and `bookmark_file` stores them.
- `undo_history` undoes and redoes what the user has done to the run and its bookmarks.
- `device_state` returns the attributes of a device as text.
"""

"""Lets the user step through a run in the terminal.

Start with `step_in_terminal`. `step_input` reads what the user types, `step_commands` maps it to
the methods in `step_navigation`, and `step_printer` prints each step. `step` chooses between the
terminal and a window.
"""

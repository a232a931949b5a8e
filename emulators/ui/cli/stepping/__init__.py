"""Lets the user step through a run in the terminal.

Start with `step_in_terminal`. `step_input` reads what the user types, and `step_commands` maps each
command to a method in `step_navigation`. `step_printer`, `step_text` and `step_why` produce the
output. `step` chooses between the terminal and a window.
"""

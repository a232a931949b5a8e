"""The desktop windows for starting a run and stepping through it. Only this package uses PyQt6.

Start with `app`, which opens either `main_window` or the start window in `start`. The run has a
thread of its own and sends immutable snapshots to the main window. `model` holds that state,
`views` displays it, and `widgets` has the parts that the views share. What a user can
do is listed in `action_table`, arranged by `views.menus`, and enabled by `action_states`.
"""

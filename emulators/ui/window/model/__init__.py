"""The state behind the main window: the run, its snapshots, and the user's selection.

Start with `session`, which all views observe. It lives in the window's thread, together with
`playback`, `typed_commands` and `why_navigation`.

The session sends requests to `run_thread`, the only thread that touches the run. There,
`run_controller` and `navigation` carry them out, helped by `answers`, `bookmarking`, `comparison`,
`conditions` and `exploration`. Then `snapshot_maker` builds the next `snapshot` for the views.
`run_reports` names what the thread sends back. For a stored story, `story_player` takes the place
of that thread.
"""

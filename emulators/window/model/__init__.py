"""The state behind the main window: the run, its snapshots, and the user's selection.

Start with `session`, which all views observe. It sends requests to `run_thread`, where
`run_controller` carries them out and `snapshot_maker` builds the next `snapshot`. For a stored
story, `story_player` takes the place of that thread.
"""

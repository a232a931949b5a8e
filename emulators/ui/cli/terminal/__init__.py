"""Terminal output that the commands share, and checks of the environment they run in.

Start with `presenter`, which prints progress, verdicts and JSON. `run_summary` prints the heading
and the report of a run, and `folded_output` shortens what `folding_console` and `leader_announcer`
print between them. `process_setup` prepares the streams, `closed_pipe` copes with a reader that has
quit, and `display_check` finds out whether a window can be opened.
"""

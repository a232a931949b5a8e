"""Records what a program does in a run, statement by statement.

Start with `instrumentation`, which compiles the program with hooks and describes its code in
`statements`. The hooks are the methods of `calls.TracedCall`, which record `executions`. The
`tracer` adds the events of the run, the message that each of its `threads` is handling, and the
changes of the `watched_values`. The result is a `history`, which `mailboxes` and `positions` query.

A long run is too expensive to trace as a whole. A `survey` first finds out where things happen,
`planning` chooses stretches from that, and the `sparse_tracer` traces only those, leaving `gaps`.

`sys.settrace` would not do: the sandbox forbids it, it cannot see the values within a line, and it
differs between versions of Python.
"""

"""Turns a path to a violation into a counterexample that is confirmed, short and easy to read.

Start with `schedule_notation`, which defines a schedule and its text form. `schedule_replay` runs a
schedule in the ordinary simulator, where one of the `policies` takes each decision. `shrink` makes
a counterexample shorter by `delta_debugging`. `single_schedule` checks the schedule that the user
has passed to ``--schedule``, and `prevention` looks for a delay that would avoid the violation.
`event_list` lists the events of a counterexample. ``stress`` uses it too.
"""

"""Works out how the visualization shows a failure: its step, its sentence and its causes.

Start with `findings`, which decides what went wrong first, and adds the status of the properties
and the verdict to each step. `failures` describes a violation, an error or a deadlock, and `focus`
selects the events for its diagram, to which `chain_focus` adds those of the failure's report.
`indicators` and `wording` have texts that the views share.
"""

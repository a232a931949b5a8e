"""Explains a failure or a value by tracing it back to the lines of the program that caused it.

The technique is dynamic slicing of a replay. Start with `queries`, which has the two entry points.
It uses `replay` to repeat the run, and the package `tracing` to record the history of that run.

`chain` turns the history into a `Why`. `slicing_criteria` finds the starting points for each
subject, and `dependences` and `slicing` follow them back. `omissions` adds what did not happen,
`selection` picks the few lines to show, and `faults` picks the faults that matter. `timeline`
arranges all of them in order of time, and `assembly` makes the result fit on a screen.

To change the text of an explanation, find it in this list:

- `answer`: the layout in the terminal, with "Step by step, in …" and "prints:".
- `step_text.describe_cause`: why a device runs ("starts", "continues", "a timer of … fires",
  "receives 3 messages together").
- `emulators.events.wording`: the sentence for a single event, such as the receipt of one message.
- `timeline`: "is created", "continues in run()", "The check calls …", and how clauses are joined.
- `faults` and `omissions`: the steps for restarts and lost messages, and for what did not happen.
- `line_text`, `condition_text`, `change_text` and `listing`: the comment beside a line of code.
- `answer_sentence` and `status_text`: the answer to a question, and the notes below the steps.
"""

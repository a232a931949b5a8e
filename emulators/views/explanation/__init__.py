"""Explains a failure or a value by tracing it back to the lines of the program that caused it.

The technique is dynamic slicing (Korel and Laski 1988), across devices. The questions "why" and
"why not" come from the Whyline (Ko and Myers 2008). Only a replay is traced, so a passing run pays
nothing. All dependences count the same, because tuned weights show the fault no more often. Being
near in the slice is no evidence of a mistake, so only an exception or ``grade --locate`` marks a
line with ``>``.

Start with `queries`, which has the two entry points. It uses `replay` to repeat the run, and the
package `tracing` to record the history of that run.

`chain` turns the history into a `Why`. `slicing_criteria` finds the starting points for each
subject, and `dependences` and `slicing` follow them back. `omissions` adds what did not happen,
and `faults` picks the faults that matter. `steps` divides the run into turns, `selection`
picks the few that are expanded, and `iterations` picks the pass of a loop that they show.
`timeline` arranges all of them in order of time.

To change the text of an explanation, find it in this list:

- `answer`: the layout in the terminal, with "Turn by turn, in …" and "prints:".
- `slips`: the sentence above the turns that names a plain slip.
- `headlines`: the sentence of a turn ("starts", "wakes up", "a timer of … fires").
- `emulators.engine.events.wording`: the words for a single event, such as the receipt of one
  message.
- `faults` and `omissions`: the lines for restarts and lost messages, and for what did not happen.
- `line_text`, `condition_text`, `change_text` and `listing`: the comment beside a line of code.
- `answer_sentence` and `status_text`: the answer to a question, and the notes below the turns.

Limits:

- A line that is missing from the program cannot be shown, so a report has at best its neighbors.
- A value may change in a line that is not shown, and a caught exception marks no line.
- The last write behind a wrong answer may be innocent. It is the last one for the whole message, or
  for a whole list such as a log, and not for the part that is wrong.
- A restart names only the erased attributes whose snapshots differ, and none if it was not traced.
- The run is not repeated to see whether it would pass without the faults that are listed.
"""

__roles__ = ("runs_program",)

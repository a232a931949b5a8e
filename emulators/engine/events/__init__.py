"""What happens in a run, as events, and the observers that count, print and record them.

Start with `model`, which defines events and observers.

model             events, observers, and the trace that keeps all events in memory
envelopes         messages in transit
copies            fast deep copies of messages
value_text        the text of a value or a message, within a length limit
scalar_text       the text of a number or a string
value_layout      fits a collection or an object into a line
message_texts     a cache for the texts of messages
differences       texts for two values that keep them apart
error_text        the text of an exception, with the values in it
outlines          reads one level of any value, without running the program's code
snapshots         a value as it is at one time
labels            applies a lecture's labels for its classes
former_labels     the labels that the rules in old recordings quote
library_text      the `repr` of a library's object, where it is safe to show
causality         Lamport clocks, vector clocks and the happened-before relation
statistics        counts of messages, bytes, rounds and faults
wording           the label and the sentence for each kind of event
event_text        fills in these sentences
text_output       events as text in the terminal
log_files         one log file for each device
recording         the file format from which a run is replayed
recorder          writes recordings
recording_reader  reads recordings and checks them for damage
header_schema     validates the first line of a recording
canonical_json    converts any value to JSON in a reproducible way
"""

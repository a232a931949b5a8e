"""What happens in a run, as events, and the observers that count, print and record them.

Start with `model`, which defines events and observers.

model             events, observers, and the trace that keeps all events in memory
envelopes         messages in transit
copies            fast deep copies of messages
causality         Lamport clocks, vector clocks and the happened-before relation
statistics        counts of messages, bytes, rounds and faults
text_output       events as text in the terminal
log_files         one log file for each device
recording         the file format from which a run is replayed
recorder          writes recordings
recording_reader  reads recordings and checks them for damage
header_schema     validates the first line of a recording
canonical_json    converts any value to JSON in a reproducible way
"""

"""Lays out the space-time diagram, with a lane for each device and an arrow for each message.

Start with `layout`. The run's history has a position for each event (see `visualization.columns`),
which `axis` and `grid` turn into coordinates. `visible` selects what is in view. `background`,
`arrows` and `events` draw it. `event_labels` and `message_labels` choose the texts, for which
`labels` finds free places.

All lengths are in em. An event is identified by its row, which is its index in the run's history.
"""

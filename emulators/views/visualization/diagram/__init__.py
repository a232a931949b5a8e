"""Lays out the space-time diagram, with a lane for each device and an arrow for each message.

Start with `layout`. The run's history has a position for each event (see `visualization.columns`),
which `axis` and `grid` turn into coordinates. `visible` selects what is in view. `background`,
`arrows` and `events` draw it. `event_labels` and `message_labels` choose the texts, for which
`labels` finds free places.

Each event takes the first position that keeps the picture true:

- In an asynchronous run, no event of a device stands left of an earlier one. Within a round, this
  holds only for a user's action, a crash, a restart or a partition, because the class has seen that
  happen between two steps.
- Operations and critical sections overlap only if they did in time, because linearizability and
  mutual exclusion are about real time.
- In an asynchronous run, a message arrives a column after the one that has just overtaken it, so
  that the crossing of their arrows is visible.
- Events share a point only if it can be read as "all arrows in, then all arrows out".

Outside of rounds, events that are level with each other may still be far apart in time. So those
columns have no headings, and only the current event is highlighted.

From the back row, a label beside several arrows belongs to none of them. So a message's label lies
on its arrow or where its broadcast starts, or is left out. There are no leader lines.

All lengths are in em. An event is identified by its row, which is its index in the run's history.
"""

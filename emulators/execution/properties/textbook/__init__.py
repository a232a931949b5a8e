"""The correctness properties that the textbooks define, ready to be checked on a run.

Each module covers one topic: `mutex`, `election`, `consensus`, `paxos`, `order`,
`reliable_multicast`, `reception` and `deadlock_and_termination`. `invariant` turns a plain function
of the devices into a property. Start with `MutualExclusion` in `mutex`, a short and typical one.

Three rules hold throughout the package:

- The `on_...` handlers run for every event, so they are on the hot path. Events and envelopes may
  be plain tuples there, so an event is unpacked, and an envelope is read as in `envelope[SENDER]`.
- The public attributes of a property are its state in a search. Whatever is needed only for the
  report belongs in a private attribute, or the search would tell apart states that are equivalent.
- Users read the docstrings of the property classes, in lists and on the reference pages.
"""

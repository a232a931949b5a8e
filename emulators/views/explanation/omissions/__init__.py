"""Finds what did not happen in a failed run, which no executed line can show.

Start with `search`, which looks for every kind of omission. Each of these modules turns one kind
into steps of the explanation:

- `early_returns`: a device returned while others still needed it. `return_reasons` finds the lines
  that made it return, and `unfinished_work` says what it had left to do.
- `dropped_messages`: a device received a message and did nothing with it.
- `early_reads`: a device looked for a message before it could have arrived.
- `unsent_messages`: a message was never sent, or was sent to its own sender.
- `waiting`: devices were still waiting at the end.
- `lost_state`: state was lost in a restart.

They know the events of the engine, and nothing about any algorithm. An omission is reported only if
the failure depends on it, because correct programs also drop messages or leave them unread.
"""

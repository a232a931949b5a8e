"""Finds what did not happen in a failed run, which no executed line can show.

Each module turns one kind of omission into steps of the explanation: `early_returns`, the
`missed_messages` that were dropped or asked for too soon, `unsent_messages`, the devices that are
still `waiting`, and `lost_state`. `search` asks them all.

They know the events of the engine, and nothing about any algorithm. An omission is reported only if
the failure depends on it, because correct programs also return with unread mail and drop messages.
"""

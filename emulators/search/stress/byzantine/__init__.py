"""Byzantine devices for both adversaries of `stress`.

A Byzantine device runs the program's ordinary code. The adversary changes, drops or duplicates what
it sends, and may forge further messages in its name. It changes numbers, strings and Booleans, and
shortens lists. It forges only the types of message that an honest device has sent.

Start with `message_tampering`, in which the devices tamper with messages at random. In `collusion`,
they follow a common strategy instead, which `injectors` turns into faults or steps.
`message_catalog` tells them which kinds of messages they can imitate.
"""

"""Observes a run and describes each step: what happened, what changed, and why.

Start with `narrator`, which divides the events into steps. The other modules fall into four groups:

- The picture of a step: `step_builder` assembles it from the `scene`, the `rows` and the
  `controls`, which use `suggested_requests` and `refusal_finder`. `device_inspection` and
  `state_reader` read the devices.
- Its sentences: `headline` composes them from a `headline_draft`, out of `event_sentences`.
- What becomes known only later: `handling_tracker` follows a device's work on its messages, with
  `batch_tracker` for messages that arrive together and `reasons` for why it answers or not.
- What is added to finished steps: `key_moment_tracker` with `fault_moments`, `step_observations`
  and `program_output`.

Messages that are received together each get a step, but no step shows a state that the device did
not have. If their effects overlap, the last step shows the combined effect. Captioned runs have no
reasons, because those would reveal the solution.
"""

"""Adds the devices of ``--byzantine`` to a configuration, with the values that they may send.

A Byzantine device could send anything, but a search can try only a few values for each field of a
message. It takes them from what honest devices send in a few sample runs.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from emulators.engine.events.envelopes import ADDRESS_ATTRIBUTES, as_envelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.byzantine import ANYTHING
from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.search.explore import budget
from emulators.support.base.usage_error import UsageError

_SAMPLE_RUNS = 8
_MAX_MESSAGES_PER_RUN = 2000
_MAX_VALUES_PER_FIELD = 3

SampledValues = dict[str, dict[object, object]]
"""The values of each field, such as ``Vote.value``, keyed by the pair of their type and value."""


def with_byzantine_devices(config: RunConfig, devices: Collection[int]) -> RunConfig:
    """Return the configuration in which these devices may send any sampled value, or nothing.

    Other Byzantine devices of the scenario stay as they are. Raises `UsageError` for a device that
    does not exist.
    """
    for index in devices:
        if index not in range(config.devices):
            raise UsageError(
                f"--byzantine: there is no device {index}; the devices are 0 to "
                f"{config.devices - 1}"
            )
    if not devices:
        return config
    values = _sample_values(config)
    added = tuple(Byzantine(index, behaviour=ANYTHING, values=values) for index in sorted(devices))
    network = config.network or Network()
    others = tuple(entry for entry in network.byzantine if entry.device not in devices)
    return replace(config, network=replace(network, byzantine=others + added))


def _sample_values(config: RunConfig) -> tuple[tuple[str, tuple[object, ...]], ...]:
    """Run the program a few times, and return each message field with the values that it had."""
    collector = _ValueCollector()
    for seed in range(_SAMPLE_RUNS):
        if seed > 0 and budget.is_exhausted():
            break
        sample = replace(config, seed=seed, checks=(), max_messages=_MAX_MESSAGES_PER_RUN)
        with suppress_output(), prepared(sample, quiet=True, observers=[collector]) as run:
            run.go_in_series()
    return tuple(
        (field, tuple(values.values())) for field, values in sorted(collector.values.items())
    )


class _ValueCollector(Observer):
    """Collects the first few distinct values of each message field in a run."""

    def __init__(self) -> None:
        self.values: SampledValues = {}

    def on_send(self, event: RawEvent) -> None:
        """Collect the Booleans, numbers and strings in a message that was sent."""
        _, _, _, raw_envelope = event
        envelope = as_envelope(raw_envelope)
        for name, value in envelope.fields.items():
            if name in ADDRESS_ATTRIBUTES or type(value) not in (bool, int, float, str):
                continue
            known_values = self.values.setdefault(f"{envelope.cls.__name__}.{name}", {})
            if len(known_values) < _MAX_VALUES_PER_FIELD:
                # The type is part of the key because True, 1 and 1.0 are equal.
                known_values.setdefault((type(value), value), value)

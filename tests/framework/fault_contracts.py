"""Checks the contract of each kind of fault, by reading nothing but a recording."""

import json

from emulators.support.base.time_units import ROUND

STEP_KINDS = ("send", "receive", "undeliverable", "request", "timeout", "idle")
DEVICE_KINDS = ("send", "receive", "undeliverable", "request", "timeout", "switch")


class Recording:
    """The lines of a recording, each with its index and the number of its step."""

    def __init__(self, content):
        header, *self.lines = map(json.loads, content.splitlines())
        self.options = header["options"]
        self.actions = header.get("actions", [])
        holds = [action for action in self.actions if action[1] == "hold"]
        self.has_timed_hold = any("seconds" in action[-1] for action in holds if len(action) > 3)
        self.origins = {}  # the line in which each message first appears
        self.receipts = {}
        step = 0
        for index, line in enumerate(self.lines):
            step += line["e"] in STEP_KINDS
            line.update(index=index, step=step)
            if "m" in line:
                self.origins.setdefault(line["m"], line)
            if line["e"] == "receive":
                self.receipts[line["m"]] = line

    def of(self, *kinds):
        return [line for line in self.lines if line["e"] in kinds]

    def during(self, begin, end, key):
        """Yield each line with the keys of the faults that have begun, and not ended, before it."""
        keys = []
        for line in self.lines:
            yield line, keys
            if line["e"] == begin:
                keys.append(key(line))
            elif line["e"] == end and key(line) in keys:
                keys.remove(key(line))

    def sender(self, line):
        return self.origins[line["m"]]["f"]["_source"]


def lost_messages_received(recording):
    return [line for line in recording.of("lose") if line["m"] in recording.receipts]


def wrong_copies(recording):
    copies = recording.of("duplicate")
    versions = [(line["type"], line["f"]) for line in recording.of("send", "corrupt")]
    yield from (copy for copy in copies if (copy["type"], copy["f"]) not in versions)

    originals = [action[2] for action in recording.actions if action[1] in ("duplicate", "repeat")]
    moved_by_hand = {line["m"] for line in recording.of("pick")}
    moved_by_hand |= {action[2] for action in recording.actions if action[1] == "hold"}
    for original, copy in zip(originals, copies, strict=bool(originals)):
        receipt = recording.receipts.get(copy["m"])
        if receipt is None or copy["m"] in moved_by_hand:
            continue
        fates = [line for line in recording.of("receive", "lose") if line["m"] == original]
        if not fates or fates[0]["t"] >= receipt["t"]:
            yield receipt


def early_arrivals(recording):
    for line in recording.of("delay"):
        receipt = recording.receipts.get(line["m"])
        was_picked = any(pick["m"] == line["m"] for pick in recording.of("pick"))
        if receipt is None or was_picked:
            continue
        if [line["step"], "delay", line["m"]] in recording.actions:
            sent = recording.origins[line["m"]]["t"]
            if receipt["t"] < max(line["t"], sent + ROUND) + 1:
                yield receipt
        elif not recording.has_timed_hold and not any(
            kind in ("release", "heal", "end") and line["step"] <= step < receipt["step"]
            for step, kind, *_ in recording.actions
        ):
            yield receipt

    for kind, _, lasts, name, *_ in recording.options.get("attack", {}).get("faults", []):
        if kind == "hold":
            sender, destination, cls, number = name
            sends = [
                line
                for line in recording.of("send")
                if (line["d"], line["f"]["_destination"], line["type"])
                == (sender, destination, cls)
            ]
            receipt = recording.receipts.get(sends[number - 1]["m"])
            if receipt is not None and receipt["t"] < sends[number - 1]["t"] + lasts:
                yield receipt


def crossings(recording):
    for line, splits in recording.during("partition", "heal", lambda line: line["s"]):
        if line["e"] == "receive":
            ends = {recording.sender(line), line["d"]}
            if any(sum(not ends.isdisjoint(side) for side in sides) > 1 for sides in splits):
                yield line


def acts_of_crashed_devices(recording):
    for line, down in recording.during("crash", "restart", lambda line: line["d"]):
        if line["e"] in (*DEVICE_KINDS, "enter", "invoke", "respond", "end") and line["d"] in down:
            yield line


def restarts_of_running_devices(recording):
    stopped = set()
    for line in recording.of("crash", "end", "fail", "restart"):
        if line["e"] != "restart":
            stopped.add(line.get("d"))
        elif line["d"] in stopped:
            stopped.remove(line["d"])
        else:
            yield line


def wrong_changes(recording):
    fields = {}
    for line in recording.of("send", "duplicate", "corrupt"):
        before = fields.get(line["m"], line["f"])
        fields[line["m"]] = line["f"]
        receipt = recording.receipts.get(line["m"], line)
        changes = [name for name in before if before[name] != line["f"][name]]
        if len(changes) > 1 or receipt["index"] < line["index"]:
            yield line


def acts_of_paused_devices(recording):
    paused = set()
    for line in recording.lines:
        if line["e"] == "pause" and line.get("s") is None:  # With a text, it is only slow.
            paused.add(line["d"])
        elif line["e"] == "resume":
            paused.discard(line["d"])
        elif line["e"] in DEVICE_KINDS and line["d"] in paused:
            yield line


def only(kind):
    """Return the check that events of one kind happen only to devices that run."""

    def check(recording):
        acts = [*acts_of_crashed_devices(recording), *acts_of_paused_devices(recording)]
        return [line for line in acts if line["e"] == kind]

    return check


CHECKS = {
    "loss": lost_messages_received,
    "duplicate": wrong_copies,
    "delay": early_arrivals,
    "partition": crossings,
    "crash": acts_of_crashed_devices,
    "restart": restarts_of_running_devices,
    "byzantine": wrong_changes,
    "pause": acts_of_paused_devices,
    "timeout": only("timeout"),
    "switch": only("switch"),
}


def find_broken_contracts(content):
    """Return the first line of a recording that breaks each contract, by the kind of fault."""
    recording = Recording(content)
    first_lines = {kind: next(iter(check(recording)), None) for kind, check in CHECKS.items()}
    return {kind: line for kind, line in first_lines.items() if line is not None}

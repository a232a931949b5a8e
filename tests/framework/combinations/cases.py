"""Draws a case from a seed: one command, and up to two follow-ups on the recording that it leaves.

The cases are ordinary ones, which a student or an instructor might type. A seed gives the same case
for as long as this file, the course's algorithms and its mutants stay the same.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from random import Random

from emulators.execution.runs.config import RunConfig
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from tests.framework.command_line import ROOT, command

KINDS = (
    *("run", "stepping", "explore", "stepping", "process", "run", "stepping", "stress"),
    *("run", "stepping", "explore", "stepping", "zeromq", "sweep", "stepping", "grade"),
    *("run", "stepping", "explore", "stepping", "process", "run", "stepping", "stress"),
)
"""The first commands take turns, so that any 24 seeds in a row have each kind."""
FOLLOW_UPS = ("export", "stress", "explore", "stepping", "export", "explore", "stepping")
"""A case's first follow-up takes turns too, so that a new lecture cannot crowd one of them out."""
REAL_PROCESSES = ("process", "zeromq")
"""Without --hosts, both stay on this machine."""

SOLUTIONS = "--exercises tests/solutions"
SUBMISSION = "out/class/ada"
SCENARIO_FILES = {
    "fifo.toml": "fifo = true",
    "pause.toml": 'pause = [{device = 1, from = "2r", to = "6r"}]',
    "held.toml": 'partition = [{groups = "halves", start = "2r", heal = "6r", hold = true}]',
    "kept.toml": 'crash = [{device = "any", at = "3r", recovery = "2r", inbox = "kept"}]',
    "link.toml": 'link = [{from = 0, to = "all", latency = "1r:3r", fifo = true}]',
    "silent.toml": 'byzantine = [{device = 1, behaviour = "silent"}]',
    "liar.toml": 'byzantine = [{device = 1, behaviour = "equivocate"}]',
}
NETWORKS = (
    *("chaos", "drifting-clocks", "echoes", "flaky-link", "lossy", "one-crash", "sanders"),
    *("slow-king", "split-and-heal", *SCENARIO_FILES),
)
SEARCH_OPTIONS = (
    *("--losses 1", "--duplicates 1", "--crashes 1", "--restarts 1", "--timeouts", "--timers 2"),
)
STRESS_FAULTS = ("loss", "duplicate", "delay", "partition", "crash", "restart")
EXPORT_FORMATS = ("html", "html", "svg", "mmd", "log", "csv") * 3 + ("png", "pdf", "gif")
REQUESTS = {
    3: ("send", "read", "synchronize"),
    4: ("enter", "elect"),
    5: ("multicast",),
    6: ("propose", "start"),
    7: ("elect",),
    8: ("append",),
    9: ("count", "start"),
    10: ("pay", "look"),
    11: ("put", "get", "join"),
    13: ("transfer", "snapshot"),
    14: ("enter", "put", "take"),
    15: ("write", "read"),
    16: ("enter",),
    17: ("append", "get", "put"),
    18: ("submit", "put", "get"),
    19: ("begin", "close"),
    20: ("share", "get", "put", "add"),
    21: ("get", "append", "swap", "leave", "join", "move"),
}
"""What a user can ask a device to do, by lecture. The other lectures get "send"."""

# These keep a case cheap.
SMALL_WORKLOADS = {
    5: "--set CONTENTS=2",
    8: "--set RECORDS_PER_CLIENT=1",
    9: "--set NUMBER_OF_BOOKS=1",
    10: "--set TRANSACTIONS_PER_CLIENT=1 --set difficulty=2",
    11: "--set number_of_puts=2",
    15: "--set OPERATIONS_PER_CLIENT=2",
}
LIMITS = {
    2: "--max-messages 400",
    4: "--max-rounds 80",
    5: "--max-time 5",
    8: "--max-time 20",
    9: "--max-time 20",
    10: "--max-time 20",
    11: "--max-time 20",
    16: "--max-rounds 80",
}
SLOW_LECTURES = (8, 9, 10, 15)
"""They are drawn a third as often as the others."""
SMALL_LECTURES = (0, 1, 4, 4)
"""Hardly any other lecture has a program that a short search covers completely."""
SLOW_SUITES = (4, 5, 6, 9, 10, 12, 15, 17, 18, 19, 20)
"""Of these lectures, usually only one algorithm is graded."""


@dataclass(frozen=True)
class Step:
    """One command of a case. Shrinking may drop `options` and `typed`, but not `subject`."""

    kind: str
    """One of `KINDS`, or "export"."""
    subject: str
    """The options that say what to run."""
    options: tuple[str, ...] = ()
    typed: tuple[str, ...] = ()
    """What is typed while stepping. A word in capitals stands for one of `laws.ROUND_TRIPS`."""
    submission: str | None = None
    """What is graded: "template", "solution" or the name of a mutant."""
    must_fail: bool = False
    """Whether the grading includes the seed that shows the mutant's mistake."""

    @property
    def arguments(self) -> str:
        return " ".join([self.subject, *self.options])


@dataclass(frozen=True)
class Program:
    lecture: int
    algorithm: str
    folder_option: str
    device_counts: range
    needs_clocks: bool


def draw_case(seed: int) -> list[Step]:
    rng = Random(seed)
    kind = KINDS[seed % len(KINDS)]
    lectures = list_lectures_with_suites() if kind == "grade" else list(list_programs())
    weights = [1 if lecture in SLOW_LECTURES else 3 for lecture in lectures]
    (lecture,) = rng.choices(lectures, weights)

    if kind == "grade":
        steps = [draw_grading(rng, lecture)]
        folder_option = f"--exercises {SUBMISSION}"
        devices = 2  # The run that a report shows has at least these.
    elif kind == "explore" and rng.random() < 0.5:
        lecture = rng.choice(SMALL_LECTURES)
        program = rng.choice(list_programs()[lecture])
        devices = rng.choice([2, 3])
        steps = [draw_small_search(rng, program, devices)]
        folder_option = program.folder_option
    else:
        program = rng.choice(list_programs()[lecture])
        devices = max(2, rng.choice(program.device_counts))
        steps = [draw_first_step(rng, kind, program, devices)]
        folder_option = program.folder_option
    if kind == "sweep":  # It leaves no recording.
        return steps

    follow_ups = [FOLLOW_UPS[seed % len(FOLLOW_UPS)]]
    if rng.random() < 1 / 3:
        follow_ups.append(rng.choice(FOLLOW_UPS))
    for kind in follow_ups:
        if kind == "export":
            step = Step(kind, f"{folder_option} --to out/export.{rng.choice(EXPORT_FORMATS)}")
        elif kind == "explore":
            start = rng.choice([0, 1, 2, 3, 4, 6, 9, 14, 25])
            step = Step(kind, f"{folder_option} --step {start}", draw_some(rng, *SEARCH_OPTIONS))
        elif kind == "stepping":
            only_looks = rng.random() < 0.3
            step = Step(kind, folder_option, typed=draw_typing(rng, lecture, devices, only_looks))
        else:
            step = Step(kind, folder_option)
        steps.append(step)
    return steps


@cache
def list_programs() -> dict[int, list[Program]]:
    """Return, by lecture, the templates' algorithms and the solutions that the lecture's text runs.

    A solution is listed three times, because most templates stop at their first `todo`.
    """
    programs: dict[int, list[Program]] = {}
    for folder, folder_option, weight in (("exercises", "", 1), ("tests/solutions", SOLUTIONS, 3)):
        listing = command("--list", "--exercises", ROOT / folder).out
        for number, names in re.findall(r"Lecture (\d+):.*\n +\w+\.py: (.*)", listing):
            lecture = int(number)
            text = Path(ROOT, f"docs/lectures/{lecture:02}.md").read_text("utf-8")
            for name in names.split(", "):
                if folder_option and not re.search(rf"--algorithm \S*\b{name}\b", text):
                    continue
                declared = RunConfig(lecture, name, exercises=ROOT / folder).declared_algorithm
                assumed_range = declared.assumes and declared.assumes.devices
                low, high = declared.devices or assumed_range or (3, 5)
                stride = 2 if lecture == 10 else 1  # It needs a client for each miner.
                counts = range(low, min(high, low + 2) + 1, stride)
                program = Program(lecture, name, folder_option, counts, declared.needs_clocks)
                programs.setdefault(lecture, []).extend([program] * weight)
    return programs


def draw_first_step(rng: Random, kind: str, program: Program, devices: int) -> Step:
    if kind == "stepping":
        return draw_stepping(rng, program, devices)

    in_rounds = kind not in REAL_PROCESSES and rng.random() < 0.35
    options = draw_network(rng, kind, devices, in_rounds)
    if kind not in REAL_PROCESSES:
        options.append("--type sync" if in_rounds else "--type async")
    if kind not in ("stress", "explore") and rng.random() < 0.6:
        options.append("--check all")

    if kind == "sweep":
        measures = "--measures messages,lost,bytes,busiest,time"
        options += draw_some(rng, "--csv out/table.csv", measures)
    else:
        options += draw_some(rng, "--html out/run.html")
    if kind in ("run", *REAL_PROCESSES):
        options += draw_some(rng, "--log out/logs", "--quiet")
    if kind == "stress" and rng.random() < 0.5:
        options.append(f"--faults {','.join(rng.sample(STRESS_FAULTS, 2))}")
    elif kind == "stress" and program.lecture == 6:  # A few devices tolerate no Byzantine one.
        options.append("--faults crash")
    if kind == "explore" and not in_rounds:
        options += draw_some(rng, *SEARCH_OPTIONS)
    return Step(kind, draw_subject(rng, kind, program, devices, options), tuple(options))


def draw_small_search(rng: Random, program: Program, devices: int) -> Step:
    """Return a search with a good chance to try every schedule."""
    crash = f"--crash {rng.randrange(devices)}@{rng.randint(0, 3)}r"
    choices = ["--fifo", "--timeouts", "--losses 1", "--duplicates 1", "--crashes 1", crash, crash]
    if devices == 3:
        choices += ["--symmetric 1,2"] * 2
    options = ["--type async", rng.choice(choices), *draw_some(rng, "--check none")]
    return Step("explore", draw_subject(rng, "explore", program, devices, options), tuple(options))


def draw_stepping(rng: Random, program: Program, devices: int) -> Step:
    in_rounds = not program.needs_clocks
    options = []
    if rng.random() < 0.2:
        options.append("--live")
        if rng.random() < 0.5:  # In the terminal, only a live run can be given a type.
            in_rounds = rng.random() < 0.35
            options.append("--type sync" if in_rounds else "--type async")
    options += draw_network(rng, "stepping", devices, in_rounds)
    if rng.random() < 0.6:
        options.append("--check all")

    # A run in which the user only looks is compared with the plain run.
    only_looks = rng.random() < 0.25
    if only_looks and "--latency" not in " ".join(options) and rng.random() < 0.5:
        options.append(draw_latency(rng, in_rounds))
    typed = draw_typing(rng, program.lecture, devices, only_looks)
    subject = draw_subject(rng, "stepping", program, devices, options)
    return Step("stepping", subject, tuple(options), typed)


def draw_subject(rng: Random, kind: str, program: Program, devices: int, options: list[str]) -> str:
    words = [
        f"--lecture {program.lecture} --algorithm {program.algorithm}",
        program.folder_option,
        SMALL_WORKLOADS.get(program.lecture),
        f"--devices {devices} --seed {rng.randint(1, 9)}",
    ]
    if kind in ("run", "stepping", "sweep") and "--max" not in " ".join(options):
        words.append(LIMITS.get(program.lecture))
    return " ".join(filter(None, words))


def draw_network(rng: Random, kind: str, devices: int, in_rounds: bool) -> list[str]:
    """Return up to three faults or limits, of those that this kind of command takes."""
    device, other = rng.sample(range(devices), 2)
    start = rng.choice([0, 1, 2, 3, 5, 10])
    options = [
        f"--loss {rng.choice([0.05, 0.2])}",
        f"--duplicate {rng.choice([0.1, 0.3])}",
        "--fifo",
        "--provided-harness",
        f"--crash {device}@{start}r",
        f"--crash {other}@{start}r:{rng.choice([1, 3, 10])}r",
        f"--topology {rng.choice(['ring', 'line', 'star', 'tree', 'random:0.5'])}",
    ]
    if kind not in REAL_PROCESSES:
        healing = rng.choice(["", f":{start + 4}r"])
        options.append(f"--cut {device}-{other}@{start}r{healing}")
        options += [f"--network {rng.choice(NETWORKS)}"] * 4
        options.append("--sandbox")
    if kind != "explore":
        options.append(draw_latency(rng, in_rounds))
    if kind not in ("explore", *REAL_PROCESSES):
        options.append("--thread-switches 0.3")
        options.append(rng.choice(["--max-rounds 8", "--max-time 1", "--max-messages 25"]))
    chosen = rng.sample(options, rng.choice([0, 1, 1, 2, 2, 3]))
    return list(dict.fromkeys(chosen))


def draw_latency(rng: Random, in_rounds: bool) -> str:
    return f"--latency {rng.choice(['1:2', '1:3'] if in_rounds else ['0:0.2', '0.1:0.1'])}"


def draw_typing(rng: Random, lecture: int, devices: int, only_looks: bool) -> tuple[str, ...]:
    """Return commands for the terminal: a few moves, each followed by questions or actions."""
    typed = []
    step = 0
    for _ in range(rng.randint(2, 6)):
        step = max(0, step + rng.randint(-3, 12))
        typed.append(rng.choice([f"goto {step}"] * 6 + ["next", "back", "until round 3"]))
        for _ in range(rng.randint(1, 2)):
            device, other = rng.sample(range(devices), 2)
            message = rng.randint(step // 2 + 1, step * 2 // 3 + 1)  # probably in transit
            duration = rng.choice(["", " for 0.3"])
            request = f"request {device} {rng.choice(REQUESTS.get(lecture, ['send']))}"
            looks = [
                *("why", "why", f"why {device}", f"why message {message}", f"why not {message}"),
                *(f"menu {device}", f"state {device}", "code", "bookmark Here"),
                *("save out/saved.jsonl", "BACK", "BACK"),
            ]
            actions = [
                *("swap", "swap", "swap", "pick", f"pick {device} 0", request, request),
                *(f"crash {device}{duration}", f"restart {device}", f"pause {device} for 0.3"),
                *(f"cut {device} {other}", f"isolate {device}{duration}", "heal"),
                *(f"timeout {device}", f"hold from {device} for 0.3"),
                *(f"lose to {device}{duration}", "undo", "redo", "UNDO"),
                *(f"{verb} {message}" for verb in ("lose", "delay", "duplicate", "repeat")),
            ]
            typed.append(rng.choice(looks if only_looks or rng.random() < 0.3 else actions))
    typed.append(rng.choice(["BACK", "UNDO"]))
    if not only_looks and rng.random() < 0.25:
        position = rng.choice([len(typed), rng.randrange(len(typed))])
        typed.insert(position, "EXPLORE")
    return tuple(typed)


def draw_grading(rng: Random, lecture: int) -> Step:
    cases = [case for case in load_cases(lecture) if not case.given]
    submission = rng.choice(["template", "solution", "mutant", "mutant"])
    seeds = rng.choice([1, 1, 2])
    must_fail = False
    if submission == "mutant":
        mutant = rng.choice(list(load_mutants(lecture)))
        submission = mutant.name
        must_fail = mutant.seed <= seeds
        cases = [case for case in load_cases(lecture) if case.name in mutant.caught_by]
    subject = f"--lecture {lecture}"
    if lecture in SLOW_SUITES and submission != "template" and rng.random() < 0.8:
        subject += f" --algorithm {rng.choice(cases).algorithm}"
    return Step("grade", subject, (f"--seeds {seeds}",), submission=submission, must_fail=must_fail)


def draw_some(rng: Random, *options: str) -> tuple[str, ...]:
    return tuple(option for option in options if rng.random() < 0.2)

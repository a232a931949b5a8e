"""What the API reference shows: its pages, related types, and the public members of classes."""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.commands.explore_request import ExploreRequest
from emulators.commands.grade_request import ClassRequest, GradeRequest
from emulators.commands.run_request import RunRequest
from emulators.commands.stress_request import StressRequest
from emulators.commands.sweep_request import SweepRequest
from emulators.engine.options.run_options import RunOptions

TITLES = {
    "students": "API for devices",
    "scripts": "API for scripts",
    "lectures": "API for lectures",
    "suites": "API for suites",
}
"""The entry modules. A name that several of them export is described on the first page."""

RELATED = {
    "students": "emulators.Medium.Timer",
    "scripts": """emulators.execution.runs.stepping.stepper.Stepper
        emulators.engine.simulation.stepping_emulator.SteppingEmulator
        emulators.engine.events.statistics.Statistics emulators.support.base.errors.Failure
        emulators.views.explanation.answer.Why
        emulators.engine.kernel.drifting_clock.DriftingClock""",
    "lectures": "emulators.execution.properties.violation.Violation",
    "suites": "emulators.teaching.grading.stories.message_rule.Rule",
}
"""Types that users work with, but that the entry module does not export."""

MEMBERS = {
    "Device": """__init__ index number_of_devices medium run print_result before_round after_round
        stable time_unit serves lingers appearance""",
    "Medium": """send broadcast receive receive_all receive_from wait_for_next_round
        wait_for_message wait_for_message_from set_timer timer now ids neighbors ids_of log cut""",
    "MessageStub": "__init__ source destination",
    "System": "roles create_device",
    "Timer": "start cancel is_running",
    "CommandResult": """__init__ passed failed summary hint place why tone status report table
        score as_dict""",
    "RunResult": "devices results statistics properties failures todos seed",
    "ExploreResult": "verdict counterexample answer",
    "StressResult": "verdict counterexample answer scope recording",
    "SweepResult": "points runs laws figure save",
    "GradeResult": "points most cases save",
    "ClassResult": "grades gradebook",
    "SyncEmulator": """__init__ run devices all_terminated stopped_by failures todos statistics
        number_of_rounds seed in_transit clock_of print_result print_statistics""",
    "AsyncEmulator": "__init__",
    "SteppingEmulator": "advance waiting act close",
    "Network": "load parse plain",
    "Adversary": """begin after run crash restart time_out cut heal lose hold release repeat change
        cue""",
    "Scheduler": "__init__",
    "Trace": "__init__ of",
    "RunConfig": "__init__ lecture algorithm type devices seed exercises settings checks network",
    "Stepper": """position ended last step back go_to run_until finish restart do act follow undo
        waiting state place bookmark close""",
    "Statistics": """sent received lost duplicated undeliverable corrupted in_flight by_type sent_by
        received_by bytes largest_inbox rounds time elapsed crashes restarts partitions as_dict""",
    "Failure": "device when kind problem place last_message hint details fatal ours",
    "Why": "text sentence steps lines notes step message problem as_dict",
    "DriftingClock": "offset drift at",
    "Lecture": """__init__ title promises properties survives assumes devices limits reads
        algorithms needs_clocks measures picture workload network data prepare script commands
        solutions file harness editable template_points gave_up messages_per_device number""",
    "ClientRequest": """__init__ do values to words refuses unavailable only_live begins_run
        before_run also_offered_at""",
    "Workload": """__init__ requests clients idle stop constants from_start finish quiet_after
        is_set_up run resume waives""",
    "MeasuredRun": "devices trace statistics constant judge",
    "Property": """__init__ name sentence begin end violated violation devices device
        number_of_devices present_round when clock_of has_own_clocks in_real_time calls looked_at
        not_judged exempt report_blocked needs_clock clock_optional needs_pace sealed events_only
        watches summary peek_variables holds_at_rest""",
    "SharingProperty": "follow shared",
    "Event": "kind device time seconds message envelope subject",
    "Envelope": """sender destination sent arrives serial original is_a field required carried cls
        fields""",
    "Violation": "property sentence reason events notes about hint",
    "StudentError": "__init__",
    "CannotTell": "__init__",
    "Liar": "sends index number_of_devices choices probability values is_truthful",
    "about.Subject": "",
    "textbook.History": "__init__ operations refused invoke respond refuse",
    "consensus.Consensus": "__init__ proposals decisions faulty correct leave_out judge",
    "election.Election": "__init__ leaders winners",
    "multicast.Multicast": "__init__ senders given delivered missing",
    "multicast.Contents": "__init__",
    "commands.CommandResult": "",  # described on the page for scripts
    "commands.LectureCommand": "do run one_run constant statuses",
    "commands.values": """whole_number natural_number positive_number number_of_seeds probability
        seconds time_range devices names one_of path output_path python_file BadValue""",
    "commands.Listener": "announce tell scratch is_confined",
    "commands.Progress": "__init__ update",
    "commands.RunRequest": "is_quiet",
    "Submission": """runs at_each_message stress schedules algorithm promises constant has_constant
        has name_of known_settings is_as_given is_unfinished is_original require_work or_improved
        trying_improved with_defaults with_seeds passes quietly aside only_a_rule
        has_broken_a_rule""",
    "Runs": """satisfy passes satisfy_only satisfy_once first_run pilot floods observe blame
        with_limits with_checks configs""",
    "GradedRun": """trace messages results number_printed output ended stopped_by devices module
        config statistics failures violations liars clock_of is_original wrong nothing_to_judge
        exempt""",
    "Stage": """devices device now random until reach throughout expect wait fail nothing_to_judge
        cue crash restart time_out cut lose hold crash_after heal set_latency set_loss sent repeat
        about_last tell told_as explain expose show call name""",
    "NothingToCheck": "",
    "byzantine.TwoFaced": "",
    "byzantine.Stubborn": "",
    "byzantine.Divider": "",
    "byzantine.DoubleVoter": "",
    "byzantine.Pretender": "",
    "Faults": "__init__ losses duplicates crashes restarts",
    "Bounds": "__init__ work eager most",
    "NotPassed": "__init__",
    "Failed": "",
    "NotYetImplemented": "",
    "CouldNotRun": "",
    "NotAsked": "",
    "WorkBeside": "__init__",
    "Rule": "events end lift",
}
"""The members to show, in order and including inherited ones; `__init__` shows the constructor.

Any other class shows its constructor and, unless it is a property, all its own public members.
"""


_WITH_ALL_MEMBERS = """CommandResult RunResult ExploreResult StressResult SweepResult GradeResult
    ClassResult Lecture Event GradedRun Stage Rule"""
MAIN_MEMBERS = {
    **{name: MEMBERS[name] for name in _WITH_ALL_MEMBERS.split()},
    "Property": """name sentence begin end violated devices device number_of_devices calls looked_at
        not_judged needs_clock""",
    "Submission": "runs at_each_message stress schedules",
    "Runs": "satisfy",
}
"""The members that a short page shows. It shows none of any other class."""

PARAGRAPHS = {
    "emulators.api.scripts": 4,
    "emulators.api.lectures": 3,
    "emulators.api.suites": 3,
    "Lecture": 2,
    "Property": 4,
    "Event": 2,
    "case": 5,
    "Submission.runs": 2,
    "Runs.satisfy": 2,
    "Stage": 3,
}
"""How many paragraphs of a docstring a short page shows, if that is more than one."""


class CommandFunction(NamedTuple):
    """The result type of a command function, and the classes that declare its options.

    The last of these classes is the command's request.
    """

    result_type: str
    option_classes: list[Any]


COMMANDS = {
    "run": CommandFunction("RunResult", [RunRequest]),
    "explore": CommandFunction("ExploreResult", [ExploreRequest]),
    "stress": CommandFunction("StressResult", [StressRequest]),
    "sweep": CommandFunction("SweepResult", [RunOptions, SweepRequest]),
    "grade": CommandFunction("GradeResult", [GradeRequest]),
    "grade_class": CommandFunction("ClassResult", [ClassRequest]),
}
"""The functions of `emulators.api.scripts` that run a command, by name."""

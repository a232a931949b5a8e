"""Names of earlier releases: importing one gives the module or function that has its place now."""

import sys
from importlib import import_module
from importlib.machinery import ModuleSpec

TYPE_CHECKING = False  # `typing` takes a while to import
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

FORMER = {
    "bank.master": "course.bank_script_runner",
    "bank.messages": "course.bank_nodes",
    "bank.node": "course.bank_nodes",
    "bank.observer": "course.bank_nodes",
    "check.broadcast": "check.reliable_multicast",
    "check.chain": "course.blockchain_properties",
    "check.chord": "course.chord_properties",
    "check.coteries": "course.quorum_and_token_properties",
    "check.gossip": "course.gossip_and_routing_properties",
    "check.lectures": "course.property_registry",
    "check.liveness": "check.deadlock_and_termination",
    "check.lying": "network.byzantine",
    "check.mapreduce": "course.gfs_and_mapreduce_properties",
    "check.monitor": "course.quorum_and_token_properties",
    "check.published": "check.property",
    "check.replication": "course.gfs_and_mapreduce_properties",
    "check.routing": "course.gossip_and_routing_properties",
    "check.score": "course.replication_game_score",
    "check.snapshot": "course.bank_snapshot_properties",
    "check.words": "check.describe_violations",
    "cli.terminal_output": "cli.display_check cli.folded_output cli.original_widgets "
    "cli.progress_bar cli.signal_handlers cli.stuck_run",
    "console.command_line": "cli.main",
    "console.screen": "cli.display_check",
    "grading.batch.cluster": "processes.cluster",
    "grading.batch.gradebook": "grading.gradebook.class_results grading.gradebook.rows "
    "grading.gradebook.table",
    "grading.plugin": "grading.pytest_plugin",
    "grading.schedules": "grading.runs",
    "exercise_overlay": "cli.original_widgets",
    "cli.bank": "lectures.lecture13_bank.command",
    "cli.run_replication_game": "lectures.lecture15_game.command",
    "course.bank_nodes": "lectures.lecture13_bank.nodes",
    "course.bank_script_runner": "lectures.lecture13_bank.script_runner",
    "course.bank_snapshot_properties": "lectures.lecture13_bank.properties",
    "course.blockchain_properties": "lectures.lecture10_blockchain.properties",
    "course.chord_properties": "lectures.lecture11_chord.properties",
    "course.finished_bank.exercise13": "lectures.lecture13_bank.finished.exercise13",
    "course.gfs_and_mapreduce_properties": (
        "lectures.lecture09_mapreduce.properties lectures.lecture08_gfs.properties"
    ),
    "course.gossip_and_routing_properties": (
        "lectures.lecture01_gossip.properties lectures.lecture02_routing.properties"
    ),
    "course.quorum_and_token_properties": (
        "lectures.lecture14_monitor.properties lectures.lecture16_coteries.properties"
    ),
    "course.replication_game_score": "lectures.lecture15_game.score",
    "course.lectures": "runs.config course.catalog course.declaration course.device_classes",
    "gui.app": "window.app",
    "handout.imported_files": "course.imported_files",
    "kernel.carrier": "kernel.coroutines",
    "kernel.choices": "kernel.decisions",
    "kernel.clock": "kernel.time_units",
    "kernel.tasks": "kernel.scheduler",
    "limits": "kernel.time_units",
    "monitor.actions": "monitor.lost_token_recovery",
    "monitor.endpoint": "monitor.zeromq_sockets",
    "monitor.errors": "monitor.distributed_monitor",
    "monitor.protocol": "monitor.suzuki_kasami",
    "monitor.timing": "monitor.lost_token_recovery",
    "program": "runs.config",
    "replay": "runs.replay",
    "runner": "runs.run",
    "runs.luggage": "runs.file_bundle",
    "simulation.mistake_hints": "simulation.hints_for_exceptions simulation.shared_variables "
    "simulation.suspicious_lines simulation.wrong_addresses",
    "stepping.stepper": "runs.stepper",
    "table": "cli.original_widgets",
    "trace.log": "trace.recording",
    "untimed": "kernel.decisions simulation.untimed",
    "window.block_tree": "picture.block_tree",
    "window.event_index": "picture.history picture.causes picture.telling.rows",
    "window.lecture_pictures": "course.layout picture.block_tree",
    "window.network_layout": "picture.network.layout",
    "window.shapes": "picture.shapes",
    "window.step_reason": "picture.telling.reasons picture.lookahead",
    "window.student_code_guards": "window.captured_output picture.telling.student_calls",
}
"""By former name: the modules that have its contents now."""
MOVED = {
    "check.property": "check.method_calls",
    "cli.grade": "cli.grade_class cli.grade_mutants",
    "cli.stuck_run": "runs.stuck_code",
    "course.property_registry": "check.factories",
    "grading.batch.isolated_process": "grading.batch.supervision",
    "grading.batch.submitted_files": "grading.downloads.paths",
    "grading.grader": "grading.error_verdicts",
    "grading.runs": "grading.schedules",
    "page.export_formats": "page.html_page page.notebook_cell page.repeated_run page.text_formats",
    "page.run_data": "picture.sentences check.describe_violations page.event_table runs.verdict",
    "runs.run": "runs.prepared_run runs.recording_reader runs.run_in_steps",
    "todo": "course.unfinished course.class_source course.fingerprints",
    "trace.events": "trace.copies",
    "window.run_thread": "window.walk",
    "window.snapshot": "picture.description picture.telling.scene",
    "window.start_window": "window.run_view",
}
"""By the name of a module that is still there: the modules that have some of its former names."""
_RENAMED = {"import_zmq": "zmq_module", "ScheduleOptions": "Plan", "FileBundle": "Luggage"}
"""What had another name in such a module."""
_NAMES = {f"emulators.{old}": new.split() for old, new in FORMER.items()}
_PACKAGES = {name.rpartition(".")[0] for name in _NAMES}


def _module(name: str) -> object:
    return import_module(name if name.startswith("lectures.") else f"emulators.{name}")


def moved_names(module: str) -> "Callable[[str], Any]":
    """Return a ``__getattr__`` for a module, which finds the names that have left it."""

    def find(name: str) -> "Any":
        for successor in () if name[:1] == "_" else MOVED[module.partition(".")[2]].split():
            if hasattr(_module(successor), name):
                return getattr(_module(successor), name)
        raise AttributeError(f"module {module!r} has no attribute {name!r}")

    return find


class FormerNames:
    """Import hook that finds modules by the names of earlier releases."""

    def find_spec(self, name, path=None, target=None):  # type: ignore[no-untyped-def]
        """Return an import spec for a former name, or for a package that had such modules."""
        if name in _NAMES or name in _PACKAGES:
            return ModuleSpec(name, self, is_package=name in _PACKAGES)  # type: ignore[arg-type]
        return None

    def create_module(self, spec):  # type: ignore[no-untyped-def]
        """Return None, so that Python creates the module."""

    def exec_module(self, module):  # type: ignore[no-untyped-def]
        """Copy the contents of the renamed module into the one with the former name."""
        for successor in _NAMES.get(module.__name__, ()):
            now = vars(_module(successor))
            vars(module).update({name: now[name] for name in now if name[:2] != "__"})
            vars(module).update({name: now[name] for name in ["__all__"] if name in now})
            vars(module).update({old: now[new] for new, old in _RENAMED.items() if new in now})


sys.meta_path.append(FormerNames())

"""Main program of a device's process: loads the exercise, runs the device, and sends reports.

Started by the supervisor of a run (processes/supervisor.py), never by hand. Orders arrive on a
thread of their own, which ends the process when the supervisor is gone.
"""

from __future__ import annotations

import ast
import contextlib
import ctypes
import os
import shutil
import sys
import threading
import time
from pathlib import Path
from typing import Any, BinaryIO

from emulators.base.blame import framework_failure
from emulators.base.errors import Failure, UsageError
from emulators.base.source_locations import SourceLocation, location_of_frame
from emulators.course.unchanged_code import UnchangedCode
from emulators.Device import lingers, serves
from emulators.events.model import Observer, RawEvent
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.coroutines import Killed
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import Limits
from emulators.processes import child_process as pipes
from emulators.processes.child_process import (
    die_with_parent,
    ignore_interrupts,
    take_standard_input,
    take_standard_output,
)
from emulators.processes.codec import FrameTransport
from emulators.processes.history import DeviceHistory
from emulators.processes.real_timing import ProcessSetup, RealTiming, first_message_number
from emulators.processes.rendezvous import Rendezvous
from emulators.processes.separate_memory import IsolatedDeviceFactory, LoadedExercise, draw_topology
from emulators.runs.config import RunConfig
from emulators.runs.program import load
from emulators.scenarios.network import Network
from emulators.simulation import watchdog
from emulators.stand_ins.output_capture import TextCapture

_BUSY = 0.5
"""Seconds that code which does not touch the medium may run on after the run was stopped."""
_PATIENCE = 10.0
"""Seconds that the first of several machines waits for the others; then it goes on without them."""
_LINGER = 2.0
"""Seconds for what is still to be sent at the end."""


class DeviceProcess:
    """The process of one device, from its first order to its end."""

    def __init__(self, orders: BinaryIO, reports: BinaryIO) -> None:
        self._orders = orders
        self._reports = pipes.PipeWriter(reports)
        self._timing: RealTiming | None = None
        self._wire: FrameTransport | None = None
        self._meeting: Rendezvous | None = None
        self._came: list[Any] = []
        self._news = threading.Condition()
        self._folder: str | None = None
        self._index: int | None = None
        self._stopped = ""
        self._moved: list[dict[int, str]] = []

    def run(self) -> None:
        """Carry out the supervisor's `Job`: connect the device, run it, and report its end."""
        job = self._received(pipes.DeviceJob)
        self._folder, self._index = job.socket_folder, job.index
        threading.Thread(target=self._listen, name="orders", daemon=True).start()
        self._redirect(job)
        watchdog.on_unresponsive = self._give_up
        try:
            self._wire = self._transport(job)
            network = Network.parse(job.network)
            graph = draw_topology(network, job.devices, job.seed)
            apart = IsolatedDeviceFactory(lambda: _namespace(job), job.seed, graph)
        except UsageError as error:
            self._reports.write(pipes.RefusedReport(str(error)))
            return
        self._reports.write(pipes.ReadyReport(self._wire.address))
        go = self._wait_for_order(pipes.ConnectOrder)
        self._wire.connect(go.addresses if go is not None else {})
        self._timing = timing = self._built(job, network, apart, self._wire)
        device = timing.simulation.device_at(job.index)
        self._reports.write(pipes.BuiltReport(float(lingers(device)) if serves(device) else None))
        begin = self._wait_for_order(pipes.BeginOrder)
        if begin is not None:
            if job.start_time is None:
                timing.scheduler.start_time = begin.start_time
            timing.wait_for_others(_PATIENCE)
            self._reports.write(pipes.RendezvousReport())
            timing.simulation.run()
        self._finish(timing, self._wire)

    # -- the run

    def _transport(self, job: pipes.DeviceJob) -> FrameTransport:
        """Return the transport that the job names. Raises `UsageError` if it cannot be opened."""
        if job.transport == "process":
            from emulators.processes.unix_sockets import SocketTransport

            return SocketTransport(
                job.index,
                job.secret,
                None if job.socket_folder is None else Path(job.socket_folder),
            )
        from emulators.processes.zeromq import CurveKeys, ZeroMQTransport

        if job.rendezvous is None:
            return ZeroMQTransport(job.index, "tcp://127.0.0.1:*")
        found = job.rendezvous
        self._meeting = meeting = Rendezvous(
            job.index, job.devices, found.program_digest, self._clock, self._note
        )
        keys = None if found.keys is None else CurveKeys(*found.keys)
        bind = found.addresses[job.index]
        meeting.transport = wire = ZeroMQTransport(
            job.index,
            bind,
            keys,
            meeting.on_connection_changed,
            meeting.on_peer_refused,
            meeting.on_key_mismatch,
        )
        wire.connect(found.addresses)
        return wire

    def _clock(self) -> int:
        return self._timing.scheduler.clock() if self._timing is not None else 0

    def _note(self, text: str) -> None:
        self._reports.write(pipes.NoteReport(text))

    def _redirect(self, job: pipes.DeviceJob) -> None:
        out, error = (
            ForwardedOutput(self._reports, False, job.color),
            ForwardedOutput(self._reports, True, job.color),
        )
        out.other_stream, error.other_stream = error, out
        sys.stdout, sys.stderr = out, error

    def _built(
        self,
        job: pipes.DeviceJob,
        network: Network,
        apart: IsolatedDeviceFactory,
        wire: FrameTransport,
    ) -> RealTiming:
        history = None
        if job.is_recorded:
            history = DeviceHistory(
                job.index, job.devices, self._publish, first=first_message_number(job.incarnation)
            )
        return ProcessSetup(
            index=job.index,
            transport=wire,
            seed=job.seed,
            incarnation=job.incarnation,
            start_time=job.start_time,
            history=history,
            stable_storage=job.stable_storage,
            save_stable=self._keep if job.reports_storage else None,
            on_storage_failure=lambda failure: self._reports.write(pipes.FailedReport(failure)),
            faults=network,
            rendezvous=self._meeting,
            on_end=self._ended,
            before_waiting=lambda: self._send_news(history, wire),
        ).build(
            job.devices,
            apart,
            observers=[SupervisorReporter(self._reports)],
            console=QuietConsole(not job.quiet, reports=False, logs=not job.quiet),
            limits=Limits(messages=job.max_messages),
            is_given=UnchangedCode(job.config["lecture"]).is_provided,
        )

    def _publish(self, records: bytes) -> None:
        self._reports.write(pipes.HistoryReport(records))

    def _keep(self, values: bytes) -> None:
        self._reports.write(pipes.StorageReport(values))

    def _hand_on(self, history: DeviceHistory | None) -> None:
        sys.stdout.flush()
        sys.stderr.flush()
        if history is not None:
            history.publish()

    def _send_news(self, history: DeviceHistory | None, wire: FrameTransport) -> None:
        """Send output and history to the supervisor, whenever the device waits."""
        if ForwardedOutput.has_pending_text:
            self._hand_on(None)
        if history is not None:
            history.publish()
        while self._moved:
            wire.connect(self._moved.pop(0))

    def _ended(self) -> None:
        self._hand_on(None)
        self._reports.write(pipes.EndedReport())

    def _finish(self, timing: RealTiming, wire: FrameTransport) -> None:
        self._hand_on(timing.history)
        timing.say_goodbye()
        wire.flush(_LINGER)
        self._reports.write(
            pipes.StoppedReport(
                timing.scheduler.now,
                timing.simulation.lifecycle.all_ended(),
                timing.simulation.stopped_by,
                timing.collect_statistics(),
                wire.dropped,
            )
        )
        if self._wait_for_order(pipes.PrintResultOrder) is not None:
            timing.simulation.print_result()
            self._hand_on(None)
            self._reports.write(pipes.PrintedReport())
        wire.close()

    # -- orders

    def _received(self, kinds: Any) -> Any:
        order = pipes.read_message(self._orders, kinds)
        if order is None:
            self._die()
        return order

    def _listen(self) -> None:
        """Read the orders of the supervisor, in a thread of its own, until the pipe is closed."""
        while True:
            order = self._received(pipes.SupervisorOrder)
            if isinstance(order, pipes.Ping):
                self._reports.write(self._pong(order.number))
            elif isinstance(order, pipes.StopOrder):
                self._stop(order.reason)
            elif isinstance(order, pipes.ConnectOrder) and self._timing is not None:
                self._moved.append(order.addresses)  # a device was started again
            else:
                with self._news:
                    self._came.append(order)
                    self._news.notify()

    def _pong(self, number: int) -> pipes.Pong:
        """Return the answer to a ping: the statistics so far, and whether the device waits."""
        if self._timing is None:
            return pipes.Pong(number, {}, False, "")
        try:
            idle, standing = self._timing.wait_status()
            return pipes.Pong(
                number, self._timing.collect_statistics(), idle, standing, time.monotonic()
            )
        except RuntimeError:  # it counted at the same moment
            return pipes.Pong(number, {}, False, "")

    def _wait_for_order(self, kind: type) -> Any:
        """Wait for an order of this class, and return it; return None if the run is stopped."""
        with self._news:
            while True:
                for order in self._came:
                    if isinstance(order, kind):
                        self._came.remove(order)
                        return order
                if self._stopped and kind is not pipes.PrintResultOrder:
                    return None
                self._news.wait()

    def _stop(self, reason: str) -> None:
        with self._news:
            self._stopped = reason
            self._news.notify()
        timing, wire = self._timing, self._wire
        if timing is None or wire is None:
            return
        timing.scheduler.stop(reason)
        wire.wake()
        threading.Thread(target=self._hurry, args=(timing,), daemon=True).start()

    def _hurry(self, timing: RealTiming) -> None:
        """Interrupt student code that continues after the end of the run."""
        thread = timing.scheduler.thread_id
        while not timing.simulation.closed:
            time.sleep(_BUSY)
            place = location_of_frame(watchdog.frame_of_thread(thread))
            if place is not None and isinstance(timing.scheduler.current, Task):
                timing.was_interrupted = True
                ctypes.pythonapi.PyThreadState_SetAsyncExc(
                    ctypes.c_ulong(thread), ctypes.py_object(Killed)
                )

    def _die(self) -> None:
        """Exit at once, because the supervisor has ended."""
        if self._folder is not None:
            shutil.rmtree(self._folder, ignore_errors=True)
        os._exit(1)

    def report_internal_error(self, error: Exception) -> None:
        """Report an exception of the framework itself as a failure, with its line."""
        self._reports.write(
            pipes.FailedReport(framework_failure(error, f"in the process of device {self._index}"))
        )

    def _give_up(self, place: SourceLocation) -> None:
        """Report that the student's code cannot be interrupted, before the process ends."""
        when = self._timing.describe_time() if self._timing is not None else "in its constructor"
        self._reports.write(
            pipes.FailedReport(
                Failure(
                    device=self._index,
                    when=when,
                    problem="endless loop: it never sends, receives or waits, "
                    "and it cannot be interrupted",
                    place=place,
                    hint="make sure that the loop ends, and do not catch every exception inside it",
                )
            )
        )


_shown = contextlib.ExitStack()
"""What is shown to pickle for as long as the process lives."""


def _namespace(job: pipes.DeviceJob) -> LoadedExercise:
    values = {
        **job.config,
        "type": "async",
        "exercises": Path(job.config["exercises"]),
        "settings": ast.literal_eval(job.config["settings"]),
    }
    loader, _, kind = load(RunConfig(**values))
    _shown.enter_context(loader.in_sys_modules())
    return LoadedExercise(kind, loader.modules)


def main() -> None:
    """Run the process of one device until its supervisor ends it."""
    ignore_interrupts()
    die_with_parent()
    process = DeviceProcess(take_standard_input(), take_standard_output())
    try:
        process.run()
    except Exception as error:
        process.report_internal_error(error)
    os._exit(0)


_MOST_TEXT = 1 << 13


class ForwardedOutput(TextCapture):
    """Replaces standard output or error of a device: sends the text to the supervisor.

    `has_pending_text` tells whether any of them has something to hand on.
    """

    has_pending_text = False

    def __init__(self, reports: pipes.PipeWriter, is_error: bool, color: bool) -> None:
        super().__init__()
        self._reports = reports
        self._is_error = is_error
        self._color = color
        self._parts: list[str] = []
        self._length = 0
        self.other_stream: ForwardedOutput | None = None

    def isatty(self) -> bool:
        """Return whether the supervisor writes to a terminal."""
        return self._color

    def write(self, text: str) -> int:
        """Store a text until the device waits next."""
        if self.other_stream is not None and self.other_stream._parts:
            self.other_stream.flush()
        self._parts.append(text)
        ForwardedOutput.has_pending_text = True
        self._length += len(text)
        if self._length >= _MOST_TEXT:
            self.flush()
        return len(text)

    def flush(self) -> None:
        """Send the stored text to the supervisor."""
        ForwardedOutput.has_pending_text = False
        if self._parts:
            text, self._parts, self._length = "".join(self._parts), [], 0
            text = text.encode("utf-8", "backslashreplace").decode()
            self._reports.write(pipes.OutputReport(text, self._is_error))


class SupervisorReporter(Observer):
    """Observer that sends failures, log lines and missing parts to the supervisor."""

    def __init__(self, reports: pipes.PipeWriter) -> None:
        self._reports = reports

    def on_fail(self, event: RawEvent) -> None:
        """Send a failure to the supervisor."""
        self._reports.write(pipes.FailedReport(event[3]))

    on_fault = on_fail

    def on_log(self, event: RawEvent) -> None:
        """Send a line for a log file to the supervisor."""
        _, time, _, text = event
        self._reports.write(pipes.LogReport(time, str(text), getattr(text, "name", "")))

    def on_todo(self, event: RawEvent) -> None:
        """Report a part of the exercise that is not implemented yet."""
        self._reports.write(pipes.TodoReport(*event[3]))


class QuietConsole(ConsolePrinter):
    """Console of a device that leaves out what the supervisor prints for all devices."""

    on_todo = None  # type: ignore[assignment]

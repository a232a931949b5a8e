"""The main program of a device's process: it loads the exercise, runs the device, and reports.

The supervisor of a run (processes/supervisor.py) starts it, and nobody runs it by hand. The two
talk over standard input and output: the supervisor sends *orders*, and the process sends *reports*.
A separate thread reads the orders, so that it can answer while the device is busy. That thread also
ends the process if the supervisor is gone.
"""

from __future__ import annotations

import ast
import contextlib
import os
import shutil
import sys
import threading
import time
from pathlib import Path
from typing import Any, BinaryIO

from emulators.Device import lingers, serves
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.scheduler import Task
from emulators.engine.scenarios.network import Network
from emulators.engine.simulation import watchdog
from emulators.engine.simulation.alarm import prepare_for_ctrl_z
from emulators.engine.simulation.call_stacks import frame_of_thread
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.engine.simulation.thread_interrupts import raise_in_thread
from emulators.engine.stand_ins.output_capture import TextCapture
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.execution.processes import pipe_messages as pipes
from emulators.execution.processes.child_process import (
    die_with_parent,
    ignore_interrupts,
    take_standard_input,
    take_standard_output,
)
from emulators.execution.processes.history import DeviceHistory
from emulators.execution.processes.real_timing import ProcessSetup, RealTiming, first_message_number
from emulators.execution.processes.rendezvous import Rendezvous
from emulators.execution.processes.separate_memory import (
    IsolatedDeviceFactory,
    LoadedExercise,
    draw_topology,
)
from emulators.execution.processes.transport import FrameTransport
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.program import load
from emulators.execution.runs.stuck_code import stuck_code_failure
from emulators.support.base.blame import framework_failure
from emulators.support.base.clock import counting_waits, running_time
from emulators.support.base.errors import Failure, UsageError
from emulators.support.base.source_locations import SourceLocation, location_of_frame
from emulators.support.base.time_units import Limits

_GRACE_SECONDS = 0.5
"""How long code that never uses the medium may keep running after the run has been stopped."""
_RENDEZVOUS_SECONDS = 10.0
"""How long the first of several machines waits for the others before it starts without them."""
_FLUSH_SECONDS = 2.0
"""How long the process waits at the end for its remaining messages to be sent."""
_MAX_BUFFERED_CHARACTERS = 8192

_process_lifetime = contextlib.ExitStack()
"""Holds contexts that stay open until the process ends."""


class DeviceProcess:
    """The process of one device, from its first order to its last report."""

    def __init__(self, orders: BinaryIO, reports: BinaryIO) -> None:
        self._orders = orders
        self._reports = pipes.PipeWriter(reports)
        self._index: int | None = None
        self._socket_folder: str | None = None
        self._transport: FrameTransport | None = None
        self._rendezvous: Rendezvous | None = None
        self._timing: RealTiming | None = None

        # The thread that reads the orders passes these on to the main thread.
        self._order_arrived = threading.Condition()
        self._pending_orders: list[Any] = []
        self._stop_reason = ""
        self._address_updates: list[dict[int, str]] = []

    def run(self) -> None:
        """Carry out the supervisor's job: connect the device, run it, and report how it ended.

        After each stage the process sends a report and waits for the order to begin the next. If
        the run is stopped in the meantime, that order is None.
        """
        job = self._read_order(pipes.DeviceJob)
        self._index = job.index
        self._socket_folder = job.socket_folder
        threading.Thread(target=self._handle_orders, name="orders", daemon=True).start()
        self._forward_output(job)
        watchdog.on_unresponsive = self._report_stuck_code

        try:
            transport = self._open_transport(job)
            self._transport = transport
            network = Network.restore(job.network)
            seed = int(job.seed)
            topology = draw_topology(network, job.devices, seed)
            factory = IsolatedDeviceFactory(lambda: _load_exercise(job), seed, topology)
        except UsageError as error:
            self._reports.write(pipes.RefusedReport(str(error)))
            return
        self._reports.write(pipes.ReadyReport(transport.address))

        connect_order = self._wait_for_order(pipes.ConnectOrder) or pipes.ConnectOrder({})
        transport.connect(connect_order.addresses)
        restart_clock = connect_order.clock
        start_time = None if restart_clock is None else restart_clock.start_time()
        timing = self._build_device(job, network, factory, transport, start_time)
        self._timing = timing
        device = timing.simulation.device_at(job.index)
        # A server need not end by itself. It lingers for a while once only servers are left.
        linger_seconds = float(lingers(device)) if serves(device) else None
        self._reports.write(pipes.BuiltReport(linger_seconds))

        begin_order = self._wait_for_order(pipes.BeginOrder)
        if begin_order is not None:
            if start_time is None:  # a restarted device knows already when the run started
                timing.scheduler.start_time = begin_order.clock.start_time()
            timing.wait_for_others(_RENDEZVOUS_SECONDS)
            self._reports.write(pipes.RendezvousReport())
            timing.simulation.run()
        self._finish(timing, transport)

    # -- setting up

    def _open_transport(self, job: pipes.DeviceJob) -> FrameTransport:
        """Open the transport that the job names. Raises `UsageError` if that fails."""
        if job.transport == "process":  # the alternative is "zeromq"
            from emulators.execution.processes.unix_sockets import SocketTransport

            folder = None if job.socket_folder is None else Path(job.socket_folder)
            return SocketTransport(job.index, job.secret, folder, job.devices)

        # Imported here, because pyzmq is optional.
        from emulators.execution.processes.zeromq import CurveKeys, ZeroMQTransport

        options = job.rendezvous
        if options is None:  # all devices run on this machine
            return ZeroMQTransport(job.index, "tcp://127.0.0.1:*")

        # The devices run on several machines, whose addresses are known in advance.
        rendezvous = Rendezvous(
            job.index, job.devices, options.program_digest, self._current_time, self._report_note
        )
        self._rendezvous = rendezvous
        keys = None if options.keys is None else CurveKeys(*options.keys)
        transport = ZeroMQTransport(
            job.index,
            options.addresses[job.index],
            keys,
            rendezvous.on_connection_changed,
            rendezvous.on_peer_refused,
            rendezvous.on_key_mismatch,
        )
        rendezvous.transport = transport
        transport.connect(options.addresses)
        return transport

    def _current_time(self) -> int:
        """Return the time of the run in ticks, or 0 if the device has not been built yet."""
        return self._timing.scheduler.clock() if self._timing is not None else 0

    def _forward_output(self, job: pipes.DeviceJob) -> None:
        stdout = ForwardedOutput(self._reports, is_error=False, color=job.color)
        stderr = ForwardedOutput(self._reports, is_error=True, color=job.color)
        stdout.other_stream = stderr
        stderr.other_stream = stdout
        sys.stdout = stdout
        sys.stderr = stderr

    def _build_device(
        self,
        job: pipes.DeviceJob,
        network: Network,
        factory: IsolatedDeviceFactory,
        transport: FrameTransport,
        start_time: float | None,
    ) -> RealTiming:
        """Construct this process's device in a real-time simulation, and return its timing."""
        history = None
        if job.is_recorded:
            first_serial = first_message_number(job.incarnation)
            history = DeviceHistory(
                job.index, job.devices, self._report_history, first=first_serial
            )
        setup = ProcessSetup(
            index=job.index,
            transport=transport,
            seed=int(job.seed),
            address_updates=self._address_updates,
            incarnation=job.incarnation,
            start_time=start_time,
            history=history,
            stable_storage=job.stable_storage,
            save_stable=self._report_storage if job.reports_storage else None,
            on_storage_failure=self._report_failure,
            faults=network,
            rendezvous=self._rendezvous,
            on_end=self._report_end,
            before_waiting=lambda: self._before_waiting(history),
        )
        internal = InternalOptions(
            console=QuietConsole(messages=not job.quiet, reports=False, logs=not job.quiet),
            is_given=UnchangedCode(job.config["lecture"]).is_provided,
        )
        return setup.build(
            job.devices,
            factory,
            observers=[SupervisorReporter(self._reports)],
            limits=Limits(messages=job.max_messages),
            internal=internal,
        )

    # -- running

    def _before_waiting(self, history: DeviceHistory | None) -> None:
        """Send the output and the history that have piled up since the device last waited."""
        if ForwardedOutput.has_pending_text:
            _flush_output()
        if history is not None:
            history.publish()

    def _finish(self, timing: RealTiming, transport: FrameTransport) -> None:
        """Send all that is pending, report the statistics, and print the result when ordered to."""
        _flush_output()
        if timing.history is not None:
            timing.history.log_stop(timing.scheduler.last_active_time)
            timing.history.publish()
        timing.say_goodbye()
        transport.flush(_FLUSH_SECONDS)
        self._reports.write(
            pipes.StoppedReport(
                time=timing.scheduler.now,
                ended=timing.simulation.lifecycle.all_ended(),
                reason=timing.simulation.stopped_by,
                statistics=timing.collect_statistics(),
                dropped=transport.dropped,
                unfinished=timing.simulation.standing,
            )
        )
        if self._wait_for_order(pipes.PrintResultOrder) is not None:
            timing.simulation.print_result()
            _flush_output()
            self._reports.write(pipes.PrintedReport())
        transport.close()

    # -- orders

    def _read_order(self, order_types: Any) -> Any:
        """Read the next order, which must have one of these types. Exit if the pipe is closed."""
        order = pipes.read_message(self._orders, order_types)
        if order is None:  # the supervisor is gone, so remove the sockets in its place
            if self._socket_folder is not None:
                shutil.rmtree(self._socket_folder, ignore_errors=True)
            os._exit(1)
        return order

    def _handle_orders(self) -> None:
        """Read orders until the process ends. This runs in its own thread.

        Urgent orders are handled at once, and the others are queued for `_wait_for_order`.
        """
        is_connected = False
        while True:
            order = self._read_order(pipes.SupervisorOrder)
            if isinstance(order, pipes.Ping):
                self._catch_up(order.time)
                self._reports.write(self._answer_ping(order.number))
            elif isinstance(order, pipes.StopOrder):
                self._stop(order.reason)
            elif isinstance(order, pipes.ConnectOrder) and is_connected:
                self._address_updates.append(order.addresses)  # another device has restarted
            else:
                is_connected = is_connected or isinstance(order, pipes.ConnectOrder)
                with self._order_arrived:
                    self._pending_orders.append(order)
                    self._order_arrived.notify()

    def _catch_up(self, run_time: int) -> None:
        """Set the clock forward if this process alone was suspended, so that its timers expire."""
        timing = self._timing
        if timing is not None and timing.scheduler.clock() < run_time:
            timing.scheduler.catch_up(run_time)
            timing.transport.wake()

    def _answer_ping(self, number: int) -> pipes.Pong:
        """Return the answer to a ping: the statistics so far, and whether the device is idle."""
        empty_answer = pipes.Pong(number, statistics={}, idle=False)
        if self._timing is None:  # the device has not been built yet
            return empty_answer
        is_idle = self._timing.is_idle()
        try:
            statistics = self._timing.collect_statistics()
        except RuntimeError:  # the main thread changed the counters while they were being read
            return empty_answer
        return pipes.Pong(number, statistics, is_idle, running_time())

    def _wait_for_order(self, order_type: type) -> Any:
        """Wait for an order of this type and return it, or return None once the run is stopped."""
        with self._order_arrived:
            while True:
                for order in self._pending_orders:
                    if isinstance(order, order_type):
                        self._pending_orders.remove(order)
                        return order
                # The order to print the result always comes after the order to stop.
                if self._stop_reason and order_type is not pipes.PrintResultOrder:
                    return None
                self._order_arrived.wait()

    def _stop(self, reason: str) -> None:
        """Stop the run, whether the main thread is waiting for an order or running the device.

        This is called in the thread that reads the orders.
        """
        with self._order_arrived:
            self._stop_reason = reason
            self._order_arrived.notify()
        timing = self._timing
        transport = self._transport
        if timing is None or transport is None:  # the device has not been built yet
            return
        timing.scheduler.stop(reason)
        transport.wake()
        threading.Thread(target=_interrupt_busy_code, args=(timing,), daemon=True).start()

    # -- reports

    def _report_note(self, text: str) -> None:
        self._reports.write(pipes.NoteReport(text))

    def _report_history(self, records: bytes) -> None:
        self._reports.write(pipes.HistoryReport(records, self._current_time()))

    def _report_storage(self, values: bytes) -> None:
        self._reports.write(pipes.StorageReport(values))

    def _report_failure(self, failure: Failure) -> None:
        self._reports.write(pipes.FailedReport(failure))

    def _report_end(self) -> None:
        _flush_output()
        self._reports.write(pipes.EndedReport())

    def report_internal_error(self, error: Exception) -> None:
        """Report an exception in the framework itself as a failure, with its line."""
        self._report_failure(framework_failure(error, f"in the process of device {self._index}"))

    def _report_stuck_code(self, location: SourceLocation) -> None:
        """Report that the student's code cannot be interrupted. The watchdog then exits."""
        # `_timing` is set only once the device has been built.
        when = self._timing.describe_time() if self._timing is not None else "in its constructor"
        self._report_failure(stuck_code_failure(self._index, when, location))


def _interrupt_busy_code(timing: RealTiming) -> None:
    """Keep interrupting student code that runs on after a stop, until the simulation has closed.

    This runs in its own thread, and raises `Killed` in the device's thread.
    """
    thread_id = timing.scheduler.thread_id
    while not timing.simulation.closed:
        time.sleep(_GRACE_SECONDS)
        student_location = location_of_frame(frame_of_thread(thread_id))
        if student_location is not None and isinstance(timing.scheduler.current, Task):
            timing.was_interrupted = True
            # Only the C API can raise an exception in another thread.
            raise_in_thread(thread_id, Killed)


def _flush_output() -> None:
    sys.stdout.flush()
    sys.stderr.flush()


def _load_exercise(job: pipes.DeviceJob) -> LoadedExercise:
    """Execute the exercise file of a job, and return its device class and its modules."""
    # The job carries the path and the settings as text.
    fields = {
        **job.config,
        "type": "async",  # real processes have no rounds
        "exercises": Path(job.config["exercises"]),
        "settings": ast.literal_eval(job.config["settings"]),
    }
    loader, _, device_class = load(RunConfig(**fields))
    # Pickle finds the classes of the exercise only while its modules are in `sys.modules`.
    _process_lifetime.enter_context(loader.in_sys_modules())
    return LoadedExercise(device_class, loader.modules)


def main() -> None:
    """Run the process of one device until its supervisor ends it."""
    ignore_interrupts()
    die_with_parent()
    prepare_for_ctrl_z()
    _process_lifetime.enter_context(counting_waits())
    process = DeviceProcess(take_standard_input(), take_standard_output())
    try:
        process.run()
    except Exception as error:
        process.report_internal_error(error)
    os._exit(0)


class ForwardedOutput(TextCapture):
    """Replaces standard output or standard error, and sends the text to the supervisor."""

    has_pending_text = False
    """Whether either stream has buffered text. At most one does, because each flushes the other."""

    def __init__(self, reports: pipes.PipeWriter, is_error: bool, color: bool) -> None:
        super().__init__()
        self._reports = reports
        self._is_error = is_error
        self._color = color
        self._parts: list[str] = []
        self._length = 0
        self.other_stream: ForwardedOutput | None = None

    def isatty(self) -> bool:
        """Return whether the supervisor shows colors, so that this counts as a terminal."""
        return self._color

    def write(self, text: str) -> int:
        """Buffer text until the device next waits, or until the buffer is full."""
        if self.other_stream is not None and self.other_stream._parts:
            self.other_stream.flush()  # keeps the output of the two streams in order
        self._parts.append(text)
        ForwardedOutput.has_pending_text = True  # one flag for both streams, checked at every wait
        self._length += len(text)
        if self._length >= _MAX_BUFFERED_CHARACTERS:
            self.flush()
        return len(text)

    def flush(self) -> None:
        """Send the buffered text to the supervisor."""
        ForwardedOutput.has_pending_text = False
        if not self._parts:
            return
        text = "".join(self._parts)
        self._parts = []
        self._length = 0
        # Escape lone surrogates, which cannot be encoded for the pipe.
        text = text.encode("utf-8", "backslashreplace").decode()
        self._reports.write(pipes.OutputReport(text, self._is_error))


class SupervisorReporter(Observer):
    """Observer that sends failures, log lines and unfinished parts to the supervisor."""

    def __init__(self, reports: pipes.PipeWriter) -> None:
        self._reports = reports

    def on_fail(self, event: RawEvent) -> None:
        """Send a failure to the supervisor."""
        _kind, _time, _device, failure = event
        self._reports.write(pipes.FailedReport(failure))

    on_fault = on_fail

    def on_log(self, event: RawEvent) -> None:
        """Send a line to the supervisor, which writes the log files."""
        _kind, time, _device, text = event
        log_name = getattr(text, "name", "")  # a line may name the file that it belongs in
        self._reports.write(pipes.LogReport(time, str(text), log_name))

    def on_todo(self, event: RawEvent) -> None:
        """Report a part of the exercise that is not implemented yet."""
        _kind, _time, _device, (text, file, line) = event
        self._reports.write(pipes.TodoReport(text, file, line))


class QuietConsole(ConsolePrinter):
    """A device's console that omits unfinished parts, since the verdict lists them."""

    on_todo = None  # type: ignore[assignment]

"""Asks why for a window, and remembers the way back.

A question never moves the run. The user moves it by choosing a step of the answer.
"""

from __future__ import annotations

from PyQt6.QtCore import QObject

from emulators.properties.subjects import Subject
from emulators.visualization.why_questions.inquiry import find_next_subject
from emulators.window.model.answers import Answer, Question
from emulators.window.model.session import NONE, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import signal


class Questions(QObject):
    """Passes the questions of a session to its run, and keeps the answers that one has followed.

    A newer question supersedes one that is still open. Where the run stops at a failure, that is
    explained unasked. So is the failure of a run that opens at another step.
    """

    changed = signal()

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        self._is_quiet = False
        self._session = session
        self._trail: list[Answer] = []
        self._closed: Answer | None = None
        """The first of the answers that were closed last, so that one can still return to it."""
        self._count = 0
        self._open = 0
        """The number of the question whose answer is awaited, or 0."""
        self._failure: Answer | None = None
        self._is_offered = False
        """Whether the failure was explained since the run has come to it."""
        self._is_first = session.first_step is not None
        self._is_kept = False
        """Whether the chain of the failure stays at all steps, until it is closed."""
        session.asked.connect(self.ask)
        session.answered.connect(self._on_answered)
        session.moved.connect(self._on_moved)
        session.running.connect(lambda on: self._offer_failure())
        session.busy.connect(self._on_busy)
        session.compared.connect(lambda found: self.close())
        session.opened.connect(lambda config: self._forget())

    @property
    def answer(self) -> Answer | None:
        """The answer that is shown."""
        return self._trail[-1] if self._trail else None

    @property
    def is_waiting(self) -> bool:
        """Whether an answer is awaited."""
        return bool(self._open)

    @property
    def is_away(self) -> bool:
        """Whether the run has left the step at which the present question was asked."""
        answer, snapshot = self.answer, self._session.snapshot
        if answer is None or snapshot is None:
            return False
        is_at_failure = answer.subject is None and snapshot.step.is_focused
        return not is_at_failure and snapshot.position != answer.position

    @property
    def can_go_back(self) -> bool:
        """Whether there is an earlier answer, or another step at which the last one was asked."""
        if self.answer is None:
            return self._closed is not None
        return len(self._trail) > 1 or self.is_away

    def keep_quiet(self, on: bool) -> None:
        """Choose whether a failure is explained only when one asks."""
        self._is_quiet = on
        if on and self.answer is not None and self.answer.subject is None:
            self.close()

    def ask(self, question: Question) -> None:
        """Ask about the present step."""
        session, snapshot = self._session, self._session.snapshot
        if snapshot is None or session.story is not None:
            return
        if session.is_running:
            session.pause()
        self._open = self._count = self._count + 1
        if question is None and self._failure is not None:
            self._on_answered(self._failure._replace(number=self._open, position=snapshot.position))
        else:
            session.request("why", self._open, snapshot.position, question)

    def follow_up(self, subject: Subject) -> None:
        """Ask a further question about the step of the present answer, wherever the run stands."""
        if self.answer is not None:
            self._open = self._count = self._count + 1
            self._session.request("why", self._open, self.answer.position, subject)

    def ask_again(self) -> None:
        """Ask about the selected message; else follow the answer, or ask about the present step."""
        session, answer = self._session, self.answer
        row = session.events[session.selected_row] if session.selected_row != NONE else None
        selected = session.selected_message or (row.message if row else 0)
        if selected or answer is None or not self._stands_at(answer):
            self.ask(selected or "")
        elif subject := find_next_subject(answer.why):
            self.follow_up(subject)
        else:
            session.noted.emit("No message led to this. Click a value or an annotation to ask more")

    def back(self) -> None:
        """Return to the step of the question. From there, return to the answer before it."""
        if self.answer is None:
            if self._closed is not None:
                self._session.request("go_to", self._closed.position)
                self._closed = None
                self.changed.emit()
        elif self.is_away:
            self._session.request("go_to", self.answer.position)
        else:
            self._open = 0
            self._trail.pop()
            self.changed.emit()

    def close(self) -> None:
        """Put the answers away, and wait for none."""
        if self._trail:
            self._closed = self._trail[0] if self.is_away or self._trail[1:] else None
        self._open = 0
        self._trail = []
        self._is_kept = False
        self.changed.emit()

    def cancel(self) -> None:
        """Wait for no answer."""
        self._open = 0

    def _forget(self) -> None:
        self._failure = None
        self._is_offered = False
        self._trail = []
        self._closed = None
        self.close()

    def _stands_at(self, answer: Answer) -> bool:
        """Return whether the run stands at one of the steps of an answer."""
        why, snapshot = answer.why, self._session.snapshot
        steps = {answer.position, why.step, *(step.step for step in why.steps)}
        steps.update(line.step for line in why.lines)
        is_at_failure = answer.subject is None and snapshot is not None and snapshot.step.is_focused
        return is_at_failure or (snapshot is not None and snapshot.position in steps)

    def _on_answered(self, answer: Answer) -> None:
        session, subject = self._session, answer.subject
        if answer.number != self._open:
            return
        self._open = 0
        if subject is None:
            self._failure, self._trail, self._is_offered = answer, [], True
        else:  # so that asking again follows this answer, and not the selected message
            session.select(NONE)
            session.select_message(0)
        self._trail.append(answer)
        self.changed.emit()

    def _on_busy(self, on: bool) -> None:
        if not on:  # a question that was refused has no answer
            self._open = 0

    def _on_moved(self, snapshot: Snapshot) -> None:
        answer = self.answer
        known_answers = (answer, self._failure, self._closed)
        if any(known and known.branch != snapshot.branch for known in known_answers):
            self._forget()
        elif answer and answer.subject is None and not (self._is_kept or self._stands_at(answer)):
            self._trail = []
            self._is_offered = False
            self.changed.emit()
        self._is_offered = self._is_offered and snapshot.step.is_focused
        if self._is_first and snapshot.failure_step >= 0 and not snapshot.step.is_focused:
            self._is_kept, self._open = True, self._count + 1
            self._count += 1
            self._session.request("why", self._open, snapshot.failure_step, None)
        self._is_first = False
        self._offer_failure()

    def _offer_failure(self) -> None:
        session, snapshot = self._session, self._session.snapshot
        is_busy = self._is_quiet or session.is_running or self._trail or self._open
        if snapshot and snapshot.step.is_focused and not (is_busy or self._is_offered):
            self._is_offered = True
            self.ask(None)

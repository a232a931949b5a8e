"""Asks the "why" questions of a window, and remembers the way back through their answers.

A question never moves the run. The user moves it by choosing a step of the answer. Answers
that follow from each other form a trail, along which Back returns.
"""

from __future__ import annotations

from PyQt6.QtCore import QObject

from emulators.execution.properties.subjects import Subject
from emulators.ui.window.model.answers import Question, WhyAnswer
from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.model.snapshot import NO_STEP, Snapshot
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.views.visualization.why_questions.inquiry import find_next_subject


class WhyNavigator(QObject):
    """Passes questions to the run of a session, and keeps the trail of their answers.

    A new question supersedes one that is still unanswered. When the run stops at a failure, that is
    explained without being asked, unless a class is watching or the user has caused a fault. So is
    the failure of a run that opens at another step.
    """

    changed = signal()

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        self._session = session
        self._question_count = 0
        self._pending_question: int | None = None
        """The number of the question whose answer is awaited."""
        self._trail: list[WhyAnswer] = []
        """The answers that the user has followed. The last one is shown."""
        self._closed_trail_start: WhyAnswer | None = None
        """The first answer of the trail that was closed last, so that Back can still go there."""

        self._failure_answer: WhyAnswer | None = None
        self._is_quiet = False
        self._has_explained_failure = False
        """Whether the failure has been explained since the run came to it."""
        self._is_opening_at_chosen_step = session.first_step is not None
        self._is_failure_pinned = False
        """Whether the explanation of the failure stays at all steps, until it is closed."""

        session.asked.connect(self.ask)
        session.answered.connect(self._on_answered)
        session.moved.connect(self._on_moved)
        session.running.connect(lambda is_running: self._explain_failure_if_due())
        session.busy.connect(self._on_busy)
        session.compared.connect(lambda comparison: self.close())
        session.opened.connect(lambda config: self._forget_answers())

    # -- what is shown

    @property
    def answer(self) -> WhyAnswer | None:
        """The answer that is shown."""
        return self._trail[-1] if self._trail else None

    @property
    def is_waiting(self) -> bool:
        """Whether a question has not been answered yet."""
        return self._pending_question is not None

    @property
    def is_away(self) -> bool:
        """Whether the run has left the step at which the question of the shown answer was asked."""
        answer = self.answer
        snapshot = self._session.snapshot
        if answer is None or snapshot is None:
            return False
        if answer.explains_failure and snapshot.step.is_focused:
            return False
        return snapshot.position != answer.position

    @property
    def can_go_back(self) -> bool:
        """Whether there is an earlier answer, or another step at which the last one was asked."""
        if self.answer is None:
            return self._closed_trail_start is not None
        return len(self._trail) > 1 or self.is_away

    @property
    def can_trace_message(self) -> bool:
        """Whether `ask_again` would ask about a selected message or an answer, and not the step."""
        if self._find_selected_message() != NO_MESSAGE:
            return True
        return self.answer is not None and self._is_run_at_step_of(self.answer)

    def find_highlighted_rows(self) -> tuple[int, ...]:
        """Return the events so far of the shown answer's messages, until the run moves on."""
        answer = self.answer
        if answer is None or answer.explains_failure or not self._is_run_at_step_of(answer):
            return ()
        messages = {step.message for step in answer.retelling.steps if step.message}
        return tuple(event.row for event in self._session.events if event.message in messages)

    def _is_run_at_step_of(self, answer: WhyAnswer) -> bool:
        """Return whether the run is at one of the steps that an answer is about or refers to."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return False
        if answer.explains_failure and snapshot.step.is_focused:
            return True
        why = answer.why
        step_numbers = {answer.position, why.step}
        step_numbers.update(step.step for step in why.steps + answer.retelling.steps)
        step_numbers.update(line.step for line in why.lines)
        return snapshot.position in step_numbers

    # -- asking

    def ask(self, question: Question) -> None:
        """Ask a question about the current step. A story has no program that could answer it."""
        session = self._session
        snapshot = session.snapshot
        if snapshot is None or session.story is not None:
            return
        if session.is_running:
            session.pause()
        if question is None and self._failure_answer is not None:
            known_answer = self._failure_answer._replace(
                question_number=self._start_question(), position=snapshot.position
            )
            self._on_answered(known_answer)
        else:
            self._send_question(question, snapshot.position)

    def follow_up(self, subject: Subject) -> None:
        """Ask a further question about the step of the shown answer, wherever the run is."""
        if self.answer is not None:
            self._send_question(subject, self.answer.position)

    def ask_again(self) -> None:
        """Handle the "Why?" key, by choosing the question that fits the situation.

        If a message is selected, ask why it was sent. If the run is at a step of the shown answer,
        trace that answer's cause further back. Otherwise, ask about the current step.
        """
        answer = self.answer
        selected_message = self._find_selected_message()
        if selected_message != NO_MESSAGE:
            self.ask(selected_message)
        elif answer is None or not self._is_run_at_step_of(answer):
            self.ask("")  # As in the terminal, an empty question is about the current step.
        elif subject := find_next_subject(answer.why):
            self.follow_up(subject)
        else:
            note = "No message led to this. Click a value or an annotation to ask more"
            self._session.noted.emit(note)

    def _find_selected_message(self) -> int:
        session = self._session
        if session.selected_message == NO_MESSAGE and session.selected_row != NO_SELECTION:
            return session.events[session.selected_row].message
        return session.selected_message

    def _start_question(self) -> int:
        """Return the number for a new question. From now on, only its answer is accepted."""
        self._question_count += 1
        self._pending_question = self._question_count
        return self._question_count

    def _send_question(self, question: Question, position: int) -> None:
        self._session.request("why", self._start_question(), position, question)

    def _on_answered(self, answer: WhyAnswer) -> None:
        if answer.question_number != self._pending_question:
            return
        self._pending_question = None
        if answer.explains_failure:
            self._failure_answer = answer
            self._has_explained_failure = True
            self._trail = []
        else:
            # Asking again should follow this answer, and not be about the selected message.
            self._session.select(NO_SELECTION)
            self._session.select_message(NO_MESSAGE)
        self._trail.append(answer)
        self.changed.emit()

    # -- going back and closing

    def back(self) -> None:
        """Go one stage back through the questions that the user has asked.

        If the run has left the step at which the shown question was asked, return to that step.
        Otherwise, show the previous answer. If the answers have been closed, return to the step of
        their first question.
        """
        if self.answer is None:
            if self._closed_trail_start is not None:
                self._session.request("go_to", self._closed_trail_start.position)
                self._closed_trail_start = None
                self.changed.emit()
        elif self.is_away:
            self._session.request("go_to", self.answer.position)
        else:
            self.cancel()
            self._trail.pop()
            self.changed.emit()

    def close(self) -> None:
        """Put the answers away, and stop waiting for one."""
        if self._trail:
            self._closed_trail_start = self._trail[0] if self.can_go_back else None
        self.cancel()
        self._trail = []
        self._is_failure_pinned = False
        self.changed.emit()

    def cancel(self) -> None:
        """Stop waiting for an answer. If it still comes, it is ignored."""
        self._pending_question = None

    def set_quiet(self, is_quiet: bool) -> None:
        """Choose whether a failure is explained only when the user asks."""
        self._is_quiet = is_quiet
        if is_quiet and self.answer is not None and self.answer.explains_failure:
            self.close()

    def _forget_answers(self) -> None:
        """Drop all answers, because they are about another run or branch."""
        self._failure_answer = None
        self._has_explained_failure = False
        self._trail = []
        self._closed_trail_start = None
        self.close()

    # -- following the run

    def _on_busy(self, is_busy: bool) -> None:
        if not is_busy:  # A question that the run has refused is never answered.
            self.cancel()

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Drop the answers that no longer apply after a move, and explain a failure if due."""
        answers = (self.answer, self._failure_answer, self._closed_trail_start)
        if any(answer is not None and answer.branch != snapshot.branch for answer in answers):
            self._forget_answers()
        elif self._has_left_failure_explanation():
            self._trail = []
            self._has_explained_failure = False
            self.changed.emit()

        is_at_failure = snapshot.step.is_focused
        if not is_at_failure:
            self._has_explained_failure = False
            # The run opens at another step than its failure. Explain the failure anyway, and keep
            # that explanation visible at all steps.
            has_failure = snapshot.failure_step != NO_STEP
            if self._is_opening_at_chosen_step and has_failure and not self._is_quiet:
                self._is_failure_pinned = True
                self._send_question(question=None, position=snapshot.failure_step)
        self._is_opening_at_chosen_step = False
        self._explain_failure_if_due()

    def _has_left_failure_explanation(self) -> bool:
        """Return whether the run has moved away from all steps of a failure's shown explanation.

        The result is False for a pinned explanation, which stays until the user closes it.
        """
        answer = self.answer
        if answer is None or not answer.explains_failure or self._is_failure_pinned:
            return False
        return not self._is_run_at_step_of(answer)

    def _explain_failure_if_due(self) -> None:
        """Ask why the run has failed if it has stopped there, and nothing else is being asked."""
        snapshot = self._session.snapshot
        if snapshot is None or not snapshot.step.is_focused or self._session.is_running:
            return
        failure = snapshot.step.failure
        if self._is_quiet or (failure is not None and failure.follows_user_fault):
            return
        if self._has_explained_failure or self._trail or self.is_waiting:
            return
        self._has_explained_failure = True
        self.ask(question=None)

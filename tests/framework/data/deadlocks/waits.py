"""Device 0 waits for long before it sends, or waits forever. Each class does so in another way."""

import abc
import collections
import functools
import itertools
import operator
import random
import re
import threading

from emulators.api.students import Device, MessageStub, WorkerDevice

ROUNDS = 150


class Waits(Device):
    def run(self):
        if self.index == 0:
            self.hesitate()
            self.medium.send(MessageStub(0, 1))
        else:
            self.medium.wait_for_message()

    def hesitate(self):
        for _ in self.rounds():
            self.pause()

    def pause(self, *_):
        self.medium.wait_for_next_round()


class InChain(Waits):
    def rounds(self):
        return itertools.chain([None] * ROUNDS)


class InGenerator(Waits):
    def rounds(self):
        yield from [None] * ROUNDS


class InMapOfZip(Waits):
    def rounds(self):
        return map(len, zip(itertools.count(), enumerate([None] * ROUNDS)))


class Countdown:
    def __init__(self):
        self.left = ROUNDS

    def __next__(self):
        self.left -= 1
        if self.left < 0:
            raise StopIteration

    def __getstate__(self):
        return None


class InIterator(Waits):
    def rounds(self):
        return self

    def __iter__(self):
        return Countdown()


class InBuiltIn(Waits):
    def hesitate(self):
        collections.deque(map(self.pause, [None] * ROUNDS), maxlen=0)


class InClosure(Waits):
    def hesitate(self):
        is_early = (lambda items: lambda: next(items, False))(iter([True] * ROUNDS))
        while is_early():
            self.pause()


class Counter:
    calls = 0


class InOtherClass(Waits):
    def hesitate(self):
        while Counter.calls < ROUNDS:
            Counter.calls += 1
            self.pause()


class InDefault(Waits):
    def hesitate(self):
        while self.is_early():
            self.pause()

    def is_early(self, items=[False] + [True] * ROUNDS):
        return items.pop()


class InSeededDraws(Waits):
    def hesitate(self):
        random.seed(2)
        while random.random() > 0.002:
            self.pause()


class Hangs(Waits):
    def hesitate(self):
        while self.medium.receive() is None:
            self.pause()


class HangsInGenerator(Waits):
    def rounds(self):
        while True:
            yield


class HangsInJoin(Hangs):
    def hesitate(self):
        self.join()

    def join(self):
        super().hesitate()


class HangsWithTools(Hangs, abc.ABC):
    def hesitate(self):
        self.tools = [self.medium.send, threading.Lock(), {}.keys(), functools.cache(abs)]
        super().hesitate()


class HangsWithCycle(Hangs):
    def hesitate(self):
        self.turns = itertools.cycle([0, 1])
        super().hesitate()


class HangsInCycle(Waits):
    def rounds(self):
        return itertools.cycle([None])


class IdlesWithCycle(HangsWithCycle):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_message()
        self.hesitate()


class FailsWithCycle(HangsWithCycle):
    def run(self):
        if self.index == 0:
            self.medium.send(MessageStub(0, 1))
            self.hesitate()
        else:
            self.medium.wait_for_message()
            raise ValueError("a mistake")


class EntersLate(WorkerDevice):
    def run(self):
        self.ask_to_work()
        for _ in range(ROUNDS * (1 + self.index)):
            self.medium.wait_for_next_round()
        self.do_work()


class EntersVeryLate(WorkerDevice):
    def run(self):
        self.ask_to_work()
        for _ in range(900 + 10 * self.index):
            self.medium.wait_for_next_round()
        self.do_work()


class EntersByChance(WorkerDevice):
    def run(self):
        if self.index == 0:
            self.ask_to_work()
            while random.randrange(100) != 43:
                self.medium.wait_for_next_round()
            self.do_work()


class StaysAfterChance(EntersByChance):
    def run(self):
        if self.index == 1:
            self.medium.wait_for_message()
            return
        self.medium.send(MessageStub(0, 1))
        super().run()
        while True:
            self.medium.wait_for_next_round()


class NeverEnters(WorkerDevice):
    def run(self):
        self.ask_to_work()
        self.medium.send(MessageStub(self.index, 1 - self.index))
        while True:
            self.medium.receive_all()
            self.medium.wait_for_next_round()


class CountsInVain(WorkerDevice):
    rounds = 0

    def run(self):
        self.ask_to_work()
        self.medium.send(MessageStub(self.index, 1 - self.index))
        polls = 0
        while not self.is_due():
            self.medium.receive_all()
            self.rounds += 1
            polls += 1
            self.medium.wait_for_next_round()
        self.do_work()

    def is_due(self):
        return False

    def appearance(self):
        return {"values": {"rounds": self.rounds}}


class CountsWithHandlers(CountsInVain):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.handlers = [self.is_due, self.medium.send, [].append, str.lower, len, random.random]
        self.matches = re.compile("a").match


class ReadsCounter(CountsInVain):
    def is_due(self):
        return self.rounds > ROUNDS * (1 + self.index)


class ReadsCounterInLoop(WorkerDevice):
    def run(self):
        self.ask_to_work()
        self.rounds = 0
        while True:
            self.rounds += 1
            self.medium.wait_for_next_round()
            if self.rounds > ROUNDS * (1 + self.index):
                return self.do_work()


class ReadsLocalCounter(WorkerDevice):
    def run(self):
        self.ask_to_work()
        rounds = 0
        while rounds < ROUNDS:
            rounds += 1
            self.medium.wait_for_next_round()


class ReadsCounterAgain(WorkerDevice):
    """Its second silence executes only code that the watch of the first one has seen."""

    def run(self):
        self.rounds = 0
        self.medium.wait_for_next_round()
        for turn in (1, 2):
            self.ask_to_work()
            while self.rounds < turn * ROUNDS + 10 * self.index:
                self.rounds += 1
                self.medium.wait_for_next_round()
            self.do_work()


class ReadsCounterAfterSend(WorkerDevice):
    """It breaks its first silence without any instruction that it has not executed before."""

    def run(self):
        self.rounds = 0
        self.ask_to_work()
        while self.rounds < 2 * ROUNDS + 10 * self.index:
            self.count()
            outbox = [MessageStub(self.index, 1 - self.index)] * (self.rounds == 100)
            list(map(self.medium.send, outbox))
            self.medium.receive_all()
            self.medium.wait_for_next_round()
        self.do_work()

    def count(self):
        self.rounds += 1


class CountsOnOneLine(WorkerDevice):
    def run(self):
        self.ask_to_work()
        self.rounds, polls = 0, 0
        while True:
            for _ in range(2): polls += 1  # fmt: skip  # noqa: E701
            self.count()
            self.medium.wait_for_next_round()

    def count(self, rounds=1, other=2):
        self.rounds += 1


class ReadsCounterByName(CountsInVain):
    def is_due(self):
        return vars(self).get("rounds", 0) > ROUNDS * (1 + self.index)


class ReadsCounterByGetter(CountsInVain):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.get_rounds = operator.attrgetter("rounds")

    def is_due(self):
        return self.get_rounds(self) > ROUNDS * (1 + self.index)


class ReadsCounterByFormat(CountsInVain):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.show = "{0.rounds}".format

    def is_due(self):
        return int(self.show(self)) > ROUNDS * (1 + self.index)


class ReadsCounterOfMessage(CountsInVain):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.note = Note(self.index, self.index)

    def is_due(self):
        self.note.age += 1
        return str(ROUNDS * (1 + self.index)) in str(self.note)


class Note(MessageStub):
    age = 0


class ReadsCounterOnThrow(CountsInVain):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.answers = self.answer()
        next(self.answers)

    def answer(self):
        is_due = False
        while True:
            try:
                yield is_due
            except TimeoutError:
                is_due = self.rounds > ROUNDS * (1 + self.index)

    def is_due(self):
        return self.answers.throw(TimeoutError)


class ReadsCounterInHook(CountsInVain):
    is_late = False

    def after_round(self):
        self.is_late = self.rounds > ROUNDS * (1 + self.index)

    def is_due(self):
        return self.is_late

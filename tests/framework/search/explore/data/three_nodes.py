# ---------------------------------------------------------------- a bank without master and script
#
# Put behind the solution of lecture 13: all nodes hand money on, node 0 begins a snapshot meanwhile.

TRANSFERS = 2


class Handing(BankNode):
    """Sends money to the next node again and again, and handles what comes in between."""

    def run(self):
        self.balance = 10
        self.others = [one for one in self.medium.ids if one != self.index]
        for number in range(TRANSFERS):
            self.send_money((self.index + 1) % self.number_of_devices, 1 + number)
            while (message := self.medium.receive()) is not None:
                self.handle(message)
            if self.index == number == 0:
                self.begin_snapshot(1)
        while True:
            self.handle(self.medium.wait_for_message())

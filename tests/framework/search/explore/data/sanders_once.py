# ---------------------------------------------------------------- one request of each device
#
# Put behind the file of lecture 16: a search needs an end, and the clock of Sanders has none.

STAMPS = 2


class OnceSanders(Sanders):
    """Asks once, with a time stamp that is drawn: requests may be of any age."""

    def run(self):
        self.current = random.randrange(STAMPS)
        self.ask()
        while True:
            if self.inside:
                self.leave()
            for message in self.messages():
                self.handle(message)
            self.medium.wait_for_next_round()

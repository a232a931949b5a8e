import assert from "node:assert/strict";
import { test } from "node:test";

import { findBreakOffsets } from "../src/code_breaks";

/** Return a line with a bar wherever it may wrap. */
function markBreaks(line: string): string {
  const offsets = findBreakOffsets(line);
  return [...line].map((character, index) => (offsets.includes(index) ? `|${character}` : character)).join("");
}

test("a line wraps between names, and not at the dots of a short one or inside empty brackets", () => {
  assert.equal(
    markBreaks("self.medium.send(Vote(self.index, self.account.prepare()))"),
    "self.medium.send(|Vote(|self.index, self.account.prepare()))",
  );
});

test("a very long dotted name wraps at its last dot, but never after self", () => {
  assert.equal(markBreaks("self.medium.wait_for_message().outcome"), "self.medium|.wait_for_message()|.outcome");
  assert.equal(markBreaks("self.a_very_long_name_of_an_attribute"), "self.a_very_long_name_of_an_attribute");
});

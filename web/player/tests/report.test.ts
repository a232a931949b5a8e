/** The player in a grading report, whose run fails before its end. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { FrameLocator } from "playwright-core";

import { assertNothingFailed, open, page, runPython, skip, tempFolder } from "./browser";

const WRITE_REPORT = `
import sys
from pathlib import Path
from emulators.teaching.grading.reports.student_page import render_local_page
from tests.framework.teaching.grading.small_submissions import CASES, handed_in, report

folder = Path(sys.argv[1])
program = handed_in(folder, "self.medium.send(MessageStub(self.index, 1 // (1 - self.index)))")
(folder / "report.html").write_text(render_local_page(report(program, CASES[:1])), "utf-8")
`;
if (!skip) runPython("-c", WRITE_REPORT, tempFolder);

async function openPlayer(): Promise<FrameLocator> {
  await open(`${tempFolder}/report.html`);
  const player = page.frameLocator("iframe");
  await player.locator("#sentence", { hasText: "✗" }).waitFor();
  return player;
}

test("the player of a report explains its failure", { skip }, async () => {
  const player = await openPlayer();
  assert.match(await player.locator("#answer .marked").innerText(), /1 \/\/ \(1 - self\.index\)/);
});

test("Play at the failure starts from the beginning, and pauses at the failure", { skip }, async () => {
  const player = await openPlayer();
  const slider = player.locator("#position");
  const failureIndex = await slider.inputValue();
  assert.notEqual(failureIndex, await slider.getAttribute("max"));
  await player.getByRole("button", { name: "Replay" }).click();
  assert.equal(await slider.inputValue(), "0");
  await player.getByRole("button", { name: "Replay" }).waitFor();
  assert.equal(await slider.inputValue(), failureIndex);
});

test("nothing fails in a report", { skip }, assertNothingFailed);

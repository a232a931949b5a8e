/** Task 7 of lecture 4, in which the student writes steps that break a provided algorithm. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { launch, serve, SITE } from "./browser.js";
import { LAPTOP, readProjectFile, Student } from "./student.js";

const BREAKING_STEPS = `[("hold", 1, 2), ("ask", 1), ("ask", 0), ("hold", 0, 2), ("ask", 2),
  ("ask", 1), ("release", 1, 2), ("release", 0, 2)]`;

test("a task that asks for a counterexample", async (context) => {
  const [browser, server] = [await launch(), await serve({ course: SITE })];
  context.after(() => browser.close().finally(server.close));
  const student = await Student.visit(
    await browser.newContext({ viewport: LAPTOP, reducedMotion: "reduce" }),
    `${server.address}course/#lecture=4&task=7`,
  );
  const { page } = student;
  await student.waitForPython();

  /** Grade a list of steps, with the editor at that list. Return the player's frame. */
  async function grade(steps: string) {
    const template = readProjectFile("exercises/exercise4.py");
    await student.write(template.replace("list[tuple] = []", `list[tuple] = ${steps}`));
    await page.press("#editor .cm-content", "Control+End");
    await student.press("#main");
    const player = await student.playerFrame();
    await player.waitForSelector("#why li");
    return player;
  }

  await context.test("offers no run that would ignore the steps", async () => {
    assert.deepEqual([await page.isVisible("#go"), await page.isVisible("#run-menu")], [false, false]);
  });

  await context.test("explains each step, while the editor stays at the list", async () => {
    const player = await grade(`[("ask", 1), ("ask", 2), ("release", 1, 2)]`);
    assert.match(await student.text("#verdict"), /step 3.*is impossible/);
    assert.doesNotMatch(await player.innerText("#sentence"), /critical section/);
    const rows = player.locator("#why ol > li > button");
    assert.equal(await rows.count(), 3);
    assert.match(await rows.nth(1).innerText(), /\[0,1,1\], token at 2/);

    await rows.first().click();
    await player.locator("#back").click();
    await page.waitForTimeout(500); // Nothing is to happen, so there is nothing to wait for.
    const editor = (await page.locator("#editor").boundingBox())!;
    const list = (await page.locator("#editor .cm-line", { hasText: "STEPS: list" }).boundingBox())!;
    assert.ok(list.y >= editor.y && list.y + list.height <= editor.y + editor.height);
  });

  await context.test("shows the run that breaks the algorithm after a pass", async () => {
    const player = await grade(BREAKING_STEPS);
    assert.equal(await page.getAttribute("#verdict", "data-tone"), "good");
    assert.match(await player.innerText("#sentence"), /Device 1 of Hasty asks, but never enters/);
    assert.equal(await player.locator("#why ol > li").count(), 8);
  });

  await context.test("gives Run back to the next task", async () => {
    await page.click("#next-task");
    assert.deepEqual([await page.isVisible("#go"), await page.isVisible("#run-menu")], [true, true]);
    assert.deepEqual(student.errors, []);
  });
});

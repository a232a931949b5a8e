/**
 * Whole lectures, from the first visit to full points, task by task. `LECTURES=1,15,18` chooses
 * others than the quick one.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { launch, serve, SITE } from "./browser.js";
import { LAPTOP, buildSolution, Student } from "./student.js";

for (const lecture of (process.env.LECTURES ?? "2").split(",").map(Number))
  test(`lecture ${lecture} leads from its template to full points`, async (t) => {
    const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
    t.after(() => browser.close().then(server.close));
    const student = await Student.visit(
      await browser.newContext({ viewport: LAPTOP }),
      `${server.address}course/#lecture=${lecture}`,
    );
    const { page } = student;
    await student.press("#main");
    assert.notEqual(await page.getAttribute("#points", "data-tone"), "good");
    await student.write(buildSolution(lecture));
    for (const task of await page.locator("#tasks button").all()) {
      await task.click();
      if (!(await page.locator("#checklist button").count())) continue;
      const begin = performance.now();
      await student.press("#main");
      t.diagnostic(
        `${await student.text("#task-title")}: ${Math.round((performance.now() - begin) / 1000)} s`,
      );
      assert.equal(
        await page.getAttribute("#verdict", "data-tone"),
        "good",
        await student.text("#said"),
      );
    }
    assert.equal(
      await page.getAttribute("#points", "data-tone"),
      "good",
      await student.text("#points"),
    );
    assert.deepEqual(student.errors, []);
  });

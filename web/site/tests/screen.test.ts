/** The screen: task, checklist, code and picture, from the first visit to full points. */

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import type { Browser, BrowserContext, Locator, Page } from "playwright-core";
import { findBarriers } from "./accessibility.js";
import { isFirefox, launch, serve, SITE, type Server } from "./browser.js";
import { findClipped } from "./clipping.js";
import {
  ENLARGED,
  readProjectFile,
  LAPTOP,
  PHONE,
  PROJECTOR,
  buildSolution,
  Student,
} from "./student.js";

const TEMPLATE = readProjectFile("exercises/exercise1.py");
/** A device that knows all secrets ends without passing them on. */
const ENDS_EARLY = TEMPLATE.replace(
  /todo\(".*/,
  `while len(self._secrets) < self.number_of_devices:
            self.medium.send(GossipMessage(self.index, right, self._secrets))
            self._secrets.update(self.medium.wait_for_message().secrets)`,
);
/** A device stops waiting one secret too early. */
const OFF_BY_ONE = TEMPLATE.replace(
  /todo\(".*/,
  `self.medium.broadcast(GossipMessage(self.index, None, self._secrets))
        while len(self._secrets) < self.number_of_devices - 1:
            self._secrets.update(self.medium.wait_for_message().secrets)`,
);

let browser: Browser, context: BrowserContext, server: Server, student: Student, page: Page;
let hasStopped = false;

before(async () => {
  [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
});
after(async () => {
  await browser?.close();
  server?.close();
});

function visitForSuite({ python }: { python: boolean }): void {
  before(async () => {
    context = await browser.newContext({ viewport: LAPTOP });
    student = await Student.visit(context, `${server.address}course/#lecture=1`, { python });
    page = student.page;
  });
  after(async () => {
    await context.close();
    // Stop ends a busy worker, which Firefox reports at some later time as an exception without a
    // value.
    const index = student.errors.indexOf("undefined");
    if (isFirefox && hasStopped && index >= 0) student.errors.splice(index, 1);
    hasStopped = false;
    assert.deepEqual(student.errors, []);
  });
}

const readCaseStates = () =>
  page.locator("#checklist button").evaluateAll((rows) => rows.map((row) => row.dataset.state));
const readTone = (id: string) => page.getAttribute(id, "data-tone");

/** Return the parts of the screen that are not wholly in sight, or too small to be of use. */
async function findOutOfSight(task: Record<string, number>): Promise<string[]> {
  const parts: [Locator, number][] = [
    ...Object.entries({ ...task, "#editor": 250, "#main": 30, "#verdict": 15 }).map(
      ([id, minHeight]): [Locator, number] => [page.locator(id), minHeight],
    ),
    ...Object.entries({ "#network": 250, "#spacetime": 250, "#next": 24 }).map(
      ([id, minHeight]): [Locator, number] => [student.player.locator(id), minHeight],
    ),
  ];
  const missing = [];
  for (const [part, minHeight] of parts) {
    const box = await part.boundingBox();
    if (
      !box ||
      box.height < minHeight ||
      box.y < 0 ||
      box.y + box.height > LAPTOP.height ||
      box.x + box.width > LAPTOP.width
    )
      missing.push(String(part));
  }
  return missing;
}

/** Wait until the editor has scrolled to a marked line with some text. */
async function waitForMarkInSight(text: string): Promise<void> {
  await page.waitForFunction((expected) => {
    const editor = document.querySelector("#editor .cm-scroller")!.getBoundingClientRect();
    const line = [...document.querySelectorAll(".marked-line")]
      .find((marked) => marked.textContent!.includes(expected))
      ?.getBoundingClientRect();
    return line && line.top >= editor.top - 1 && line.top < editor.bottom;
  }, text);
}

/** Press Tab until an element has the focus, and then Enter. */
async function tabToAndPress(selector: string): Promise<void> {
  for (let presses = 0; presses < 80; presses++) {
    if (await page.evaluate((expected) => document.activeElement!.matches(expected), selector))
      return page.keyboard.press("Enter");
    if (await page.evaluate(() => document.activeElement!.matches(".cm-content")))
      await page.keyboard.press("Escape");
    await page.keyboard.press("Tab");
  }
  assert.fail(`Tab does not reach ${selector}`);
}

describe("without Python", () => {
  visitForSuite({ python: false });

  test("task, code, network, diagram and controls are in sight on a laptop", async () => {
    assert.deepEqual(await findOutOfSight({ "#task-text": 60, "#whole-task": 20 }), []);
  });

  test("options, log and command line are folded away", async () => {
    assert.deepEqual(
      await Promise.all(["#options", "#output", "#command"].map((id) => page.isVisible(id))),
      [false, false, false],
    );
  });

  test("hints come one by one", async () => {
    await page.click("#hint");
    await page.click("#hint");
    assert.equal(await page.locator("#task-text .hint").count(), 2);
    assert.equal(await student.text("#hint"), "Hint 3 of 3");
  });

  test("hints that were asked for are there after a reload", async () => {
    await page.reload();
    await page.waitForSelector("body[data-ready]");
    assert.equal(await page.locator("#task-text .hint").count(), 2);
  });

  test("an algorithm that is made for rounds gets the synchronous network", async () => {
    await student.goTo(6);
    assert.equal(await student.text("#chosen-options"), "King, sync");
    await student.goTo(1);
    assert.equal(await student.text("#chosen-options"), "Gossip, async");
  });

  test("every button that needs Python says why it cannot work", async () => {
    for (const button of ["#main", "#points", "#go", "#explore", "#stress", "#checklist button"]) {
      await page.evaluate(() => document.getElementById("verdict")!.replaceChildren());
      if (button === "#checklist button") await page.click("#whole-task"); // the checks are folded away
      if (["#explore", "#stress"].includes(button)) await student.chooseToRun(button);
      else await page.locator(button).first().click();
      assert.match(await student.text("#verdict"), /cannot run here/, button);
    }
    assert.match(await page.innerText("#python"), /Firefox/);
  });

  test("long lines wrap", async () => {
    await student.write(`x = "${"long ".repeat(80)}"\n`);
    assert.ok(
      await page.$eval("#editor .cm-scroller", (lines) => lines.scrollWidth <= lines.clientWidth),
    );
  });

  test("the help is at the end of each lecture's text", async () => {
    await page.click("#read");
    await page.press("#text a:text('How to work on this site')", "Enter");
    await page.waitForSelector("dialog h1:text('Work in the browser')");
    await page.click("#read");
  });

  test("lines that come at once, as from the keyboard of a phone, change no others", async () => {
    await student.write(TEMPLATE);
    await page.click("#editor .cm-content");
    await page.keyboard.press("Control+End");
    await page.keyboard.insertText("a = 1\n\nb = 2\n");
    assert.ok(
      await page.evaluate(
        (text) =>
          Object.values(localStorage).some(
            (value) => value.includes(JSON.stringify(text).slice(1, -1)) || value === text,
          ),
        `${TEMPLATE}a = 1\n\nb = 2\n`,
      ),
    );
  });

  test("the text of the lecture takes the place of the picture, and gives it back", async () => {
    await page.click("#read");
    assert.match(await page.innerText("#text h1"), /Lecture 1/);
    await page.click("#read");
    assert.ok(await page.isVisible("#player"));
  });
});

describe("a student of lecture 1", () => {
  visitForSuite({ python: true });

  test("who presses the main button while Python loads is told to wait, and then what is still to do", async () => {
    await page.click("#main");
    assert.ok(await page.isVisible("#working"));
    await student.waitForEnd();
    assert.match(await student.text("#verdict"), /^Not implemented yet/);
    assert.match(await page.innerText(".marked-line"), /todo\(/);
  });

  test("sees no green for 0 points", async () => {
    assert.match(await student.text("#points"), /^0 of 11 points/);
    assert.deepEqual([await readTone("#points"), await readTone("#verdict")], ["", "open"]);
  });

  test("sees the run of a failed check at its failure, with its lines marked and everything in sight", async () => {
    await student.write(ENDS_EARLY);
    await student.press("#main");
    assert.deepEqual(await readCaseStates(), ["failed", "blocked", "blocked", "blocked"]);
    await student.player
      .locator("#answer ol ul", { hasText: "while len(self._secrets)" })
      .last()
      .waitFor();
    await page.locator(".marked-line.faint", { hasText: "while len(self._secrets)" }).waitFor();
    await student.player.locator("#show-why").click();
    assert.deepEqual(await findOutOfSight({ "#checklist": 100 }), []);
  });

  test("reads the names in a hint as code, without their backticks", async () => {
    assert.equal(await student.text("#advice code"), "run");
    assert.doesNotMatch(await student.text("#advice"), /`/);
  });

  test("sees no button and no text of a failed check cut, on a projector and at scale 2", async () => {
    for (const size of [PROJECTOR, ENLARGED, LAPTOP]) {
      await page.setViewportSize(size);
      const player = await student.playerFrame();
      for (const part of [page, player])
        await part.evaluate(
          () =>
            new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
        );
      assert.deepEqual(
        [...(await findClipped(page)), ...(await findClipped(player))],
        [],
        `${size.width} px`,
      );
    }
  });

  test("moves the mark by stepping", async () => {
    const notes = new Set<string>();
    await student.chooseInPlayer("#first");
    // In the failed run, all five devices send before the first one receives.
    for (let step = 0; step < 7; step++) {
      await student.player.locator("#next").click();
      await page.waitForFunction(
        (seen) =>
          !seen.includes(document.querySelector(".line-note")?.textContent ?? seen[0] ?? ""),
        [...notes, ""].slice(-2),
      );
      notes.add(await page.innerText(".line-note"));
    }
    assert.ok(
      [...notes].some((note) => /sends/.test(note)) &&
        [...notes].some((note) => /receives|gets/.test(note)),
      [...notes].join(),
    );
  });

  test("gets back to the failure by its row, with the keyboard alone", async () => {
    await page.focus("#home");
    await tabToAndPress("#checklist [data-state=failed]");
    await student.player.locator("#why").waitFor();
  });

  test("meets no barrier that axe knows, in light and dark, on laptop and phone", async () => {
    await student.chooseToRun("#show-options");
    for (const [colorScheme, size] of [
      ["dark", PHONE],
      ["light", PHONE],
      ["dark", LAPTOP],
      ["light", LAPTOP],
    ] as const) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(size);
      assert.deepEqual(await findBarriers(page), [], `${colorScheme}, ${size.width} px`);
      assert.ok(
        await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
        `${size.width} px are too few`,
      );
    }
    await page.click("#close-options");
  });

  test("can stop the search for the faulty line, and is offered it again", async () => {
    await student.write(OFF_BY_ONE);
    await student.press("#main");
    // Both clicks come at once, since the search may be over before a second one from outside
    // arrives.
    await page.evaluate(() =>
      ["next-task", "stop"].forEach((id) => document.getElementById(id)!.click()),
    );
    await student.waitForEnd();
    assert.match(await student.text("#located"), /the search was stopped/);
    assert.equal(await page.innerText("#next-task"), "Find the line");
    assert.ok(await page.isVisible("#next-task"));
    hasStopped = true;
  });

  test("is shown the faulty line by a search that goes to its end", async () => {
    await student.press("#main");
    await student.press("#next-task");
    assert.match(
      await student.text("#located"),
      /^With one small change to line \d+, and nothing else.*number_of_devices - 1:$/,
    );
    await page.locator(".marked-line", { hasText: "number_of_devices - 1" }).waitFor();
    assert.equal((await readCaseStates())[0], "failed");
  });

  test("is taken from the located line to the line of each step", async () => {
    const gap = "        # far away\n".repeat(80);
    await student.write(
      OFF_BY_ONE.replace(/^.*number_of_devices - 1:\n/m, (line) => gap + line + gap),
    );
    await student.press("#main");
    await student.press("#next-task");
    await page.waitForFunction(() => document.querySelectorAll("#stage iframe").length === 1);
    await waitForMarkInSight("number_of_devices - 1");
    await student.chooseInPlayer("#first");
    await student.player.locator("#next").click();
    await waitForMarkInSight("self.medium.send(");
    await student.chooseInPlayer("#first"); // the start has no line of its own
    await page
      .locator(".marked-line", { hasText: "self.medium.send(" })
      .waitFor({ state: "detached" });
    await page.evaluate(
      () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
    );
    assert.ok(await page.locator(".cm-line", { hasText: "Replace this example" }).isVisible());
  });

  test("is shown the line of a syntax error", async () => {
    await student.write(TEMPLATE.replace("def run(self) -> None:", "def run(self) -> None"));
    await student.press("#main");
    assert.equal(await readTone("#verdict"), "bad");
    assert.match(await page.innerText(".marked-line"), /def run/);
  });

  test("sees each check as soon as it is known, and gets to the next task with the keyboard alone", async () => {
    await student.write(buildSolution(1));
    await page.evaluate(() =>
      new MutationObserver(() => {
        if (
          document.querySelector("#checklist [data-state=passed]") &&
          document.querySelector("#checklist [data-state=testing]")
        )
          document.body.dataset.half = "";
      }).observe(document.getElementById("checklist")!, { attributes: true, subtree: true }),
    );
    await page.focus("#home");
    await tabToAndPress("#main");
    await student.waitForEnd();
    assert.deepEqual(await readCaseStates(), ["passed", "passed", "passed", "passed"]);
    assert.equal(await page.getAttribute("body", "data-half"), "");
    await tabToAndPress("#next-task");
    assert.match(await student.text("#task-title"), /^1b\./);
  });

  test("has left the verdict and the algorithm of the last task behind", async () => {
    assert.equal(await readTone("#verdict"), "");
    assert.match(await student.text("#chosen-options"), /^RingGossip/);
  });

  test("gets full points", async () => {
    await student.press("#points");
    assert.match(await student.text("#points"), /^11 of 11 points/);
    assert.deepEqual([await readTone("#points"), await readTone("#verdict")], ["good", "good"]);
  });

  test("has the chosen trouble in a search", async () => {
    await student.chooseToRun("#show-options");
    await page.selectOption("#algorithm", "Gossip");
    await page.selectOption("#trouble", "lost messages");
    await student.chooseToRun("#explore");
    await student.waitForEnd();
    assert.equal(await readTone("#verdict"), "bad");
  });

  test("is told whose verdict it is after going to another task during a check", async () => {
    await page.evaluate(() => {
      for (const button of ["#main", "#tasks [data-task='2']"])
        document.querySelector<HTMLElement>(button)!.click();
    });
    await student.waitForEnd();
    assert.match(await student.text("#verdict"), /^Task 1b: All 2 cases pass/);
    assert.equal(await page.isVisible("#next-task"), false);
  });

  test("finds task and progress again at the next visit", async () => {
    const later = await Student.visit(context, `${server.address}course/`, { python: false });
    assert.match(await later.text("#lectures li:nth-child(2) .status"), /11 of 11 points/);
    await later.goTo(1);
    assert.match(await later.text("#task-title"), /^2\./);
    await later.page.close();
  });

  test("loses the green of the points by an edit", async () => {
    await page.bringToFront();
    await page.click("#editor .cm-content");
    await page.keyboard.type("#");
    assert.equal(await readTone("#points"), "");
    assert.match(await student.text("#checklist"), /passed before your edit/);
  });
});

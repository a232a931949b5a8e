/**
 * Texts of the course: commands are buttons, links lead to what the site has, and HTML does no
 * harm.
 */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { extractCommand, getCommandOffer } from "../src/course/commands.js";
import type { Lecture } from "../src/course/course.js";
import { findBarriers } from "./accessibility.js";
import { launch, serve, SITE, type Server } from "./browser.js";
import { LAPTOP, Student } from "./student.js";

describe("a command", () => {
  const describeOffer = (command: string) => {
    const offer = getCommandOffer(command);
    return offer.kind === "none" ? offer.reason : offer.label;
  };

  test("is found after the name of the program only", () => {
    assert.deepEqual(
      ["$ python3 exercise_runner.py watch", "$ pip install exercise_runner"].map(extractCommand),
      ["watch", null],
    );
  });

  test("has a button that says what it does, or what its author calls it", () => {
    assert.equal(
      describeOffer("--lecture 1 --algorithm Gossip --devices=3 --loss 0.1"),
      "Run Gossip with 3 devices and lost messages",
    );
    assert.equal(describeOffer("--lecture 4 --show-all"), "Run with all messages listed");
    assert.equal(describeOffer('sweep --algorithm "Ring,Star"'), "Sweep Ring and Star");
    assert.equal(describeOffer("explore --lecture 1  # takes a while"), "Explore");
    assert.equal(describeOffer("game --seeds 1  # Play all levels"), "Play all levels");
  });

  test("has no button if it cannot work in a browser", () => {
    assert.deepEqual(
      ["--lecture 1 --type process", "--exercises tests/solutions", "bank  # needs a bank"].map(
        describeOffer,
      ),
      ["needs an installation", "needs the solutions", "needs a bank"],
    );
  });
});

describe("in the page", () => {
  const HTML = [
    "<script>document.title = 'ran'</script>",
    "a list<int> of <name>",
    "<div><style>p { color: red }</style></div>",
    "<kbd>a<name>b</kbd>",
  ];
  const TEXT = [
    "[devices](../reference/api/students.md), [nothing](nowhere.py), [the rules](01.md#key-points), [a script](javascript:document.title='ran')",
    ...HTML,
    "So $V[i](e) < 2$ holds.[^1]",
    "[^1]: FIFO",
    "<img alt='from the root' src='/docs/a.png?raw=true'>",
    "<img alt='none' src='data:,' onerror=\"document.title = 'ran'\">",
    "```console\n$ python3 exercise_runner.py stress --lecture 1\n$ python3 exercise_runner.py grade --lecture 1\n$ python3 exercise_runner.py setup\n```",
  ].join("\n\n");
  let browser: Browser, server: Server, page: Page;

  before(async () => {
    const lecture: Lecture = JSON.parse(readFileSync(join(SITE, "lectures/1.json"), "utf8"));
    Object.assign(lecture.tasks[0]!, { title: "A `list` of <b>", text: TEXT });
    [browser, server] = await Promise.all([launch(), serve({ site: SITE })]);
    const context = await browser.newContext({ viewport: LAPTOP, serviceWorkers: "block" });
    await context.addInitScript((body) => {
      const originalFetch = fetch;
      window.fetch = (address, options) =>
        String(address).includes("lectures/1.json")
          ? Promise.resolve(new Response(body))
          : originalFetch(address, options);
    }, JSON.stringify(lecture));
    ({ page } = await Student.visit(context, `${server.address}site/#lecture=1`, {
      python: false,
    }));
  });
  after(async () => {
    await browser.close();
    server.close();
  });

  test("a task has buttons for its runs, and none for the grader or an installation", async () => {
    assert.deepEqual(await page.locator("#task-text .command").allTextContents(), ["Stress"]);
    await page.click("#whole-task"); // the end of the text makes room for the editor
    await page.click("#task-text button");
    assert.match(await page.innerText("#verdict"), /cannot run here/);
  });

  test("a link opens its page or passage in a dialog, and one to nowhere is plain text", async () => {
    assert.deepEqual(await page.locator("#task-text a[href]").allTextContents(), [
      "devices",
      "the rules",
    ]);
    await page.click("#task-text a >> text=devices");
    await page.waitForSelector("dialog.page h1");
    await page.keyboard.press("Escape");
    await page.click("#task-text a >> text=the rules");
    await page.waitForFunction(
      () =>
        document.activeElement?.closest("dialog.page") &&
        document.activeElement.textContent === "Key points",
    );
    await page.click("dialog.page > button");
    assert.equal(new URL(page.url()).hash, "#lecture=1");
  });

  test("formulas and footnotes stay as they are written, and a picture's path may begin at the root", async () => {
    assert.match(
      await page.innerText("#task-text"),
      /So \$V\[i\]\(e\) < 2\$ holds\.\[\^1\]\s+\[\^1\]: FIFO/,
    );
    assert.match(
      (await page.getAttribute("img[alt='from the root']", "src"))!,
      /pictures\/docs\/a\.png/,
    );
  });

  const openRules = async () => {
    await page.click("#task-text a >> text=the rules");
    await page.waitForSelector("dialog.page h1");
  };

  test("a student can type while a passage is open", async () => {
    await openRules();
    await page.click(".cm-content");
    await page.keyboard.type("# rule 1");
    assert.match(await page.innerText(".cm-content"), /# rule 1/);
    const [passage, program] = await Promise.all(
      ["dialog.page", "#program"].map((part) => page.locator(part).boundingBox()),
    );
    assert.ok(passage!.x >= program!.x + program!.width);
    assert.deepEqual(await findBarriers(page), []);
  });

  test("a passage gives way to Escape, a run and the text of the lecture", async () => {
    for (const act of [
      () => page.press("#main", "Escape"),
      () => page.click("#main"),
      () => page.click("#read"),
    ]) {
      await openRules();
      await act();
      await page.waitForSelector("dialog.page", { state: "detached", timeout: 10_000 });
    }
  });

  test("HTML that could act stays text", async () => {
    const text = (await page.textContent("#task-text"))!;
    for (const html of HTML) assert.ok(text.includes(html.replace(/<\/?(div|kbd)>/g, "")), html);
    assert.match((await page.textContent("#task-title"))!, /A list of <b>/);
    assert.equal(await page.getAttribute("#task-text img", "onerror"), null);
    assert.notEqual(await page.title(), "ran");
  });
});

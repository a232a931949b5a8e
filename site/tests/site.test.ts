/** The site in a real browser: `SITE=folder OWN_SITE=folder CHROMIUM=/usr/bin/chromium npm test`.
 * `OWN_SITE` is that of tests/contract/own_course, with `--lectures 42-44`. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { chromium, type Browser, type BrowserContext, type Page } from "playwright-core";

const browserPath = process.env.CHROMIUM ?? "/usr/bin/chromium";
const site = process.env.SITE ?? "";
const ownSite = process.env.OWN_SITE ?? "";
const project = join(process.cwd(), "..");
const skip = !existsSync(browserPath) || !existsSync(join(site, "course.json")) ? "no browser, or no site in SITE" : false;
const quiet = ["--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync",
  "--no-first-run"];
const LONG = { timeout: 900_000 };

let browser: Browser;
let context: BrowserContext;
let page: Page;
let server: Server;
const errors: string[] = [];
const types: Record<string, string> = { html: "text/html", css: "text/css", js: "text/javascript", mjs: "text/javascript", svg: "image/svg+xml" };

before(async () => {
  if (skip) return;
  server = createServer((request, response) => {
    const path = new URL(request.url!, "http://x").pathname.replace(/\/$/, "/index.html");
    const name = path.startsWith("/own/") ? join(ownSite, path.slice("/own".length)) : join(site, path);
    response.setHeader("content-type", types[name.split(".").pop()!] ?? "application/octet-stream");
    response.statusCode = existsSync(name) ? 200 : 404;
    response.end(existsSync(name) ? readFileSync(name) : "");
  }).listen(0, "127.0.0.1");
  await new Promise((listening) => server.once("listening", listening));
  browser = await chromium.launch({ executablePath: browserPath, args: quiet, chromiumSandbox: false });
  context = await browser.newContext({ viewport: { width: 1280, height: 720 } });
  page = await context.newPage();
  page.on("pageerror", (error) => errors.push(error.message));
  await page.goto(address());
  await page.waitForSelector("body[data-ready]");
});
after(async () => {
  await browser?.close();
  server?.close();
});

const address = (hash = "") => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${hash}`;
const python = () => page.waitForFunction(() => document.getElementById("python")!.textContent === "Python is ready", null, LONG);
const output = () => page.textContent("#output");

/** Open a program in the editor, as a student opens a file. */
const write = async (lecture: number, source: string) => {
  await page.evaluate((number) => { location.hash = `lecture=${number}`; }, lecture);
  await page.waitForFunction((number) => (document.getElementById("lecture") as HTMLSelectElement).value === String(number), lecture);
  const file = join(mkdtempSync(join(tmpdir(), "site-")), "program.py");
  writeFileSync(file, source);
  await page.setInputFiles("#chosen", file);
  await page.click("[role=tab][data-tab=program]");
};

const finished = () => page.waitForFunction(() => document.getElementById("stop")!.hidden, null, LONG);
const click = async (button: string) => {
  await page.click(button);
  await finished();
};

/** The given file with the reference solution behind it: one file, as a student has it. */
const solved = (lecture: number): string => {
  const read = (folder: string) => readFileSync(join(project, folder, `exercise${lecture}.py`), "utf8");
  const names = (_: string, list: string) =>
    Array.from(list.matchAll(/(\w+) as (\w+)/g), (found) => `${found[2]} = ${found[1]}`).join("\n");
  return `${read("exercises")}\nimport types\ngiven = types.SimpleNamespace(**globals())\n` +
    read("tests/solutions").replace(/^import exercises\.\w+ as given$/m, "")
      .replace(/^from exercises\.\w+ import (\([^)]*\)|.*)$/gm, names);
};

test("the text is there before Python is, and an example plays", { skip }, async () => {
  assert.match((await page.textContent("#text h1"))!, /Lecture 0/);
  await page.frameLocator("#player").locator("#next").click();
});

test("a text shows its picture", { skip }, async () => {
  await page.waitForFunction(() => document.querySelector<HTMLImageElement>("#text img")!.naturalWidth > 0);
});

test("a course of one's own is shown, run and graded", { skip: skip || (!ownSite && "no site in OWN_SITE") }, async () => {
  const ours = page;
  const solution = (lecture: number) => readFileSync(join(project, `tests/contract/own_course/tests/solutions/exercise${lecture}.py`), "utf8");
  page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  page.on("pageerror", (error) => errors.push(error.message));
  try {
    await page.goto(address("own/"));
    await page.waitForSelector("body[data-ready]");
    assert.equal(await page.title(), "The largest number – Rings and numbers");
    assert.equal(await page.textContent("#verdict"), "An example: Largest with 3 devices");
    await page.frameLocator("#player").locator("#next").click();
    await python();
    await click("#grade");
    assert.match((await page.textContent("#verdict"))!, /^0 of 3 points/);
    assert.notEqual(await page.getAttribute("#verdict", "data-tone"), "good");
    await write(42, solution(42));
    await click("#go");
    assert.match((await page.textContent("#verdict"))!, /^Finished/);
    await click("#grade");
    assert.match((await page.textContent("#verdict"))!, /^3 of 3 points/);
    assert.equal(await page.getAttribute("#verdict", "data-tone"), "good");
    await write(43, solution(43)); // it has data, and a module that is given
    await click("#grade");
    assert.match((await page.textContent("#verdict"))!, /^1 of 1 points/);
    await page.selectOption("#lecture", "44"); // it has a template, and nothing else
    await page.waitForSelector("#grade", { state: "hidden" });
    assert.match((await page.textContent("#text"))!, /Lecture 44: Silence\s+This lecture has no other file/);
    await click("#go");
    assert.match((await output())!, /Device 2 has said nothing/);
  } finally {
    await page.close();
    page = ours;
  }
});

test("a lecture with given code, servers and stories is run and graded", { skip }, async () => {
  await python();
  await page.selectOption("#lecture", "17");
  await page.locator("#file", { hasText: "exercise17.py" }).waitFor({ state: "attached" });
  const offered = await page.locator("#algorithm option").allTextContents();
  assert.deepEqual(offered, ["AtLeastOnce", "Retrying", "ExactlyOnce", "Forgetful", "PrimaryBackup"]);
  await write(17, solved(17));
  await page.selectOption("#algorithm", "ExactlyOnce");
  await click("#go");
  assert.match((await page.textContent("#verdict"))!, /^Finished/);
  await click("#grade");
  assert.match((await page.textContent("#verdict"))!, /^13 of 13 points/);
  assert.equal(await page.getAttribute("#verdict", "data-tone"), "good");
});

test("a run is the same as outside, for the same seed", { skip }, async () => {
  await python();
  const given = ["--lecture", "4", "--algorithm", "SuzukiKasami", "--type", "async", "--seed", "7"];
  const outside = join(mkdtempSync(join(tmpdir(), "site-")), "run.html");
  execFileSync("python3", ["exercise_runner.py", ...given, "--html", outside], { cwd: project });
  await page.goto(address("#lecture=4&algorithm=SuzukiKasami&type=async&seed=7"));
  await page.waitForSelector("body[data-ready]");
  await python();
  await click("#go");
  const digest = (text: string) => createHash("sha256").update(text).digest("hex");
  assert.equal(digest((await page.getAttribute("#player", "srcdoc"))!), digest(readFileSync(outside, "utf8")));
});

test("all orders of messages are searched as outside", { skip }, async () => {
  const given = ["explore", "--lecture", "4", "--algorithm", "TokenRing", "--devices", "3"];
  const outside = execFileSync("python3", ["exercise_runner.py", ...given], { cwd: project, encoding: "utf8" });
  await page.fill("#devices", "3");
  await page.selectOption("#algorithm", "TokenRing");
  await click("#explore");
  const answer = /^Searched everything: [\d,]+ states/m;
  assert.equal(answer.exec((await output())!)?.[0], answer.exec(outside)![0]);
});

for (const lecture of [1, 4, 6])
  test(`the reference solution of lecture ${lecture} gets all points`, { skip }, async () => {
    await write(lecture, solved(lecture));
    await page.evaluate(() => { (document.getElementById("terminal") as HTMLDetailsElement).open = true; });
    await page.fill("#command", `grade --lecture ${lecture} --seeds 1`);
    await page.press("#command", "Enter");
    await finished();
    const [, points, all] = /^(\d+) of (\d+) (?:bonus )?points/m.exec((await output())!)!;
    assert.equal(points, all, (await output())!);
  });

test("an error is shown at its line", { skip }, async () => {
  await write(1, readFileSync(join(project, "exercises/exercise1.py"), "utf8").replace(/^class Gossip\(.*$/m, "$&\n    wrong = 1 / 0"));
  await click("#go");
  assert.match((await output())!, /ZeroDivisionError/);
  assert.match((await page.textContent(".cm-lintRange-error"))!, /wrong = 1/);
});

const TWO_LETTERS = `
from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Letter(MessageStub):
    def __init__(self, sender, destination, text):
        super().__init__(sender, destination)
        self.text = text

    def __str__(self):
        return self.text


class Writer(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Letter(0, 1, "first"))
            self.medium.send(Letter(0, 1, "second"))
        elif self.index == 1:
            self.text = None
            while self.text is None:
                letter = self.medium.receive()
                if letter is None:
                    self.medium.wait_for_next_round()
                else:
                    self.text = letter.text

    def print_result(self):
        if self.index == 1:
            print("It reads", self.text)
`;

test("a device may wait in the middle of a generator", { skip }, async () => {
  const waits = `
    def run(self):
        next(self.letters())

    def letters(self):
        while True:
            yield from self.medium.receive_all()
            self.medium.wait_for_next_round()
`;
  await write(0, `from emulators.Device import Device\n\n\nclass Waiting(Device):${waits}`);
  await click("#go");
  assert.match((await output())!, /for ever|deadlock|Not finished/i);
});

test("a click destroys a message, and the run goes on without it", { skip }, async () => {
  await write(0, TWO_LETTERS);
  await page.selectOption("#type", "sync");
  await click("#go");
  const read = /It reads (first|second)/;
  const [, taken] = read.exec((await output())!)!;
  const player = page.frameLocator("#player");
  while (!(await player.locator("#sentence").textContent())!.includes(taken!)) await player.locator("#next").click();
  await player.locator("g.pill", { hasText: taken! }).click();
  await page.waitForFunction((other) => document.getElementById("output")!.textContent!.includes(`It reads ${other}`),
    taken === "first" ? "second" : "first", LONG);
  await page.selectOption("#type", "async");
});

test("a run that fails for a destroyed message stays on the page, at the step of the loss", { skip }, async () => {
  await write(0, TWO_LETTERS.replace(/^.*"second".*\n/m, ""));
  await click("#go");
  const player = page.frameLocator("#player");
  await player.locator("#next").click();
  await player.locator("g.pill", { hasText: "first" }).click();
  await player.locator("#sentence", { hasText: "is lost" }).waitFor({ timeout: 120_000 });
  assert.equal(await page.getAttribute("#verdict", "data-tone"), "bad");
});

test("the game says the score, and has its own numbers of clients and nodes", { skip }, async () => {
  await write(15, solved(15));
  await page.fill("[name=nodes]", "3");
  await click("#go");
  assert.match((await page.textContent("#verdict"))!, /^Score: \d+ of 100\. Consistency: linearizable/);
  assert.match(await page.inputValue("#command"), /--devices 7/);
});

test("an endless loop is stopped, and the next program runs", { skip }, async () => {
  await write(0, "from emulators.Device import Device\n\n\nclass Endless(Device):\n    def run(self):\n        while True:\n            pass\n");
  await page.click("#go");
  await page.waitForTimeout(1000);
  await click("#stop");
  assert.equal(await page.textContent("#verdict"), "Stopped");
  await write(0, readFileSync(join(project, "exercises/demo.py"), "utf8"));
  await click("#go");
  assert.match((await page.textContent("#verdict"))!, /^Finished/);
});

test("a program is kept over a reload, also without a network", { skip }, async () => {
  await write(1, "# mine\n");
  await page.evaluate(() => navigator.serviceWorker.ready);
  server.close();
  server.closeAllConnections();
  await page.reload();
  await page.waitForSelector("body[data-ready]");
  assert.match((await page.textContent(".cm-content"))!, /# mine/);
  await python();
});

test("axe finds nothing, in light and dark, and on a phone", { skip }, async () => {
  const axe = readFileSync(createRequire(join(process.cwd(), "x.js")).resolve("axe-core/axe.min.js"), "utf8");
  for (const colorScheme of ["light", "dark"] as const)
    for (const width of [1280, 390]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 800 });
      await page.evaluate(axe);
      const found = await page.evaluate(async () => {
        const { violations } = await (window as unknown as { axe: { run(options: object): Promise<{ violations: { id: string; nodes: { html: string }[] }[] }> } })
          .axe.run({ iframes: false });
        return violations.map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html).join(" ").slice(0, 300)}`);
      });
      assert.deepEqual(found, [], `${colorScheme}, ${width} px`);
    }
  assert.deepEqual(errors, []);
});

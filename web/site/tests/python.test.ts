/** Python in the page: what it says is true, and whatever a program does, the next one runs. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { launch, PROJECT, serve, SITE, type Server } from "./browser.js";
import { LAPTOP, Student } from "./student.js";

const SUBJECT = "--lecture 0 --algorithm D --devices 2";
const RUN = `${SUBJECT} --type async --seed 1`;
const LONG_TIMEOUT = { timeout: 120_000 };

let browser: Browser;
let server: Server;
let student: Student;

before(async () => {
  [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
  student = await Student.visit(
    await browser.newContext({ viewport: LAPTOP }),
    `${server.address}course/#lecture=0`,
  );
});
after(async () => {
  await browser?.close();
  server?.close();
});

/** Return a program whose device executes some lines. The first of them is line 4. */
const deviceProgram = (...lines: string[]) =>
  [
    "from emulators.Device import Device",
    "class D(Device):",
    "    def run(self):",
    ...lines.map((line) => `        ${line}`),
    "",
  ].join("\n");

/** Run a program; return verdict and advice. */
async function run(program: string, command = RUN): Promise<string> {
  await student.write(program);
  await student.type(command);
  return student.text("#said");
}

const readLog = () => student.text("#output");

/** Run a program until the log has a text, then stop it; return verdict and advice. */
async function runAndStop(
  program: string,
  printed: RegExp,
  command = RUN,
  milliseconds = 0,
): Promise<string> {
  await student.write(program);
  await student.waitForPython();
  await student.begin(command);
  await student.page
    .locator("#output", { hasText: printed })
    .waitFor({ state: "attached", ...LONG_TIMEOUT });
  await student.page.waitForTimeout(milliseconds);
  await student.press("#stop");
  return student.text("#said");
}

test("a run prints what it does outside, also with numbers beyond 32 bits", async () => {
  const folder = mkdtempSync(join(tmpdir(), "site-"));
  const program = deviceProgram(
    "import random, time",
    "time.sleep(random.random())",
    "print('drawn', self.index, random.sample(range(2**32), 2), random.randrange(2**64), hash(('a', 2**40)))",
  );
  writeFileSync(join(folder, "demo.py"), program);
  const outside = execFileSync(
    "python3",
    ["exercise_runner.py", "--exercises", folder, ...RUN.split(" ")],
    { cwd: PROJECT, encoding: "utf8" },
  );
  await run(program);
  assert.deepEqual((await readLog()).match(/^drawn.*/gm), outside.match(/^drawn.*/gm) ?? "nothing");
});

test("after an edit an error quotes the line as it is now", async () => {
  await run(deviceProgram("self.first"));
  await run(deviceProgram("self.other"));
  assert.match(await readLog(), /line 4, in run\s+self\.other/);
});

test("an error inside the library names the line of the program", async () => {
  await run(deviceProgram("import json", "json.dumps({1})"));
  assert.match(await readLog(), /at exercises\/demo\.py, line 5, in run\s+json\.dumps/);
});

test("a device may wait in the middle of a generator", async () => {
  assert.match(
    await run(deviceProgram("next(self.medium.wait_for_next_round() or 1 for _ in 'a')")),
    /^Finished/,
  );
});

test("a search finds an error, and a device that waits for ever", async () => {
  assert.match(await run(deviceProgram("1 / 0"), `explore ${SUBJECT}`), /ZeroDivisionError/);
  assert.match(await readLog(), /in demo\.py:\s+1\. .*\s+3 +def run\(self\):\s+> +4 +1 \/ 0/);
  assert.match(
    await run(
      deviceProgram("while not self.medium.receive():", "    self.medium.wait_for_next_round()"),
      `explore ${SUBJECT}`,
    ),
    /deadlock/i,
  );
});

for (const [what, line, sentence] of [
  ["deep recursion", "self.run()", /RecursionError/],
  [
    "a breakpoint",
    "breakpoint()",
    /^Finished.*no debugger, so the breakpoint in line 4 does nothing/,
  ],
  ["input", "input()", /input\(\) does not work inside a device/],
  ["a missing package", "import numpy", /No module named 'numpy'.*do without it/],
  [
    "a package that is installed elsewhere",
    "import cryptography",
    /work on a computer where the course is installed/,
  ],
  ["too much memory", "[0] * 10**9", /MemoryError.*about 1 GB/],
  ["a length beyond 32 bits", "len(range(2**32))", /OverflowError.*32 bits/],
] as const)
  test(`${what} gets a sentence`, async () => {
    const report = await run(deviceProgram(line));
    assert.match(report, sentence);
    assert.doesNotMatch(`${report}\n${await readLog()}`, /pip install|Traceback/);
  });

test("real processes are refused in a sentence", async () => {
  assert.match(
    await student.type(`${SUBJECT} --type process`),
    /^--type process needs an installation[^\n]*$/,
  );
});

test("a flood of lines is shortened, and its end is kept", async () => {
  await run(
    deviceProgram("for number in range(10_000): print('line', self.index, number)"),
    `${RUN} --show-all`,
  );
  assert.match(await readLog(), /line 0 0\n[^]*more lines[^]*line 1 9999\n/);
});

for (const [command, limit, progress] of [
  ["explore", "--budget 1", /Searching.* of at most/],
  ["stress", "--runs 20", /\d of 20 runs/],
] as const)
  test(`${command} shows how far it is`, async () => {
    const shown = await student.page.evaluateHandle(() => {
      const [doing, texts] = [document.getElementById("doing")!, [] as string[]];
      new MutationObserver(() => texts.push(doing.textContent!)).observe(doing, {
        childList: true,
      });
      return texts;
    });
    await student.type(`${command} --lecture 4 --algorithm SuzukiKasami --devices 4 ${limit}`);
    assert.match((await shown.jsonValue()).join("\n"), progress);
  });

test("the settings that a program makes do not reach the next", async () => {
  const show =
    "import logging, sys; logging.basicConfig(format='%(message)s in style STYLE'); logging.warning(sys.getrecursionlimit())";
  await run(deviceProgram("import sys; sys.setrecursionlimit(777)", show.replace("STYLE", "A")));
  assert.match(await readLog(), /777 in style A/);
  assert.match(
    await runAndStop(
      deviceProgram(
        show.replace("STYLE", "B"),
        "print('last', end='')",
        "for _ in iter(int, 1): pass",
      ),
      /last/,
    ),
    /^Stopped in line 6 of demo\.py, which kept running/,
  );
  assert.match(await readLog(), /1000 in style B/);
});

test("Stop names the line of a call that never returns, also while the file is loaded", async () => {
  assert.match(
    await runAndStop(
      `${deviceProgram("pass")}print('before')\nsum(range(10**13))\n`,
      /before/,
      RUN,
      200,
    ),
    /line 6 of demo\.py/,
  );
});

test("after Stop the next program runs, and one that ends Python gets a sentence", async () => {
  const program = deviceProgram(
    "import sys; sys.setrecursionlimit(10**6)",
    "class Node:",
    "    def __repr__(self): return repr([self])",
    "repr(Node())",
  );
  assert.match(await run(program), /recursion/i);
  assert.match(`${await student.text("#said")}${await readLog()}`, /line 6\b/);
});

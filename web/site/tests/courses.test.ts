/**
 * Courses on the site: lectures of all kinds run as they do outside, and so does a course of one's
 * own.
 */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, before, describe, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { launch, OWN_SITE, PROJECT, serve, SITE, type Server } from "./browser.js";
import { readProjectFile, LAPTOP, buildSolution, Student } from "./student.js";

let browser: Browser, server: Server, student: Student, page: Page;

before(async () => {
  [browser, server] = await Promise.all([launch(), serve({ ours: SITE, own: OWN_SITE })]);
});
after(async () => {
  await browser?.close();
  server?.close();
});

function visitForSuite(folder: string): void {
  before(async () => {
    student = await Student.visit(
      await browser.newContext({ viewport: LAPTOP }),
      `${server.address}${folder}/`,
    );
    page = student.page;
  });
  after(async () => {
    await page.context().close();
    assert.deepEqual(student.errors, []);
  });
}

const runOutsideBrowser = (command: string) =>
  execFileSync("python3", ["exercise_runner.py", ...command.split(" ")], {
    cwd: PROJECT,
    encoding: "utf8",
  });

describe("our course", () => {
  visitForSuite("ours");

  test("begins with a program that runs", async () => {
    await page.click("#continue");
    await student.press("#main");
    assert.match(await student.text("#verdict"), /^Finished/);
  });

  test("has the same run as outside, for the same seed", async () => {
    const command = "--lecture 4 --algorithm SuzukiKasami --type async --seed 7";
    await student.type(command);
    const selectEvents = (log: string) => log.split("\n").filter((line) => /\d+ -> \d+/.test(line));
    assert.ok(selectEvents(runOutsideBrowser(command)).length > 10);
    assert.deepEqual(
      selectEvents(await student.text("#output")),
      selectEvents(runOutsideBrowser(command)),
    );
  });

  test("has the same search as outside", async () => {
    const command = "explore --lecture 4 --algorithm TokenRing --devices 3";
    const states = /[\d,]+ states/;
    assert.equal(
      states.exec(await student.type(command))?.[0],
      states.exec(runOutsideBrowser(command))![0],
    );
  });

  test("lets a device wait in the middle of a generator", async () => {
    await student.write(`from emulators.Device import Device
class Waiting(Device):
    def run(self):
        next(self.letters())
    def letters(self):
        while True:
            yield from self.medium.receive_all()
            self.medium.wait_for_next_round()
`);
    await student.press("#main");
    assert.match(await student.text("#verdict"), /forever|deadlock/i);
  });

  test("shows the message of a check's assert", async () => {
    await student.goTo(1);
    await student.write(`${buildSolution(1)}
class RingGossip(Gossip):
    def run(self):
        self.medium.broadcast(GossipMessage(self.index, None, self._secrets))
        while len(self._secrets) < self.number_of_devices:
            self._secrets.update(self.medium.wait_for_message().secrets)
`);
    await student.type("grade --lecture 1");
    const report = await student.text("#output");
    assert.match(report, /is\s+not\s+its\s+neighbor/);
    assert.doesNotMatch(report, /AssertionError/);
  });

  test("offers the systems of a lecture with given code and servers, and runs one", async () => {
    await student.goTo(17);
    assert.deepEqual(await page.locator("#algorithm option").allTextContents(), [
      "AtLeastOnce",
      "Retrying",
      "ExactlyOnce",
      "Forgetful",
      "PrimaryBackup",
    ]);
    await student.write(buildSolution(17));
    await student.press("#go");
    assert.match(await student.text("#verdict"), /^Finished/);
  });
});

describe("a course of one's own", () => {
  visitForSuite("own");
  const readSolution = (lecture: number) =>
    readProjectFile(`tests/framework/data/own_course/tests/solutions/exercise${lecture}.py`);

  test("has a front page with its own title and lectures", async () => {
    assert.equal(await student.text("#front h1"), "Rings and numbers");
    assert.equal(await page.locator("#lectures li").count(), 3);
    assert.match(
      await student.text("#lectures li"),
      /^42 The largest numberEvery device draws a number/,
    );
  });

  test("has its own title, and an example", async () => {
    await student.goTo(42);
    assert.equal(await page.title(), "The largest number – Rings and numbers");
    await student.player.locator("#next").click();
  });

  test("is checked by its own suite", async () => {
    await student.press("#points");
    assert.match(await student.text("#points"), /^0 of 3 points/);
    await student.write(readSolution(42));
    await student.press("#points");
    assert.match(await student.text("#points"), /^3 of 3 points/);
  });

  test("has its data and its given modules", async () => {
    await student.goTo(43);
    await student.write(readSolution(43));
    await student.press("#points");
    assert.match(await student.text("#points"), /^1 of 1 points/);
  });

  test("runs a lecture that has nothing but a template", async () => {
    await student.goTo(44);
    await student.press("#main");
    assert.match(await student.text("#output"), /Device 2 has said nothing/);
    assert.equal(await page.isVisible("#points"), false);
  });
});

/** The player within the site: it fits, marks lines, and lets a student ask why and play the network. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import type { Browser } from "playwright-core";
import { isFirefox, launch, serve, SITE, type Server } from "./browser.js";
import { inProject, LAPTOP, PHONE, Student } from "./student.js";

const AXE = readFileSync(createRequire(join(process.cwd(), "x.js")).resolve("axe-core/axe.min.js"), "utf8");
const RUN = "--lecture 1 --algorithm Gossip --type async --devices 3 --seed 1";
/** Gossip in which a device ends without passing on what it has learnt last. */
const STUCK = `${inProject("exercises/exercise1.py")}

class Gossip(Gossip):
    def run(self):
        while len(self._secrets) < 3:
            self.medium.send(GossipMessage(self.index, (self.index + 1) % 3, self._secrets))
            self._secrets.update(self.medium.wait_for_message().secrets)
`;

let browser: Browser, server: Server, student: Student;

before(async () => { [browser, server] = [await launch(), await serve({ course: SITE })]; });
after(async () => {
  await browser.close();
  server.close();
});

async function visit(python: boolean, reducedMotion: "reduce" | "no-preference" = "no-preference"): Promise<void> {
  await student?.page.context().close();
  student = await Student.visit(await browser.newContext({ viewport: LAPTOP, reducedMotion }), `${server.address}course/#lecture=1`, { python });
}

const part = (selector: string, hasText?: string | RegExp) => student.player.locator(selector, { hasText }).first();
const note = (hasText: string | RegExp) => student.page.locator(".line-note", { hasText });

/** Wait until Python has answered, and its run has taken the place of the one before. */
async function settled(): Promise<void> {
  await student.waitForEnd();
  await student.page.waitForFunction(() => document.querySelectorAll("#stage iframe").length === 1);
}

/** Do a run that ends in a deadlock, and go to a step of it. */
async function runTo(step?: number): Promise<void> {
  await student.type(RUN);
  await settled();
  if (step !== undefined) await part("#position").fill(String(step));
}

/** Return those of some parts of the player that are hidden, cut off, or must be scrolled. */
function outOfSight(...selectors: string[]): Promise<string[]> {
  return part("body").evaluate((body, wanted) => wanted.filter((selector) => {
    const element = body.querySelector(selector)!;
    const { top, left, right, bottom, height } = element.getBoundingClientRect();
    return !height || top < 0 || left < 0 || right > innerWidth || bottom > innerHeight || element.scrollHeight > element.clientHeight + 1;
  }), selectors);
}

function faultsOfAccess(): Promise<string[]> {
  return part("body").evaluate((_, axe) => {
    document.head.append(Object.assign(document.createElement("script"), { textContent: axe }));
    return (window as unknown as { axe: typeof import("axe-core") }).axe.run(document.body)
      .then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0]!.html}`));
  }, AXE);
}

describe("without Python", () => {
  test("the example plays by itself, leaves the focus alone, and can be paused", async () => {
    await visit(false);
    await student.page.focus("#editor .cm-content");
    await part("#count", /step [1-9]/).waitFor();
    assert.ok(await student.page.evaluate(() => document.activeElement!.matches(".cm-content")));
    await part("#play", "Pause").click();
    assert.equal(await part("#play").textContent(), "Play");
  });

  test("nobody can act in the example, or ask why", async () => {
    await part("g.device").click();
    assert.deepEqual(await Promise.all(["#undo", "#menu", "#show-why", ".mark"].map((selector) => part(selector).isVisible())), [false, false, false, false]);
  });

  test("the example stands still for those who want less motion", { skip: isFirefox && "Playwright cannot ask Firefox for less motion" }, async () => {
    await visit(false, "reduce");
    await part("#count", "step 0").waitFor();
    assert.equal(await part("#play").textContent(), "Play");
  });
});

describe("with a program that gets stuck", () => {
  before(async () => {
    await visit(true, "reduce");
    await student.write(STUCK);
    await student.waitForPython();
  });
  after(() => assert.deepEqual(student.errors, []));

  test("a run opens at its failure with why in sight, does not repeat the verdict, and leaves the focus in the editor", async () => {
    await student.page.focus("#editor .cm-content");
    await runTo();
    assert.deepEqual(await outOfSight("#step", "#failure", "#network", "#why", "#more", "footer"), ["#failure"]);
    assert.ok(await student.page.evaluate(() => document.activeElement!.matches(".cm-content")));
  });

  test("a line of the chain leads to its step, and is marked in the editor", async () => {
    const line = part("#answer ul button", "wait_for_message");
    const step = await line.getAttribute("data-step");
    await student.chooseInPlayer("#first");
    await line.click();
    assert.equal(await part("#position").inputValue(), step);
    await student.page.locator(".marked-line:not(.faint)", { hasText: "wait_for_message" }).waitFor();
    assert.deepEqual(await faultsOfAccess(), []);
  });

  test("keys ask why of a value and of its message without leaving the step, and a button leads back to it", async () => {
    const [verdict, { keyboard }] = [await student.text("#verdict"), student.page];
    await part("#next").press("End");
    await keyboard.press("Shift+Y");
    await part("#menu button", "device 1").press("Enter");
    await part("#menu button", "Show its state").press("Enter");
    const position = await part("#position").inputValue();
    await part("#state button", "secrets").press("Enter");
    await part("#why", "self._secrets.update").waitFor();
    await keyboard.press("y");
    await part("#question", "sent").waitFor();
    assert.equal(await part("#position").inputValue(), position);
    await part("#answer button.row").press("Enter");
    assert.notEqual(await part("#position").inputValue(), position);
    await part("#why-return").press("Enter");
    await keyboard.press("Backspace");
    await part("#question", "secrets").waitFor();
    assert.deepEqual([await part("#position").inputValue(), await student.text("#verdict")], [position, verdict]);
  });

  test("a click on a mark or on a message asks why", async () => {
    await part("#position").fill("4");
    await part("g.arrived.pill").click();
    await part("#question", "message").waitFor();
    await part(".mark").click();
    await part("#question", "at device").waitFor();
  });

  test("without the chain, the line at which a device waits is marked, and stepping moves the mark", async () => {
    await part("#answer").press("Escape");
    await student.page.keyboard.press("End");
    await note("device 0 waits here forever").and(student.page.locator(".failure")).waitFor();
    assert.match(await student.text(".marked-line"), /wait_for_message/);
    await student.chooseInPlayer("#first");
    await part("#next").click();
    await note(/device \d sends here/).waitFor();
    assert.match(await student.text(".marked-line"), /medium\.send/);
  });

  test("a phone has one picture at a time", async () => {
    await student.page.setViewportSize(PHONE);
    await part("#switch button", "Space-time").click();
    assert.deepEqual(await outOfSight("#step", "#network", "#spacetime", "#switch", "footer"), ["#network"]);
    await student.page.setViewportSize(LAPTOP);
  });

  test("a message that matters is lost by a click, and the run goes on from there", async () => {
    await part("g.flying.pill").click();
    assert.deepEqual(await faultsOfAccess(), []);
    await part("#menu button", "Lose").click();
    await part("#step", "is lost").waitFor();
    assert.match(await part("#count").textContent() ?? "", /step [12] of/);
    await settled();
  });

  test("keys pick a message, and the list is still at hand", async () => {
    await runTo(3);
    await part("#next").press("x");
    await student.page.keyboard.press("Enter");
    await student.page.locator("#verdict", { hasText: "You picked" }).waitFor();
    await settled();
    await part("#choices :focus").waitFor();
    await student.page.emulateMedia({ colorScheme: "dark" });
    assert.deepEqual(await faultsOfAccess(), []);
  });

  for (const [offer, sign] of [["Cut: device 0 – device 1", "Restore: device 0 – device 1"], ["Crash: device 2", "device 2 (crashed)"]])
    test(`the list shows what has come of “${offer}”`, async () => {
      await student.chooseInPlayer("#first");
      await part(`#choices [aria-label="${offer}"]`).press("Space");
      await part(`#choices [aria-label="${sign}"]`).or(part("#choices li", sign)).waitFor();
      await settled();
    });

  test("a crashed device has the same items in its menu, and those that would be refused say why", async () => {
    const kindsOf = async (device: number) => {
      await student.player.locator("g.device").nth(device).click();
      return student.player.locator("#menu [data-kind]").evaluateAll((items) => items.map((item) => item.dataset.kind));
    };
    const usual = await kindsOf(0);
    await student.page.keyboard.press("Escape");
    assert.deepEqual(await kindsOf(2), usual);
    assert.match(await part("#menu [data-kind=crash][aria-disabled=true]").innerText(), /has crashed/);
    assert.deepEqual(await faultsOfAccess(), []);
    await student.page.keyboard.press("Escape");
  });

  test("a partition is typed, and a button heals it", async () => {
    await student.chooseInPlayer("#first");
    await part(".typing input").pressSequentially("partition 0 1 | 2");
    await part(".typing input").press("Enter");
    await student.page.locator("#verdict", { hasText: "You chose “partition 0 1 | 2”" }).waitFor();
    await settled();
    await part('#choices [aria-label="Heal: device 0 – device 2"]').press("Space");
    await student.page.locator("#verdict", { hasText: "You chose “heal”" }).waitFor();
    await settled();
  });

  const told = async (hasText: string) => {
    await student.page.locator("#verdict", { hasText }).waitFor();
    await settled();
  };

  test("a loop around a device is a partition, the menu heals it, Ctrl+Z takes that back, and Ctrl+Y does it again", async () => {
    await runTo(1);
    const [{ x, y, width, height }, { mouse }] = [(await part("g.device").boundingBox())!, student.page];
    await mouse.move(x + 1.5 * width, y + height / 2);
    await mouse.down();
    for (let turn = 0; turn < 6; turn += 0.5) await mouse.move(x + width * (0.5 + Math.cos(turn)), y + height * (0.5 + 0.8 * Math.sin(turn)));
    await mouse.up();
    await told("You chose “partition 0 | 1 2”");
    await student.chooseInPlayer("#heal");
    await told("You chose “heal”");
    await part("#next").press("Control+z");
    await told("You undid “heal”");
    await part("#next").press("Control+y");
    await told("You redid “heal”");
  });

  test("keys choose the sides of a partition", async () => {
    await runTo(1);
    await part("#more").press("Enter");
    assert.deepEqual(await faultsOfAccess(), []);
    for (const key of ["ArrowDown", "Enter"]) await student.page.keyboard.press(key);
    assert.deepEqual(await faultsOfAccess(), []);
    for (const key of ["ArrowDown", "Space", "Enter"]) await student.page.keyboard.press(key);
    await told("You chose “partition 1 | 0 2”");
  });

  test("a live run waits at its last step, until it is ended", async () => {
    await student.begin(`${RUN} --live`);
    await told("The run is live");
    await part("#next").press("End");
    assert.match(await part("#sentence").textContent() ?? "", /until you act/);
    await student.chooseInPlayer("#live:text('End run')");
    await told("You ended the live run");
  });

  test("Ctrl+Enter in the player checks the program", async () => {
    await part("#next").press("Control+Enter");
    await student.page.waitForSelector("#stop");
    await student.waitForEnd();
  });

  test("nothing can be done to a run while the next one is made", async () => {
    await runTo(3);
    await student.write(`${STUCK}\nfor _ in iter(int, 1):\n    pass\n`);
    await student.begin(RUN);
    await part("g.device").click();
    await part("#menu [aria-disabled=true]", "Crash").click({ force: true });
    assert.match(await student.text("#verdict"), /Running/);
  });
});

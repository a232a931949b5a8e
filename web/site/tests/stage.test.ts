/**
 * The player within the site: it fits, marks lines, and lets a student ask why and play the
 * network.
 */

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import type { Browser } from "playwright-core";
import { AXE } from "./accessibility.js";
import { isFirefox, launch, serve, SITE, type Server } from "./browser.js";
import { readProjectFile, LAPTOP, PHONE, Student } from "./student.js";

const RUN = "--lecture 1 --algorithm Gossip --type async --devices 3 --seed 1";
/** Gossip in which a device ends without passing on what it has learnt last. */
const STUCK = `${readProjectFile("exercises/exercise1.py")}

class Gossip(Gossip):
    def run(self):
        while len(self._secrets) < 3:
            self.medium.send(GossipMessage(self.index, (self.index + 1) % 3, self._secrets))
            self._secrets.update(self.medium.wait_for_message().secrets)
`;

let browser: Browser, server: Server, student: Student;

before(async () => {
  [browser, server] = [await launch(), await serve({ course: SITE })];
});
after(async () => {
  await browser.close();
  server.close();
});

async function visit(
  { python }: { python: boolean },
  reducedMotion: "reduce" | "no-preference" = "no-preference",
): Promise<void> {
  await student?.page.context().close();
  student = await Student.visit(
    await browser.newContext({ viewport: LAPTOP, reducedMotion }),
    `${server.address}course/#lecture=1`,
    { python },
  );
}

const inPlayer = (selector: string, hasText?: string | RegExp) =>
  student.player.locator(selector, { hasText }).first();
const lineNote = (hasText: string | RegExp) => student.page.locator(".line-note", { hasText });

/** Wait until Python has answered, and its run has taken the place of the one before. */
async function waitForNewRun(): Promise<void> {
  await student.waitForEnd();
  await student.page.waitForFunction(() => document.querySelectorAll("#stage iframe").length === 1);
}

/** Do a run that ends in a deadlock, and go to a step of it. */
async function runTo(step?: number): Promise<void> {
  await student.type(RUN);
  await waitForNewRun();
  if (step !== undefined) await inPlayer("#position").fill(String(step));
}

/** Return those of some parts of the player that are hidden, cut off, or must be scrolled. */
function findOutOfSight(...selectors: string[]): Promise<string[]> {
  return inPlayer("body").evaluate(
    (body, wanted) =>
      wanted.filter((selector) => {
        const element = body.querySelector(selector)!;
        const { top, left, right, bottom, height } = element.getBoundingClientRect();
        return (
          !height ||
          top < 0 ||
          left < 0 ||
          right > innerWidth ||
          bottom > innerHeight ||
          element.scrollHeight > element.clientHeight + 1
        );
      }),
    selectors,
  );
}

function findBarriersInPlayer(): Promise<string[]> {
  return inPlayer("body").evaluate((_, axe) => {
    document.head.append(Object.assign(document.createElement("script"), { textContent: axe }));
    return (window as unknown as { axe: typeof import("axe-core") }).axe
      .run(document.body)
      .then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0]!.html}`));
  }, AXE);
}

describe("without Python", () => {
  test("the example plays by itself, leaves the focus alone, and can be paused", async () => {
    await visit({ python: false });
    await student.page.focus("#editor .cm-content");
    await inPlayer("#count", /step [1-9]/).waitFor();
    assert.ok(await student.page.evaluate(() => document.activeElement!.matches(".cm-content")));
    await inPlayer("#play", "Pause").click();
    assert.equal(await inPlayer("#play").textContent(), "Play");
  });

  test("nobody can act in the example, or ask why", async () => {
    await inPlayer("g.device").click();
    assert.deepEqual(
      await Promise.all(
        ["#undo", "#menu", "#show-why", ".mark"].map((selector) => inPlayer(selector).isVisible()),
      ),
      [false, false, false, false],
    );
  });

  test(
    "the example stands still for those who want less motion",
    { skip: isFirefox && "Playwright cannot ask Firefox for less motion" },
    async () => {
      await visit({ python: false }, "reduce");
      await inPlayer("#count", "step 0").waitFor();
      assert.equal(await inPlayer("#play").textContent(), "Play");
    },
  );

  test("a player that cannot be fetched is tried again on request", async (t) => {
    const context = await browser.newContext({ viewport: LAPTOP });
    t.after(() => context.close());
    await context.addInitScript("delete Navigator.prototype.serviceWorker");
    await context.route("**/player.html*", (route) => route.abort());
    const address = `${server.address}course/#lecture=1`;
    const { page, player } = await Student.visit(context, address, { python: false });
    await page.getByText("The run cannot be loaded").waitFor();
    await context.unrouteAll();
    await page.click("#stage button");
    await player.locator("#count", { hasText: "step" }).waitFor();
  });
});

describe("with a program that gets stuck", () => {
  before(async () => {
    await visit({ python: true }, "reduce");
    await student.write(STUCK);
    await student.waitForPython();
  });
  after(() => assert.deepEqual(student.errors, []));

  test("a run opens at its failure with why in sight, does not repeat the verdict, and leaves the focus in the editor", async () => {
    await student.page.focus("#editor .cm-content");
    await runTo();
    assert.deepEqual(
      await findOutOfSight("#step", "#failure", "#network", "#why", "#more", "footer"),
      ["#failure"],
    );
    assert.ok(await student.page.evaluate(() => document.activeElement!.matches(".cm-content")));
  });

  test("a line of the chain leads to its step, and is marked in the editor", async () => {
    const line = inPlayer("#answer ul button", "wait_for_message");
    const step = await line.getAttribute("data-step");
    await student.chooseInPlayer("#first");
    await line.click();
    assert.equal(await inPlayer("#position").inputValue(), step);
    await student.page
      .locator(".marked-line:not(.faint)", { hasText: "wait_for_message" })
      .waitFor();
    assert.deepEqual(await findBarriersInPlayer(), []);
  });

  test("keys ask why of a value and of its message without leaving the step, and a button leads back to it", async () => {
    const [verdict, { keyboard }] = [await student.text("#verdict"), student.page];
    await inPlayer("#next").press("End");
    await keyboard.press("Shift+Y");
    await inPlayer("#menu button", "device 1").press("Enter");
    await inPlayer("#menu button", "Show its state").press("Enter");
    const position = await inPlayer("#position").inputValue();
    await inPlayer("#state button", "secrets").press("Enter");
    await inPlayer("#why", "self._secrets.update").waitFor();
    await keyboard.press("y");
    await inPlayer("#question", "sent").waitFor();
    assert.equal(await inPlayer("#position").inputValue(), position);
    await inPlayer("#answer button.row").press("Enter");
    assert.notEqual(await inPlayer("#position").inputValue(), position);
    await inPlayer("#why-return").press("Enter");
    await keyboard.press("Backspace");
    await inPlayer("#question", "secrets").waitFor();
    assert.deepEqual(
      [await inPlayer("#position").inputValue(), await student.text("#verdict")],
      [position, verdict],
    );
  });

  test("a click on a mark or on a message asks why", async () => {
    await inPlayer("#position").fill("4");
    await inPlayer("g.arrived.pill").click();
    await inPlayer("#question", "message").waitFor();
    await inPlayer(".mark").click();
    await inPlayer("#question", "at device").waitFor();
  });

  test("without the chain, the line at which a device waits is marked, and stepping moves the mark", async () => {
    await inPlayer("#answer").press("Escape");
    await student.page.keyboard.press("End");
    await lineNote("device 0 waits here forever").and(student.page.locator(".failure")).waitFor();
    assert.match(await student.text(".marked-line"), /wait_for_message/);
    await student.chooseInPlayer("#first");
    await inPlayer("#next").click();
    await lineNote(/device \d sends here/).waitFor();
    assert.match(await student.text(".marked-line"), /medium\.send/);
  });

  test("a phone has one picture at a time", async () => {
    await student.page.setViewportSize(PHONE);
    await inPlayer("#switch button", "Space-time").click();
    assert.deepEqual(await findOutOfSight("#step", "#network", "#spacetime", "#switch", "footer"), [
      "#network",
    ]);
    await student.page.setViewportSize(LAPTOP);
  });

  test("a message that matters is lost by a click, and the run goes on from there", async () => {
    await inPlayer("g.flying.pill").click();
    assert.deepEqual(await findBarriersInPlayer(), []);
    await inPlayer("#menu button", "Lose").click();
    await inPlayer("#step", "is lost").waitFor();
    assert.match((await inPlayer("#count").textContent()) ?? "", /step [12] of/);
    await waitForNewRun();
  });

  test("keys pick a message, and the list is still at hand", async () => {
    await runTo(3);
    await inPlayer("#next").press("x");
    await student.page.keyboard.press("Enter");
    await student.page.locator("#verdict", { hasText: "You chose to deliver" }).waitFor();
    await waitForNewRun();
    await inPlayer("#choices :focus").waitFor();
    await student.page.emulateMedia({ colorScheme: "dark" });
    assert.deepEqual(await findBarriersInPlayer(), []);
  });

  for (const [offer, sign] of [
    ["Cut: device 0 – device 1", "Restore: device 0 – device 1"],
    ["Crash: device 2", "device 2 (crashed)"],
  ])
    test(`the list shows what has come of “${offer}”`, async () => {
      await student.chooseInPlayer("#first");
      await inPlayer(`#choices [aria-label="${offer}"]`).press("Space");
      await inPlayer(`#choices [aria-label="${sign}"]`).or(inPlayer("#choices li", sign)).waitFor();
      await waitForNewRun();
    });

  test("the menu of a crashed device has only what is possible", async () => {
    await student.player.locator("g.device").nth(2).click({ button: "right" });
    await inPlayer("#menu [data-kind=restart]").waitFor();
    assert.equal(await student.player.locator("#menu :is([data-kind=crash], .refused)").count(), 0);
    assert.deepEqual(await findBarriersInPlayer(), []);
    await student.page.keyboard.press("Escape");
  });

  test("a right click on a link opens its menu", async () => {
    await student.chooseInPlayer("#first");
    await student.player.locator("g.link").first().dispatchEvent("contextmenu");
    assert.equal(await inPlayer("#menu [data-kind=cut]").innerText(), "Cut");
    await student.page.keyboard.press("Escape");
  });

  test("a partition is typed, and a button heals it", async () => {
    await student.chooseInPlayer("#first");
    await inPlayer(".typing input").pressSequentially("partition 0 1 | 2");
    await inPlayer(".typing input").press("Enter");
    await waitForVerdict("You separated device 2 from devices 0 and 1");
    await inPlayer('#choices [aria-label="Heal: device 0 – device 2"]').press("Space");
    await student.page.locator("#verdict", { hasText: "You healed the network" }).waitFor();
    await waitForNewRun();
  });

  const waitForVerdict = async (hasText: string) => {
    await student.page.locator("#verdict", { hasText }).waitFor();
    await waitForNewRun();
  };

  test("a loop around a device is a partition, the menu heals it, Ctrl+Z takes that back, and Ctrl+Y does it again", async () => {
    await runTo(1);
    const [{ x, y, width, height }, { mouse }] = [
      (await inPlayer("g.device").boundingBox())!,
      student.page,
    ];
    await mouse.move(x + 1.5 * width, y + height / 2);
    await mouse.down();
    for (let turn = 0; turn < 6; turn += 0.5)
      await mouse.move(
        x + width * (0.5 + Math.cos(turn)),
        y + height * (0.5 + 0.8 * Math.sin(turn)),
      );
    await mouse.up();
    await waitForVerdict("You separated device 0 from devices 1 and 2");
    await student.chooseInPlayer("#heal");
    await waitForVerdict("You healed the network");
    await inPlayer("#next").press("Control+z");
    await waitForVerdict("You undid “heal the network”");
    await inPlayer("#next").press("Control+y");
    await waitForVerdict("You redid “heal the network”");
  });

  test("keys choose the sides of a partition", async () => {
    await runTo(1);
    await inPlayer("#more").press("Enter");
    assert.deepEqual(await findBarriersInPlayer(), []);
    for (const key of ["ArrowDown", "Enter"]) await student.page.keyboard.press(key);
    assert.deepEqual(await findBarriersInPlayer(), []);
    for (const key of ["ArrowDown", "Space", "Enter"]) await student.page.keyboard.press(key);
    await waitForVerdict("You separated device 1 from devices 0 and 2");
  });

  test("the end of a run does not repeat the verdict", async () => {
    await student.type("--lecture 0 --algorithm PingPong --type async --devices 3");
    const player = await student.playerFrame();
    await player.press("#next", "End");
    assert.match(await student.text("#verdict"), /properties hold/);
    assert.doesNotMatch(await player.innerText("#headline.end"), /properties hold/);
  });

  test("a live run waits at its last step, until it is ended", async () => {
    await student.begin(`${RUN} --live`);
    await waitForVerdict("The run is live");
    await inPlayer("#next").press("End");
    assert.match((await inPlayer("#sentence").textContent()) ?? "", /until you act/);
    await student.chooseInPlayer("#live:text('End run')");
    await waitForVerdict("You ended the live run");
  });

  test("Ctrl+Enter in the player checks the program", async () => {
    await inPlayer("#next").press("Control+Enter");
    await student.page.waitForSelector("#stop");
    await student.waitForEnd();
  });

  test("nothing can be done to a run while the next one is made", async () => {
    await runTo(3);
    await student.write(`${STUCK}\nfor _ in iter(int, 1):\n    pass\n`);
    await student.begin(RUN);
    await inPlayer("g.device").click();
    await inPlayer("#menu [aria-disabled=true]", "Crash").click({ force: true });
    assert.match(await student.text("#verdict"), /Running/);
  });
});

/**
 * Playing the network, as far as only a browser can show it; the rest is in
 * tests/framework/ui/website/test_playing.py.
 */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { launch, serve, SITE } from "./browser.js";
import { LAPTOP, Student } from "./student.js";

const [browser, server] = [await launch(), await serve({ course: SITE })];
after(() => browser.close().finally(server.close));
const student = await Student.visit(
  await browser.newContext({ viewport: LAPTOP, reducedMotion: "reduce" }),
  `${server.address}course/#lecture=0`,
);
await student.waitForPython();

test("the list of actions opens on Resume and Release, however many messages it has", async () => {
  const { player } = student;
  await student.type("--lecture 0 --algorithm PingPong --type async --devices 40 --seed 1");
  await (await student.playerFrame()).locator("#position").fill("39");
  await student.chooseInPlayer("#act");

  async function actAndReopenList(label: string, focusedKind: string): Promise<void> {
    const oldFrame = await student.playerFrame();
    await player.locator(`#choices [aria-label^="${label}"]`).last().click();
    while (!oldFrame.isDetached()) await student.page.waitForEvent("framedetached");
    await student.playerFrame();
    await student.chooseInPlayer("#act");
    await student.chooseInPlayer("#act");
    assert.equal(await player.locator("#choices :focus").getAttribute("data-kind"), focusedKind);
  }

  await actAndReopenList("Hold back", "release");
  await actAndReopenList("Pause: device 9", "resume");
  const refusal = player.locator("#choices [data-kind=pick].refused");
  assert.match((await refusal.textContent()) ?? "", /device 9 is paused/);
  await actAndReopenList("Resume", "release");
  await actAndReopenList("Release", "pick");
  assert.doesNotMatch(await player.locator("#choices").innerText(), /held back/);
  assert.deepEqual(student.errors, []);
});

test("a paused device and a held message get no verdict until they are let go", async () => {
  /** Choose an action from the player's list, and wait for a verdict with a tone and a text. */
  async function act(label: string, tone: string, hasText: RegExp): Promise<void> {
    const player = await student.playerFrame();
    if (await player.isHidden("#choices")) await student.chooseInPlayer("#act");
    await player.locator(`#choices [aria-label^="${label}"]`).first().click();
    await student.page
      .locator(`#verdict[data-tone=${tone}]`, { hasText })
      .waitFor({ timeout: 300_000 });
  }

  for (const [fault, repair] of [
    ["Pause: device 1", "Resume"],
    ["Hold back", "Release"],
  ] as const) {
    await student.type("--lecture 0 --algorithm PingPong --type async --seed 1");
    await (await student.playerFrame()).locator("#position").fill("1");
    await act(fault, "open", new RegExp(`waits? for a message.*try ${repair}`));
    await (await student.playerFrame()).locator("#next").press("End");
    await act(repair, "good", /Finished/);
  }
  assert.deepEqual(student.errors, []);
});

// This comes last, since it leaves a broken program in the editor.
test("a run that a search has found goes on with its own program, although that was edited", async () => {
  assert.match(
    await student.type("explore --lecture 0 --algorithm PingPong --losses 1"),
    /Deadlock: devices 0 and 2 wait/,
  );

  await student.page.focus("#editor .cm-content");
  await student.page.keyboard.type("no Python ");
  assert.match(await student.type("--lecture 0 --algorithm PingPong"), /invalid syntax/);

  await student.chooseInPlayer("#first");
  await student.chooseInPlayer("#act");
  await student.player.locator('#choices [aria-label="Crash: device 2"]').click();
  await student.page
    .locator("#verdict", { hasText: "You crashed device 2" })
    .waitFor({ timeout: 300_000 });
  assert.match(
    await student.text("#said"),
    /Deadlock: .* forever.*the program may still be correct/i,
  );

  await student.player.locator("#next").press("End");
  await student.page.keyboard.press("y");
  await student.player.locator("#why", { hasText: "Device 2 crashes" }).waitFor();
  assert.deepEqual(student.errors, []);
});

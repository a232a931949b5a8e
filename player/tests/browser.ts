/** A real browser for the tests of a file: `PAGE=run.html CHROMIUM=/usr/bin/chromium npm test`. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before } from "node:test";
import { chromium, type Browser, type Page } from "playwright-core";

const browserPath = process.env.CHROMIUM ?? "/usr/bin/chromium";
const quiet = ["--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync",
  "--no-first-run"];

/** The page of a deadlock of Maekawa's algorithm. */
export const deadlock = process.env.PAGE ?? "";
export const skip = !existsSync(browserPath) || !existsSync(deadlock) ? "no browser, or no page in PAGE" : false;
export const folder = mkdtempSync(join(tmpdir(), "player-"));
export let page: Page;
let browser: Browser | undefined;
const errors: string[] = [];

before(async () => {
  if (skip) return;
  browser = await chromium.launch({ executablePath: browserPath, args: quiet });
  page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("request", (request) => { if (!request.url().startsWith("file:")) errors.push(request.url()); });
});
after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

export function assertNothingFailed(): void {
  assert.deepEqual(errors, []);
}

/** Load a page anew, also where only the link within it is another one. */
export async function open(file: string): Promise<void> {
  await page.goto("about:blank");
  await page.goto(`file://${file}`);
}

export async function press(...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

export function python(...words: string[]): void {
  const own = resolve("../.venv/bin/python"); // where the tests have installed the packages
  execFileSync(existsSync(own) ? own : "python3", words, { cwd: "..", env: { ...process.env, PYTHONHASHSEED: "0" } });
}

/** Starts a browser for the tests of one file. Run them with `PAGE=run.html CHROMIUM=/usr/bin/chromium npm test`. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before } from "node:test";
import { chromium, type Browser, type Page } from "playwright-core";

import type { Story } from "../src/description";
import { unpack } from "../src/packing";

const browserPath = process.env.CHROMIUM ?? "/usr/bin/chromium";
const BROWSER_FLAGS = [
  "--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run",
];

/** The page of a deadlock of Maekawa's algorithm. */
export const deadlockPage = process.env.PAGE ?? "";
export const skip = !existsSync(browserPath) || !existsSync(deadlockPage) ? "no browser, or no page in PAGE" : false;
export const tempFolder = mkdtempSync(join(tmpdir(), "player-"));
export let page: Page;
let browser: Browser | undefined;
const errors: string[] = [];

before(async () => {
  if (skip) return;
  browser = await chromium.launch({ executablePath: browserPath, args: BROWSER_FLAGS });
  page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("request", (request) => {
    if (!request.url().startsWith("file:")) errors.push(request.url());
  });
});
after(async () => {
  await browser?.close();
  rmSync(tempFolder, { recursive: true });
});

/** Assert that no page has thrown an error or requested anything but local files. */
export function assertNothingFailed(): void {
  assert.deepEqual(errors, []);
}

/** Load a page from scratch, even if only the fragment of its address differs from the current one. */
export async function open(file: string): Promise<void> {
  await page.goto("about:blank");
  await page.goto(`file://${file}`);
}

export async function press(...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

export async function readText(selector: string): Promise<string> {
  return (await page.textContent(selector))!;
}

/** Return the story that is embedded in the open page. */
export async function readStory(): Promise<Story> {
  const data = JSON.parse(await readText("#run"));
  return unpack<Story>(data.story);
}

/** Run Python in the project's root folder, with the virtual environment of the Python tests if there is one. */
export function runPython(...args: string[]): void {
  const venvPython = resolve("../../.venv/bin/python");
  const command = existsSync(venvPython) ? venvPython : "python3";
  execFileSync(command, args, { cwd: "../..", env: { ...process.env, PYTHONHASHSEED: "0" } });
}

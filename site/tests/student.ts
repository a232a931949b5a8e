/** A student at the site: what the tests do again and again. */

import { readFileSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BrowserContext, Frame, FrameLocator, Page } from "playwright-core";
import { PROJECT } from "./browser.js";

export const LAPTOP = { width: 1366, height: 768 };
export const PROJECTOR = { width: 1280, height: 720 };
/** A screen of 1920 × 1080 at scale 2. */
export const ENLARGED = { width: 960, height: 540 };
export const PHONE = { width: 390, height: 844 };
const PATIENCE = { timeout: 900_000 };

export const inProject = (path: string): string => readFileSync(join(PROJECT, path), "utf8");

/** Return the given file with the reference solution behind it: one file, as a student has it. */
export function solved(lecture: number): string {
  const names = (_: string, list: string) => Array.from(list.matchAll(/(\w+) as (\w+)/g), (found) => `${found[2]} = ${found[1]}`).join("\n");
  return `${inProject(`exercises/exercise${lecture}.py`)}\nimport types\ngiven = types.SimpleNamespace(**globals())\n` +
    inProject(`tests/solutions/exercise${lecture}.py`).replace(/^import exercises\.\w+ as given$/m, "")
      .replace(/^from exercises\.\w+ import (\([^)]*\)|.*)$/gm, names);
}

export class Student {
  /** The exceptions of the page. */
  readonly errors: string[] = [];

  private constructor(readonly page: Page) {
    page.on("pageerror", (error) => this.errors.push(error.message));
    page.on("dialog", (dialog) => dialog.accept());
  }

  /** Open an address in a new tab. Without `python` the browser is one that cannot run it, which is much quicker. */
  static async visit(context: BrowserContext, address: string, { python = true } = {}): Promise<Student> {
    const student = new Student(await context.newPage());
    if (!python) await student.page.addInitScript("delete WebAssembly.Suspending");
    await student.page.goto(address);
    await student.page.waitForSelector("body[data-ready]");
    return student;
  }

  get player(): FrameLocator {
    return this.page.frameLocator("#player");
  }

  async text(selector: string): Promise<string> {
    return (await this.page.textContent(selector)) ?? "";
  }

  async waitForPython(): Promise<void> {
    await this.page.waitForSelector("body[data-python=ready]", PATIENCE);
  }

  async waitForEnd(): Promise<void> {
    await this.page.waitForSelector("#stop", { state: "hidden", ...PATIENCE });
  }

  async goTo(lecture: number): Promise<void> {
    if (await this.page.isVisible("#home")) await this.page.click("#home");
    await this.page.click(`#lectures a[href="#lecture=${lecture}"]`);
    await this.page.waitForSelector(`body[data-lecture="${lecture}"] #workplace`);
  }

  /** Choose an item of the menu beside Run. */
  async chooseToRun(item: string): Promise<void> {
    await this.page.press("#run-menu", "Enter");
    await this.page.press(item, "Enter");
  }

  /** Choose an item of the player's More menu. */
  async chooseInPlayer(item: string): Promise<void> {
    await this.player.locator("#more").click();
    await this.player.locator(item).click();
  }

  /** The frame of the player, once it is the only one. */
  async playerFrame(): Promise<Frame> {
    await this.page.waitForFunction(() => document.querySelectorAll("#stage iframe").length === 1 && document.getElementById("player"));
    return (await (await this.page.$("#player"))!.contentFrame())!;
  }

  /** Open a file with a program. */
  async write(source: string): Promise<void> {
    const file = join(await mkdtemp(join(tmpdir(), "site-")), "program.py");
    await writeFile(file, source);
    await this.page.setInputFiles("#chosen", file);
    await this.page.waitForFunction(() => !(document.getElementById("chosen") as HTMLInputElement).value);
  }

  /** Press a button, and wait until Python has done its work. */
  async press(selector: string): Promise<void> {
    await this.page.click(selector);
    await this.waitForEnd();
  }

  /** Begin a command by the command line. */
  async begin(command: string): Promise<void> {
    await this.page.evaluate((typed) => {
      (document.getElementById("command") as HTMLInputElement).value = typed;
      (document.getElementById("typed") as HTMLFormElement).requestSubmit();
    }, command);
  }

  /** Do a command; return its verdict. */
  async type(command: string): Promise<string> {
    await this.begin(command);
    await this.waitForEnd();
    return this.text("#verdict");
  }
}

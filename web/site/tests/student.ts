/** Drives the site as a student would. All browser tests share these steps. */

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
const LONG_TIMEOUT = { timeout: 900_000 };

export function readProjectFile(path: string): string {
  return readFileSync(join(PROJECT, path), "utf8");
}

/** Return a lecture's template followed by its reference solution, as one file like a student's. */
export function buildSolution(lecture: number): string {
  const template = readProjectFile(`exercises/exercise${lecture}.py`);
  // The solution imports from the template, which is now in the same file.
  const solution = readProjectFile(`tests/solutions/exercise${lecture}.py`)
    .replace(/^import exercises\.\w+ as (\w+)$/m, "$1 = given")
    .replace(/^from exercises\.\w+ import (\([^]*?^\)|.*)$/gm, (_, names) => assignAliases(names));
  return `${template}\nimport types\ngiven = types.SimpleNamespace(**globals())\n${solution}`;
}

/** Turn each `name as alias` of a Python import into the statement `alias = name`. */
function assignAliases(importedNames: string): string {
  const matches = importedNames.matchAll(/(\w+) as (\w+)/g);
  return Array.from(matches, ([, name, alias]) => `${alias} = ${name}`).join("\n");
}

export class Student {
  /** The messages of the page's uncaught exceptions. */
  readonly errors: string[] = [];

  private constructor(readonly page: Page) {
    page.on("pageerror", (error) => this.errors.push(error.message));
    page.on("dialog", (dialog) => dialog.accept());
  }

  /**
   * Open a URL in a new tab. With `python: false`, the page cannot load Python, which saves time.
   */
  static async visit(
    context: BrowserContext,
    address: string,
    { python = true } = {},
  ): Promise<Student> {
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
    await this.page.waitForSelector("body[data-python=ready]", LONG_TIMEOUT);
  }

  async waitForEnd(): Promise<void> {
    await this.page.waitForSelector("#stop", { state: "hidden", ...LONG_TIMEOUT });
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
    await this.page.waitForFunction(
      () =>
        document.querySelectorAll("#stage iframe").length === 1 &&
        document.getElementById("player"),
    );
    return (await (await this.page.$("#player"))!.contentFrame())!;
  }

  /** Put a program into the editor, by opening it as a file. */
  async write(source: string): Promise<void> {
    const file = join(await mkdtemp(join(tmpdir(), "site-")), "program.py");
    await writeFile(file, source);
    await this.page.setInputFiles("#chosen", file);
    await this.page.waitForFunction(
      () => !(document.getElementById("chosen") as HTMLInputElement).value,
    );
  }

  /** Press a button, and wait until Python has done its work. */
  async press(selector: string): Promise<void> {
    await this.page.click(selector);
    await this.waitForEnd();
  }

  /** Submit a command in the command input, without waiting for its end. */
  async begin(command: string): Promise<void> {
    await this.page.evaluate((typed) => {
      (document.getElementById("command") as HTMLInputElement).value = typed;
      (document.getElementById("typed") as HTMLFormElement).requestSubmit();
    }, command);
  }

  /** Run a command, and return its verdict. */
  async type(command: string): Promise<string> {
    await this.begin(command);
    await this.waitForEnd();
    return this.text("#verdict");
  }
}

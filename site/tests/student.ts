/** A student at the site: what the tests do again and again. */

import { readFileSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BrowserContext, FrameLocator, Page } from "playwright-core";
import { PROJECT } from "./browser.js";

export const LAPTOP = { width: 1366, height: 768 };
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
    await this.page.selectOption("#lecture", String(lecture));
    await this.page.waitForSelector(`body[data-lecture="${lecture}"]`);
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

/** No work is lost: first the rules, on a storage in memory, and then the page. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test, type TestContext } from "node:test";
import { deflateRawSync } from "node:zlib";
import type { Browser, BrowserContext, Frame, Page } from "playwright-core";
import { isNamedAfter, readProgramFile } from "../src/work/files.js";
import { createLink, readProgramFromLink } from "../src/work/link.js";
import { isRewritten, mergeWithTemplate } from "../src/work/merge.js";
import { readStoredProgram, type StorageIncident, StudentProgram } from "../src/work/program.js";
import { getCoursePrefix, PrefixedStorage } from "../src/work/storage.js";
import { VersionStore } from "../src/work/versions.js";
import { findBarriers } from "./accessibility.js";
import { launch, serve, SITE, type Server } from "./browser.js";
import { readProjectFile, LAPTOP, Student } from "./student.js";

const FILE = "exercise1.py";
const TEMPLATE = "import a\n\n\ndef run():\n    todo()\n\n\nLIMIT = 1\n";
const NEWER = TEMPLATE.replace("LIMIT = 1", "LIMIT = 2");
const EDITED = TEMPLATE.replace("todo()", "mine()");
const MINUTE = 60_000;
const longProgram = (word: string) =>
  Array.from({ length: 100 }, (_, line) => `${word}_${line} = 0\n`).join("");

/** A browser's storage in memory, with a capacity in characters. */
class MemoryStorage {
  readonly values = new Map<string, string>();
  constructor(public capacity = Infinity) {}
  get length() {
    return this.values.size;
  }
  get used() {
    return [...this.values.values()].join("").length;
  }
  key = (index: number) => [...this.values.keys()][index] ?? null;
  getItem = (key: string) => this.values.get(key) ?? null;
  removeItem = (key: string) => void this.values.delete(key);
  clear = () => this.values.clear();
  setItem(key: string, value: string) {
    if (this.used - (this.getItem(key)?.length ?? 0) + value.length > this.capacity)
      throw new Error("full");
    this.values.set(key, value);
  }
}

/** Open the program as a new tab would. It gets no storage events, so tests synchronize it. */
function openTab(memory: MemoryStorage, source = TEMPLATE) {
  const courseStorage = new PrefixedStorage(() => memory, getCoursePrefix("http://host/a/"));
  const legacyStorage = new PrefixedStorage(() => memory, "program:");
  const stores = { courseStorage, legacyStorage, versions: new VersionStore(courseStorage) };
  const incidents: StorageIncident[] = [];
  const program = new StudentProgram(stores, FILE, source, (incident) => incidents.push(incident));
  program.synchronize();
  return Object.assign(program, {
    incidents,
    stored: () => readStoredProgram(stores, FILE),
    texts: () => program.versions.map(({ text }) => text),
  });
}

function createStorageWithWork(text = EDITED): MemoryStorage {
  const memory = new MemoryStorage();
  openTab(memory).edit(text);
  return memory;
}

describe("two tabs", () => {
  test("a key in a sleeping tab leaves the newer work, and becomes a version", () => {
    const memory = new MemoryStorage();
    const sleeping = openTab(memory);
    openTab(memory).edit(EDITED);
    sleeping.edit(` ${TEMPLATE}`);
    assert.deepEqual(
      [sleeping.text, openTab(memory).text, sleeping.texts(), sleeping.incidents],
      [EDITED, EDITED, [` ${TEMPLATE}`], ["conflict"]],
    );
  });

  test("tabs that take turns are told nothing", () => {
    const memory = new MemoryStorage();
    const tabs = [openTab(memory), openTab(memory), openTab(memory)];
    for (const program of [...tabs, ...tabs]) {
      program.synchronize();
      program.edit(`${program.text}x`);
    }
    assert.deepEqual(
      [openTab(memory).text, tabs.flatMap(({ incidents }) => incidents)],
      [`${TEMPLATE}xxxxxx`, []],
    );
  });

  test("of two changes at the same moment, the overwritten one becomes a version", () => {
    const [memory, lagging] = [new MemoryStorage(), new MemoryStorage()];
    const first = openTab(memory);
    first.edit(EDITED);
    openTab(lagging).edit("# the other\n");
    for (const [key, value] of lagging.values) memory.setItem(key, value);
    first.synchronize();
    assert.deepEqual(
      [first.text, first.texts(), first.incidents],
      ["# the other\n", [EDITED], ["conflict"]],
    );
  });
});

describe("versions", () => {
  test("a large deletion leaves a version, also when it is made key by key", () => {
    const program = openTab(createStorageWithWork(longProgram("a")));
    program.edit(`${longProgram("a")}last`);
    while (program.text) program.edit(program.text.slice(0, -1));
    assert.ok(program.texts().includes(`${longProgram("a")}last`));
    assert.ok(program.texts().length < 4);
  });

  test("pasting over the program leaves a version, and indenting it does not", () => {
    const program = openTab(createStorageWithWork(longProgram("a")));
    const indented = longProgram("a").replace(/^a/gm, "    a");
    program.edit(indented);
    program.edit(longProgram("other"));
    assert.deepEqual(
      program.versions.filter(({ reason }) => /deletion/.test(reason)).map(({ text }) => text),
      [indented],
    );
  });

  test("a day of typing leaves few versions, recent and old ones, and those with a reason", (context) => {
    let now = Date.now();
    context.mock.method(Date, "now", () => now);
    const program = openTab(createStorageWithWork());
    program.saveMilestone("Task 1 passed", "# passed\n");
    for (let minute = 0; minute < 600; minute++, now += MINUTE) program.edit(`${program.text}x`);
    const ages = program.versions
      .filter(({ reason }) => reason === "While typing")
      .map(({ time }) => (now - time) / MINUTE);
    assert.ok(ages.length < 20, String(ages));
    for (const age of [2, 10, 50, 250])
      assert.ok(
        ages.some((other) => age <= other && other < 3 * age),
        String(ages),
      );
    assert.ok(program.texts().includes("# passed\n"));
  });

  test("in a full storage old versions give way to the program, and nothing else does", () => {
    const memory = new MemoryStorage();
    memory.setItem("another application", longProgram("x"));
    const program = openTab(memory);
    for (const word of "abcd") program.replace(longProgram(word), "Before");
    memory.capacity = memory.used;
    program.edit(longProgram("d") + longProgram("e"));
    assert.deepEqual(
      [openTab(memory).text, memory.getItem("another application")],
      [longProgram("d") + longProgram("e"), longProgram("x")],
    );
    assert.deepEqual(openTab(memory).texts(), [longProgram("c"), longProgram("b")]);
  });

  test("a program that cannot fit costs no version, and is stored once there is room", () => {
    const memory = createStorageWithWork();
    const program = openTab(memory);
    program.replace(longProgram("a"), "Before");
    memory.capacity = memory.used;
    program.edit(longProgram("a").repeat(9));
    assert.deepEqual([program.hasUnsavedWork, openTab(memory).texts()], [true, [EDITED]]);
    memory.capacity = Infinity;
    program.synchronize();
    assert.deepEqual(
      [program.hasUnsavedWork, openTab(memory).text],
      [false, longProgram("a").repeat(9)],
    );
  });

  test("the student hears of it if there is no room for a program that was replaced", () => {
    const memory = createStorageWithWork(longProgram("a"));
    const program = openTab(memory);
    memory.capacity = memory.used + 100;
    program.replace(longProgram("b"), "Before");
    assert.deepEqual([program.incidents, program.texts()], [["storage full"], [longProgram("a")]]);
  });
});

describe("a newer template", () => {
  test("is simply there if the old one was not changed", () => {
    const memory = createStorageWithWork();
    openTab(memory).edit(TEMPLATE);
    const program = openTab(memory, NEWER);
    assert.deepEqual(
      [program.text, program.shouldOfferTemplate, program.stored()],
      [NEWER, false, null],
    );
  });

  test("is offered until it is declined, and a still newer one is offered again", () => {
    const memory = createStorageWithWork();
    const program = openTab(memory, NEWER);
    assert.deepEqual(
      [program.text, program.shouldOfferTemplate, program.baseTemplate],
      [EDITED, true, TEMPLATE],
    );
    program.declineTemplate();
    assert.deepEqual(
      [
        openTab(memory, NEWER).shouldOfferTemplate,
        openTab(memory, NEWER).hasOutdatedTemplate,
        openTab(memory, `${NEWER}#`).shouldOfferTemplate,
      ],
      [false, true, true],
    );
  });

  test("is offered again when taking it is undone, and an old tab does not offer the old one", () => {
    const memory = createStorageWithWork();
    const program = openTab(memory, NEWER);
    program.switchToCurrentTemplate(mergeWithTemplate(EDITED, TEMPLATE, NEWER).text, "Before");
    assert.deepEqual(
      [program.text, program.shouldOfferTemplate, openTab(memory).shouldOfferTemplate],
      [NEWER.replace("todo()", "mine()"), false, false],
    );
    program.edit(EDITED);
    assert.ok(program.shouldOfferTemplate);
  });

  test("counts as rewritten if many of its lines are gone, but not if some are corrected or many are added", () => {
    assert.deepEqual(
      [
        isRewritten(TEMPLATE + longProgram("old"), NEWER),
        isRewritten(TEMPLATE, NEWER),
        isRewritten(TEMPLATE, NEWER + longProgram("new")),
      ],
      [true, false, false],
    );
  });

  test("leaves the student's lines where both have changed them", () => {
    assert.deepEqual(mergeWithTemplate(EDITED, TEMPLATE, NEWER.replace("todo()", "todo(1)")), {
      text: NEWER.replace("todo()", "mine()"),
      conflictLines: [5],
    });
  });
});

describe("what is stored", () => {
  test("a course is the folder of its address", () => {
    const same = ["/~a/", "/~a/index.html", "/~a/?x=/b/", "/~a/#lecture=1", "/%7ea//"].map((path) =>
      getCoursePrefix(`http://host${path}`),
    );
    assert.equal(new Set(same).size, 1);
    for (const path of ["/", "/~a/b/", "/~ab/"])
      assert.ok(!getCoursePrefix(`http://host${path}`).startsWith(same[0]!));
  });

  test("a program of an earlier release opens, stays stored, and does not come back after starting again", () => {
    const memory = new MemoryStorage();
    memory.setItem(`program:${FILE}`, EDITED);
    const program = openTab(memory, NEWER);
    assert.deepEqual([program.text, program.shouldOfferTemplate], [EDITED, false]);
    program.switchToCurrentTemplate(NEWER, "Before");
    assert.deepEqual(
      [openTab(memory, NEWER).text, program.stored(), memory.getItem(`program:${FILE}`)],
      [NEWER, null, EDITED],
    );
  });

  test("what an earlier release stores later becomes a version, once", () => {
    const memory = createStorageWithWork();
    memory.setItem(`program:${FILE}`, "# later\n");
    const program = openTab(memory);
    assert.deepEqual(
      [program.text, program.texts(), program.incidents, openTab(memory).incidents],
      [EDITED, ["# later\n"], ["legacy program"], []],
    );
  });

  test("damaged values stop nothing", () => {
    for (const damage of [
      "",
      "{",
      "null",
      "7",
      "[]",
      '{"text":1}',
      '{"text":"x","clock":null,"passed":3,"template":{},"time":1e99}',
    ]) {
      const memory = createStorageWithWork();
      openTab(memory).replace("# more\n", "Before");
      for (const key of memory.values.keys()) memory.setItem(key, damage);
      openTab(memory, NEWER).edit(EDITED);
      assert.equal(openTab(memory, NEWER).text, EDITED);
    }
  });

  test("an open tab stores its work again when the storage is emptied", () => {
    const memory = createStorageWithWork();
    const program = openTab(memory);
    memory.clear();
    program.synchronize();
    assert.equal(openTab(memory).text, EDITED);
  });
});

describe("files and links", () => {
  const readBytes = (bytes: Uint8Array) =>
    readProgramFile(new File([new Uint8Array(bytes)], "own.py"));
  const readLink = (address: string) =>
    readProgramFromLink(new URLSearchParams(address.split("#")[1]));
  const oldLink = (text: string | Buffer) =>
    `#lecture=1&program=${deflateRawSync(text).toString("base64url")}`;

  test("a file is read as editors save it", async () => {
    const text = "# Søren\nx = 1\n";
    const wide = (start: string) => Buffer.from(start + text.replaceAll("\n", "\r\n"), "utf16le");
    for (const bytes of [
      Buffer.from(`\ufeff${text}`),
      Buffer.from(text.replaceAll("\n", "\r")),
      wide("\ufeff"),
      wide("\ufeff").swap16(),
      wide(""),
    ])
      assert.deepEqual(await readBytes(bytes), { text, isGuessed: false });
    assert.deepEqual(await readBytes(Buffer.from(text, "latin1")), { text, isGuessed: true });
  });

  test("a coding line is followed, and then says UTF-8", async () => {
    for (const [coding, letter] of [
      ["latin-1", "ø"],
      ["iso8859_2", "ř"],
      ["cp1251", "ш"],
    ])
      assert.equal(
        (
          await readBytes(
            Buffer.from(`#!/bin/python\n# -*- coding: ${coding} -*-\n"\xf8"`, "latin1"),
          )
        ).text,
        `#!/bin/python\n# -*- coding: utf-8 -*-\n"${letter}"`,
      );
  });

  test("a file that is binary, huge, empty or in an unknown encoding is refused", async () => {
    await assert.rejects(
      readBytes(Buffer.from("PK\x03\x04\x14\0\0\0\xff", "latin1")),
      /not a text file/,
    );
    await assert.rejects(readBytes(Buffer.alloc(600_000, "x")), /too large/);
    await assert.rejects(readBytes(Buffer.alloc(0)), /empty/);
    await assert.rejects(readBytes(Buffer.from("# coding: runes\n\xf8", "latin1")), /as runes/);
  });

  test("a copy of a file is named after it, and a file with a longer number is not", () => {
    assert.deepEqual(
      ["Exercise1 (2).py", "exercise1_mine.py", "exercise12.py"].map((name) =>
        isNamedAfter(name, FILE),
      ),
      [true, true, false],
    );
  });

  test("new and old links bring their program", async () => {
    const text = `${readProjectFile("exercises/exercise5.py")}# ø 🙂`;
    for (const address of [
      await createLink("http://host/", new URLSearchParams(), text),
      oldLink(text),
      `${oldLink(text)}).`,
    ])
      assert.equal(await readLink(address), text);
  });

  test("a link that is cut or changed never brings another program", async () => {
    const address = await createLink("http://host/", new URLSearchParams(), EDITED);
    for (let end = address.indexOf("&program"); end < address.length - 2; end++) {
      await assert.rejects(readLink(address.slice(0, end)), /damaged or cut/);
      assert.equal(
        await readLink(`${address.slice(0, end)}A${address.slice(end + 1)}`).catch(() => EDITED),
        EDITED,
      );
    }
  });

  test("a link has limits when it is made and when it is opened", async () => {
    for (const text of [randomBytes(30_000).toString("hex"), "x".repeat(600_000)])
      await assert.rejects(createLink("", new URLSearchParams(), text), /too long/);
    for (const bytes of [randomBytes(160_000), Buffer.alloc(5_000_000, "x")])
      await assert.rejects(readLink(oldLink(bytes)), /too long/);
  });
});

describe("the page", () => {
  let browser: Browser, context: BrowserContext, server: Server, elsewhere: Server;
  const sites: Record<string, string> = {};
  const pages = mkdtempSync(join(tmpdir(), "pages-"));
  before(async () => {
    [browser, server, elsewhere] = await Promise.all([
      launch(),
      serve(sites, { "access-control-allow-origin": "*" }),
      serve({ pages }),
    ]);
    context = await browser.newContext({ viewport: LAPTOP });
    await context.addInitScript(
      "delete WebAssembly.Suspending; delete Navigator.prototype.serviceWorker",
    );
  });
  after(async () => {
    await browser?.close();
    server?.close();
    elsewhere?.close();
  });

  /** Return the address of lecture 1 in a course that has stored nothing yet. */
  function newCourse(folder = `course${Object.keys(sites).length}`): string {
    sites[folder] = SITE;
    return `${server.address}${folder}/#lecture=1`;
  }
  async function visit(t: TestContext, address = newCourse()): Promise<Student> {
    const student = await Student.visit(context, address, { python: false });
    t.after(async () => {
      await student.page.close();
      assert.deepEqual(student.errors, []);
    });
    return student;
  }
  const waitForCode = (page: Page | Frame, text: string) =>
    page.waitForSelector(`#editor .cm-content:has-text("${text}")`);
  const waitForNotice = (page: Page | Frame, text: string) =>
    page.waitForSelector(`#notices p:has-text("${text}")`);
  const press = (page: Page | Frame, label: string) =>
    page.click(`:is(.work-menu, #notices, dialog) button:text-is("${label}"):visible >> nth=-1`);
  async function choose(page: Page | Frame, label: string): Promise<void> {
    await page.click("#file-menu");
    await press(page, label);
  }
  async function pressKeys(page: Page, ...pressed: string[]): Promise<void> {
    for (const key of pressed) await page.keyboard.press(key);
  }
  const findViolations = (page: Page) => findBarriers(page, "#notices, .work-menu, dialog[open]");

  test("a tab follows another, Undo does not take that back, and another course keeps apart", async (t) => {
    const address = newCourse();
    const [older, newer] = [
      await visit(t, address),
      await visit(t, address.replace("#", "index.html?x#")),
    ];
    await newer.write("# an hour of work\n");
    await older.page.bringToFront();
    await waitForCode(older.page, "an hour of work");
    await older.page.click("#editor .cm-content");
    await pressKeys(older.page, "Control+z", "Control+End", "y");
    await waitForCode(newer.page, "an hour of worky");
    assert.doesNotMatch(await (await visit(t)).text("#editor"), /an hour/);
  });

  test("opening a file asks, can be undone, and leaves a version that the keyboard restores", async (t) => {
    const student = await visit(t);
    const { page } = student;
    const questions: string[] = [];
    page.on("dialog", (dialog) => questions.push(dialog.message()));
    await student.write("# first\n");
    await page.setInputFiles("#chosen", {
      name: "demo (1).py",
      mimeType: "text/plain",
      buffer: Buffer.from("# second\n"),
    });
    await waitForCode(page, "second");
    assert.match(
      questions.join("|"),
      /^Judging by its name, demo \(1\).py belongs to lecture 0. Replace your exercise1.py[^|]*$/,
    );
    await page.click("#editor .cm-content");
    await pressKeys(page, "Control+z");
    await waitForCode(page, "first");
    await student.write("# third\n");
    await page.focus("#file-menu");
    await pressKeys(page, "Enter", "Escape", "ArrowDown", "ArrowDown", "ArrowDown", "Enter");
    assert.match(await student.text(".work-listing"), /− # third\+ # first/);
    assert.deepEqual(await findViolations(page), []);
    await page.focus("dialog[open] .main");
    await pressKeys(page, "Enter");
    await waitForCode(page, "first");
    await pressKeys(page, "Control+s");
    await waitForNotice(page, "saved in this browser");
    await student.write("\0\x01\x02");
    await waitForNotice(page, "not a text file");
  });

  test("a newer template is offered and merged", async (t) => {
    const source = readProjectFile(`exercises/${FILE}`);
    const memory = new MemoryStorage();
    openTab(memory, `${source}OLD = 1\n`).edit(`# mine\n${source}OLD = 1\n`);
    const { page } = await visit(t, newCourse("a"));
    await page.evaluate(
      (values) => values.forEach(([key, value]) => localStorage.setItem(key, value)),
      [...memory.values],
    );
    await page.reload();
    await press(page, "See what changed");
    assert.match((await page.textContent("del"))!, /OLD = 1/);
    await press(page, "Merge with my changes");
    await page.waitForSelector("[data-subject=template]", { state: "detached" });
    assert.ok(
      (await page.evaluate(() => Object.values(localStorage).join())).includes(
        `"text":${JSON.stringify(`# mine\n${source}`)}`,
      ),
    );
  });

  test("a rewritten template is not merged, and the program stays whole", async (t) => {
    const earlier = readProjectFile(`exercises/${FILE}`) + longProgram("old");
    const memory = new MemoryStorage();
    openTab(memory, earlier).edit(`# mine\n${earlier}`);
    const { page } = await visit(t, newCourse("a"));
    await page.evaluate(
      (values) => values.forEach(([key, value]) => localStorage.setItem(key, value)),
      [...memory.values],
    );
    await page.reload();
    await press(page, "See what changed");
    assert.doesNotMatch((await page.textContent(".work-dialog .work-buttons"))!, /Merge/);
    await page.click(".work-dialog .main");
    await page.waitForSelector("[data-subject=template]", { state: "detached" });
    assert.ok(
      (await page.evaluate(() => Object.values(localStorage).join())).includes(
        `"text":${JSON.stringify(`# mine\n${earlier}`)}`,
      ),
    );
  });

  test("a full storage is said to be, and leaving the page asks", async (t) => {
    const student = await visit(t);
    await student.page.evaluate(() => {
      Storage.prototype.setItem = () => {
        throw new DOMException("full", "QuotaExceededError");
      };
    });
    await student.write("# mine\n");
    await waitForNotice(student.page, "storage is full");
    assert.equal(await student.text("#kept"), "not saved");
    assert.ok(await student.page.evaluate(() => !!onbeforeunload));
  });

  test("in a sandbox work lasts while the page is open, and every button answers", async (t) => {
    writeFileSync(
      join(pages, "index.html"),
      `<iframe sandbox="allow-scripts" width="1300" height="700" src="${newCourse()}"></iframe>`,
    );
    const page = await context.newPage();
    t.after(() => page.close());
    await page.goto(`${elsewhere.address}pages/`);
    const frame = page.frames()[1]!;
    await waitForNotice(frame, "Nothing can be saved");
    await frame.click("#editor .cm-content");
    await pressKeys(page, "Control+Home", "#", "q", "q");
    for (const lecture of ["0", "1"]) {
      await frame.click("#home");
      await frame.click(`#lectures a[href="#lecture=${lecture}"]`);
      await frame.waitForSelector(`body[data-lecture="${lecture}"]`);
    }
    await choose(frame, "Save as file");
    await press(frame, "Copy the program");
    assert.match(await frame.inputValue("dialog[open] textarea"), /^#qq/);
    await press(frame, "Close");
    await press(frame, "Open in its own tab");
    const address = await frame.inputValue("dialog[open] textarea");
    await press(frame, "Close");
    await choose(frame, "Start over");
    await press(frame, "Start over");
    await choose(frame, "Start over");
    await waitForNotice(frame, "the same as the template");
    const own = await visit(t, address);
    await own.page.click("#editor .cm-content");
    await pressKeys(own.page, "Control+Home");
    await waitForCode(own.page, "#qq");
  });
});

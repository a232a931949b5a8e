/** The site on any web server: types, caches, new editions, neighbours, and no network. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import type { BrowserContext, Page } from "playwright-core";
import { isFirefox, findProgram, launch, SITE } from "./browser.js";
import { LAPTOP, Student } from "./student.js";

type Files = Record<string, Buffer | string>;

const browser = await launch();
after(() => browser.close());

const CACHE_FOR_A_YEAR = { "cache-control": "max-age=31536000" };
const NO_PYTHON = { python: false };
const FILES_WITH_EDITION_NAME = ["index.html", "worker.js", "course.json"];
const names: string[] = JSON.parse(readFileSync(join(SITE, "files.json"), "utf8")).slice(1);
const FIRST: Files = Object.fromEntries(
  names.map((name) => [name, readFileSync(join(SITE, name))]),
);
const course = JSON.parse(String(FIRST["course.json"]));
const LAST: number = course.lectures.at(-1).number;
const LECTURE = `lectures/${LAST}.json`;
const SECOND_VERSION = "2".repeat(16);

/** The next edition: its style and its last lecture say "second". */
const SECOND = ((): Files => {
  const files: Files = {
    ...FIRST,
    "site.css": `${FIRST["site.css"]}body{--edition:second}`,
    [LECTURE]: JSON.stringify({ ...JSON.parse(String(FIRST[LECTURE])), source: "# second" }),
  };
  const digest = (content: Buffer | string) =>
    `${createHash("sha256").update(content).digest("base64url")}=`;
  const changes = [
    [course.version, SECOND_VERSION],
    ...["site.css", LECTURE].map((name) => [digest(FIRST[name]!), digest(files[name]!)]),
  ];
  for (const name of FILES_WITH_EDITION_NAME)
    for (const [old, next] of changes)
      files[name] = String(files[name])
        .replaceAll(old, next)
        .replaceAll(old.slice(0, 16), next.slice(0, 16));
  return files;
})();

/** The essentials of the first release: a page whose service worker answers from any cache. */
const RELEASED: Files = {
  "index.html": `<body data-ready=true>released<script>fetch("course.json").then((answer) => answer.json())
    .then(({ version }) => navigator.serviceWorker.register("offline.js?" + version))</script>`,
  "course.json": '{"version": "old"}',
  "offline.js": `oninstall = (event) => event.waitUntil(caches.open(location.search)
      .then((cache) => cache.addAll(["./", "course.json"])).then(() => skipWaiting()));
    onactivate = (event) => event.waitUntil(clients.claim());
    onfetch = (event) => event.respondWith(caches.match(event.request, { ignoreSearch: true })
      .then((stored) => (stored && !event.request.url.endsWith("/course.json") ? stored : fetch(event.request))));`,
};

async function listenOnFreePort(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/**
 * A web server behind a cache that keeps every response forever, by its URL. It knows few content
 * types, and compresses texts.
 */
class Host {
  address = "";
  isDown = false;
  /** The files that were asked for. */
  requestedFiles: string[] = [];

  private constructor(
    readonly sites: Record<string, Files>,
    readonly context: BrowserContext,
  ) {}

  static async start(
    t: TestContext,
    sites: Record<string, Files>,
    headers: Record<string, string> = CACHE_FOR_A_YEAR,
  ): Promise<Host> {
    const host = new Host(sites, await browser.newContext({ viewport: LAPTOP }));
    const cached = new Map<string, Buffer | string | undefined>();
    const server = createServer(({ url = "" }, response) => {
      if (host.isDown) return void response.destroy();
      const path = url.slice(1).split("?")[0]!;
      const folder = Object.keys(sites).findLast((name) => `${path}/`.startsWith(name)) ?? "";
      const name = path.slice(folder.length) || "index.html";
      const content = cached.get(url) ?? sites[folder]?.[name];
      cached.set(url, content);
      host.requestedFiles.push(name);
      if (content === undefined) return void response.writeHead(404).end();
      const type = { html: "text/html", css: "text/css", js: "text/javascript" }[
        name.split(".").pop()!
      ];
      const encoding = type
        ? { "content-type": type, "content-encoding": "gzip", vary: "accept-encoding, cookie" }
        : name.endsWith(".xz") && { "content-encoding": "xz" };
      response
        .writeHead(200, { ...encoding, ...headers })
        .end(type ? gzipSync(content, { level: 1 }) : content);
    });
    host.address = `http://127.0.0.1:${await listenOnFreePort(server)}/`;
    t.after(async () => {
      await host.context.close();
      server.close().closeAllConnections();
    });
    return host;
  }

  visit(path = "a/"): Promise<Student> {
    return Student.visit(this.context, this.address + path, NO_PYTHON);
  }

  /** Visit a course, and stay until it is stored. */
  async visitUntilStored(path = "a/"): Promise<Student> {
    const student = await this.visit(path);
    await waitUntil(() =>
      student.page.evaluate(() =>
        navigator.serviceWorker.controller?.scriptURL.startsWith(
          new URL("offline.js", location.href).href,
        ),
      ),
    );
    return student;
  }
}

async function waitUntil(isTrue: () => Promise<unknown>): Promise<void> {
  for (const end = Date.now() + 60_000; !(await isTrue().catch(() => false));) {
    assert.ok(Date.now() < end, `it never came true: ${isTrue}`);
    await sleep(50);
  }
}

/** Let a page look for a new edition until it offers one. */
const waitForUpdateOffer = ({ page }: Student) =>
  waitUntil(() =>
    page.evaluate(
      () => dispatchEvent(new Event("online")) && document.getElementById("edition") !== null,
    ),
  );
const readStyleEdition = ({ page }: Student) =>
  page.evaluate(() => getComputedStyle(document.body).getPropertyValue("--edition") || "first");
const listCachedUrls = (page: Page) =>
  page.evaluate(async () =>
    (await Promise.all((await caches.keys()).map(async (name) => (await caches.open(name)).keys())))
      .flat()
      .map(({ url }) => url),
  );
const blockServiceWorker = (host: Host) =>
  host.context.addInitScript(
    "for (const [owner, name] of [[navigator, 'serviceWorker'], [window, 'caches']]) Object.defineProperty(owner, name, { get() { throw new Error('blocked'); } })",
  );

/** Return the edition of the style and that of the last lecture. */
async function readEditions(student: Student): Promise<string[]> {
  await student.goTo(LAST);
  await student.page.waitForSelector(".cm-line", { state: "attached" });
  return [
    await readStyleEdition(student),
    (await student.text(".cm-content")) === "# second" ? "second" : "first",
  ];
}

/** Start a web server on a free port, and return its address. */
async function startServer(t: TestContext, command: (port: number) => string[]): Promise<string> {
  const probe = createServer();
  const port = await listenOnFreePort(probe);
  await once(probe.close(), "close");
  const [name, ...words] = command(port);
  const server = spawn(name!, words, { stdio: "ignore" });
  t.after(() => server.kill());
  await waitUntil(() => fetch(`http://127.0.0.1:${port}/`));
  return `http://127.0.0.1:${port}/`;
}

test("nginx serves the site from a subfolder, and each large file once", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "nginx-"));
  chmodSync(folder, 0o755);
  cpSync(SITE, join(folder, "www/course"), { recursive: true });
  const address = await startServer(t, (port) => {
    const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
      (kind) => `${kind}_temp_path ${folder}/${kind};`,
    );
    writeFileSync(
      join(folder, "nginx.conf"),
      `daemon off; master_process off; pid ${folder}/pid; events {}
      http { include /etc/nginx/mime.types; default_type application/octet-stream; gzip on; gzip_types *; gzip_comp_level 1;
        add_header cache-control no-store; access_log ${folder}/access.log; ${temporary.join(" ")}
        server { listen 127.0.0.1:${port}; root ${folder}/www; } }`,
    );
    return [
      findProgram("nginx"),
      "-p",
      folder,
      "-e",
      join(folder, "error.log"),
      "-c",
      join(folder, "nginx.conf"),
    ];
  });
  const context = await browser.newContext();
  t.after(() => context.close().then(() => rmSync(folder, { recursive: true, force: true })));
  const student = await Student.visit(context, `${address}course`);
  await student.page.waitForSelector("body[data-python=ready], body[data-python=broken]", {
    timeout: 300_000,
  });
  assert.match(await student.text("#python"), /ready/);
  await waitUntil(() => student.page.evaluate(() => navigator.serviceWorker.controller !== null));
  const requestedFiles: string[] = readFileSync(join(folder, "access.log"), "utf8").match(
    /(?<=GET \/course\/)[^? ]+/g,
  )!;
  assert.deepEqual(
    requestedFiles.filter((name) => name.endsWith(".xz")).sort(),
    names.filter((name) => name.endsWith(".xz")),
  );
  assert.ok(
    requestedFiles.indexOf("framework.zip.xz") < requestedFiles.indexOf("offline.js"),
    "storing waits for Python",
  );
});

test("after one visit every file is there without a network, also from a server that adds to pages", async (t) => {
  const served = Object.fromEntries(
    names.map((name) => [
      name,
      name.endsWith(".html") ? Buffer.from(`${FIRST[name]}<!-- added -->`) : FIRST[name]!,
    ]),
  );
  const host = await Host.start(t, { "a/": served }, { "cache-control": "no-store" });
  await (await host.visitUntilStored()).page.close();
  host.isDown = true;
  const student = await host.visit("a/index.html?from=mail");
  assert.deepEqual(await readEditions(student), ["first", "first"]);
  await student.player.locator("svg").first().waitFor();
  const sizes = await student.page.evaluate(
    (files) => Promise.all(files.map(async (name) => (await (await fetch(name)).blob()).size)),
    names,
  );
  assert.deepEqual(
    sizes,
    names.map((name) => served[name]!.length),
  );
});

test("a new edition passes caches of a year, whole, and an open page keeps its own", async (t) => {
  const host = await Host.start(t, { "a/": FIRST });
  const early = await host.visitUntilStored();
  [host.sites["a/"], host.requestedFiles] = [SECOND, []];
  await waitForUpdateOffer(early);
  const downloaded = new Set(host.requestedFiles.filter((name) => name !== "offline.js"));
  assert.deepEqual(
    [...downloaded].sort(),
    [...FILES_WITH_EDITION_NAME, LECTURE, "site.css"].sort(),
  );
  const late = await host.visit();
  // If the old service worker finds the edition before the open page does, the next visit installs
  // the new one.
  await waitUntil(() =>
    late.page.evaluate(
      (version) => navigator.serviceWorker.controller?.scriptURL.endsWith(version),
      SECOND_VERSION,
    ),
  );
  assert.deepEqual(
    [await readEditions(late), await readEditions(early)],
    [
      ["second", "second"],
      ["first", "first"],
    ],
  );
  await early.page.close();
  await late.page.reload();
  await waitUntil(
    async () =>
      (await listCachedUrls(late.page)).filter((address) => address.includes(LECTURE)).length === 1,
  );
});

test("an upload that is half done is not taken, and does not spoil the edition", async (t) => {
  const host = await Host.start(t, { "a/": FIRST });
  await (await host.visitUntilStored()).page.close();
  [host.sites["a/"], host.requestedFiles] = [{ ...SECOND, [LECTURE]: FIRST[LECTURE]! }, []];
  const student = await host.visit();
  await waitUntil(async () => host.requestedFiles.filter((name) => name === LECTURE).length >= 3);
  assert.deepEqual(await readEditions(await host.visit()), ["first", "first"]);
  assert.equal(await student.page.locator("#edition").count(), 0);
  host.sites["a/"] = SECOND;
  await waitForUpdateOffer(student);
  assert.deepEqual(await readEditions(await host.visit()), ["second", "second"]);
});

test("files that were changed by hand arrive with a version that was", async (t) => {
  const host = await Host.start(t, { "a/": FIRST });
  const early = await host.visitUntilStored();
  host.sites["a/"] = {
    ...FIRST,
    "site.css": SECOND["site.css"]!,
    [LECTURE]: SECOND[LECTURE]!,
    "course.json": JSON.stringify({ ...course, version: "mine" }),
  };
  await waitForUpdateOffer(early);
  assert.deepEqual(await readEditions(await host.visit()), ["second", "second"]);
});

test("without a service worker the next visit has the new edition, and an open page takes nothing of it", async (t) => {
  const host = await Host.start(t, { "a/": FIRST });
  await blockServiceWorker(host);
  const early = await host.visit();
  [host.sites["a/"], host.requestedFiles] = [SECOND, []];
  await early.page.click(`#lectures a[href="#lecture=${LAST}"]`);
  await early.page
    .getByText(/reload the page/i)
    .first()
    .waitFor();
  await waitForUpdateOffer(early);
  const late = await host.visit(`a/#lecture=${LAST}`);
  await waitUntil(
    async () =>
      (await readStyleEdition(late)) === "second" &&
      (await late.text(".cm-content")) === "# second",
  );
  assert.doesNotMatch(late.page.url(), /\?/);
});

test("a page of the first release gives way to the new site with its program after a reload", async (t) => {
  const host = await Host.start(t, { "a/": RELEASED }, { "cache-control": "no-cache" });
  const student = await host.visitUntilStored(`a/#lecture=${LAST}`);
  await student.page.evaluate(
    (file) => localStorage.setItem(`program:${file}`, "# mine"),
    course.lectures.at(-1).file,
  );
  host.sites["a/"] = FIRST;
  // A browser would look for a new service worker by itself, but at an address that the cache on
  // the way knows.
  await student.page.evaluate(async () => {
    await navigator.serviceWorker.register("offline.js?later");
    await new Promise((resolve) => (navigator.serviceWorker.oncontrollerchange = resolve));
  });
  await student.page.reload();
  await waitUntil(async () => (await student.text(".cm-content")) === "# mine");
  assert.equal(student.page.url(), `${host.address}a/#lecture=${LAST}`);
});

test("a course in a folder of another one keeps apart from it", async (t) => {
  const host = await Host.start(t, { "a/": FIRST, "a/inner/": SECOND });
  await (await host.visitUntilStored()).page.close();
  await (await host.visitUntilStored("a/inner/")).page.close();
  host.isDown = true;
  assert.deepEqual(
    [await readEditions(await host.visit()), await readEditions(await host.visit("a/inner/"))],
    [
      ["first", "first"],
      ["second", "second"],
    ],
  );
});

test("an address without its last slash gets one, if the server adds none", async (t) => {
  const host = await Host.start(t, { "a/": FIRST });
  const page = await host.context.newPage();
  await page.addInitScript("delete WebAssembly.Suspending");
  await page.goto(`${host.address}a#lecture=${LAST}`, { waitUntil: "commit" });
  await page.waitForSelector(`body[data-lecture="${LAST}"]`);
});

test("a frame without an origin has the course if the server allows it, and else a link", async (t) => {
  const around = {
    "index.html": '<iframe sandbox="allow-scripts" src="/a/" width=1300 height=700></iframe>',
  };
  for (const [headers, shown] of [
    [{ "access-control-allow-origin": "*" }, "body[data-ready]"],
    [{}, "[role=alert] a"],
  ] as const) {
    const host = await Host.start(
      t,
      {
        "a/": {
          ...FIRST,
          "index.html": String(FIRST["index.html"]).replace(
            "<head>",
            "<head><script>delete WebAssembly.Suspending</script>",
          ),
        },
        "around/": around,
      },
      headers,
    );
    const page = await host.context.newPage();
    await page.goto(`${host.address}around/`);
    await page.frameLocator("iframe").locator(shown).waitFor();
  }
});

test("a page that is opened as a file says what it needs", async (t) => {
  const page = await browser.newPage();
  t.after(() => page.close());
  await page.goto(pathToFileURL(join(SITE, "index.html")).href);
  assert.match((await page.textContent("body"))!, /^[^.]* web server[^.]*\.$/);
});

test(
  "a browser without JavaScript is told so",
  { skip: isFirefox && "its driver cannot turn JavaScript off" },
  async (t) => {
    const page = await browser.newPage({ javaScriptEnabled: false });
    t.after(() => page.close());
    await page.goto(pathToFileURL(join(SITE, "index.html")).href);
    assert.match((await page.innerText("body")).trim(), /^[^.]* JavaScript[^.]*\.$/);
  },
);

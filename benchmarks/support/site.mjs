/**
 * The browser half of site.py: `node site.mjs VISITS FOLDER`.
 *
 * Serves the website in FOLDER over each simulated network, visits it with an empty cache, and
 * prints the figures of all visits as JSON, by network.
 */

import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { delimiter, extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const requireFromSite = createRequire(new URL("../../web/site/", import.meta.url));
const { chromium } = requireFromSite("playwright-core");

const NETWORKS = {
  unlimited: { bytesPerMs: Infinity, latencyMs: 0 },
  "10 Mbit/s, 20 ms": { bytesPerMs: 1250, latencyMs: 20 },
};
const PACKET_BYTES = 16_000;
/** A timer that fires late by up to this much does not reduce the bandwidth. */
const TIMER_SLACK_MS = 5;
const PYTHON_TIMEOUT_MS = 300_000;
const CONTENT_TYPES = {
  ".css": "text/css",
  ".html": "text/html",
  ".js": "text/javascript",
  ".mjs": "text/javascript",
  ".svg": "image/svg+xml",
};

/** A network link whose bandwidth all responses share. */
class SharedLink {
  bytesSent = 0;
  #busyUntil = 0;

  constructor({ bytesPerMs, latencyMs }) {
    this.bytesPerMs = bytesPerMs;
    this.latencyMs = latencyMs;
  }

  /** Write `content` to a response, packet by packet, as fast as the link allows. */
  async send(content, response) {
    for (let offset = 0; offset < content.length; offset += PACKET_BYTES) {
      const packet = content.subarray(offset, offset + PACKET_BYTES);
      const departure = Math.max(this.#busyUntil, performance.now() - TIMER_SLACK_MS);
      this.#busyUntil = departure + packet.length / this.bytesPerMs;
      const waitMs = this.#busyUntil - performance.now();
      if (waitMs > 0) await sleep(waitMs);
      this.bytesSent += packet.length;
      response.write(packet);
    }
  }
}

/** Serve a folder over a link, without compression. Return the server once it is listening. */
async function serve(folder, link) {
  const server = createServer(async (request, response) => {
    const { pathname } = new URL(request.url, "http://localhost");
    const file = join(folder, pathname.replace(/\/$/, "/index.html"));
    await sleep(link.latencyMs);
    if (!existsSync(file)) {
      response.writeHead(404).end();
      return;
    }
    const content = readFileSync(file);
    response.writeHead(200, {
      "content-type": CONTENT_TYPES[extname(file)] ?? "application/octet-stream",
      "content-length": content.length,
    });
    await link.send(content, response);
    response.end();
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return server;
}

/**
 * Record in the top frame's `window.readyAfterMs` when each part of the page first appears.
 *
 * This runs in the browser, in every frame. The diagram has a frame of its own, so all frames
 * report to the top one with messages.
 */
function recordReadyTimes() {
  const testsForPage = {
    text: () => document.getElementById("text")?.textContent.length > 100,
    editor: () => document.querySelector(".cm-line"),
    python: () => /ready/.test(document.getElementById("python")?.textContent),
  };
  const testsForDiagram = { diagram: () => document.querySelector("svg circle") };
  const pendingTests = window === top ? testsForPage : testsForDiagram;

  window.readyAfterMs = {};
  addEventListener("message", ({ data }) => {
    if (data?.readyPart) window.readyAfterMs[data.readyPart] ??= data.time - performance.timeOrigin;
  });

  const observer = new MutationObserver(() => {
    for (const [part, isReady] of Object.entries(pendingTests)) {
      if (!isReady()) continue;
      delete pendingTests[part];
      top.postMessage({ readyPart: part, time: performance.timeOrigin + performance.now() }, "*");
    }
  });
  observer.observe(document, { childList: true, subtree: true, characterData: true });
}

/** Open lecture 1 as a new student, and return the figures of that visit by their labels. */
async function visit(browser, folder, network) {
  const link = new SharedLink(network);
  const server = await serve(folder, link);
  const context = await browser.newContext({ viewport: { width: 1366, height: 768 } });
  await context.addInitScript(recordReadyTimes);
  const page = await context.newPage();

  await page.goto(`http://127.0.0.1:${server.address().port}/#lecture=1`, { waitUntil: "commit" });
  await page.waitForFunction(() => window.readyAfterMs?.python && window.readyAfterMs.diagram, null, {
    polling: 50,
    timeout: PYTHON_TIMEOUT_MS,
  });
  const bytesUntilPython = link.bytesSent;
  const readyAfterMs = await page.evaluate(() => window.readyAfterMs);
  // The service worker is ready once it has stored the website for offline use.
  await page.evaluate(async () => {
    await navigator.serviceWorker.ready;
  });

  await context.close();
  server.close();
  return {
    "text, s": readyAfterMs.text / 1000,
    "diagram, s": readyAfterMs.diagram / 1000,
    "editor, s": readyAfterMs.editor / 1000,
    "Python, s": readyAfterMs.python / 1000,
    "until Python is ready, MB": bytesUntilPython / 1e6,
    "until it works offline, MB": link.bytesSent / 1e6,
  };
}

/** Return the path of Chromium, from the variable CHROMIUM or else from the PATH. */
function findChromium() {
  const candidates = process.env.PATH.split(delimiter).map((folder) => join(folder, "chromium"));
  return process.env.CHROMIUM ?? candidates.find(existsSync);
}

const [visitCount, siteFolder] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: findChromium(),
  args: ["--disable-gpu", "--disable-background-networking"],
});
const visitsByNetwork = {};
for (const [name, network] of Object.entries(NETWORKS)) {
  visitsByNetwork[name] = [];
  for (let count = 0; count < Number(visitCount); count++) {
    visitsByNetwork[name].push(await visit(browser, siteFolder, network));
  }
}
await browser.close();
console.log(JSON.stringify(visitsByNetwork));

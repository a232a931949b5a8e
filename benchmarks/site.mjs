/** Visits sites in turns, each time as a new student, and prints what was measured as JSON: `node site.mjs TURNS FOLDER …`. */

import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { delimiter, extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const { chromium } = createRequire(new URL("../site/", import.meta.url))("playwright-core");

/** Bytes in a millisecond, and milliseconds until an answer begins. */
const NETWORKS = { "this machine": [Infinity, 0], "10 Mbit/s, 20 ms": [1250, 20] };
const PACKET = 16_000;
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".mjs": "text/javascript", ".svg": "image/svg+xml" };

/** Serve a folder, without compression, over one line that all answers share. */
async function serve(folder, [rate, delay]) {
  const line = { freeAt: 0, bytes: 0 };
  const server = createServer(async (request, response) => {
    const file = join(folder, new URL(request.url, "http://localhost").pathname.replace(/\/$/, "/index.html"));
    await sleep(delay);
    if (!existsSync(file)) return response.writeHead(404).end();
    const content = readFileSync(file);
    response.writeHead(200, { "content-type": TYPES[extname(file)] ?? "application/octet-stream", "content-length": content.length });
    for (let start = 0; start < content.length; start += PACKET) {
      const packet = content.subarray(start, start + PACKET);
      line.freeAt = Math.max(line.freeAt, performance.now() - 5) + packet.length / rate; // a late timer costs the line nothing
      if (line.freeAt > performance.now()) await sleep(line.freeAt - performance.now());
      line.bytes += packet.length;
      response.write(packet);
    }
    response.end();
  }).listen(0, "127.0.0.1");
  await new Promise((listening) => server.once("listening", listening));
  return { server, line };
}

/** In each frame: note when the text, the editor, the picture and Python are there. */
function watch() {
  const isThere = window === top ? {
    text: () => document.getElementById("text")?.textContent.length > 100,
    editor: () => document.querySelector(".cm-line"),
    Python: () => /ready/.test(document.getElementById("python")?.textContent),
  } : { picture: () => document.querySelector("svg circle") };
  window.seen = {};
  addEventListener("message", ({ data }) => data?.seen && (window.seen[data.seen] ??= data.at - performance.timeOrigin));
  new MutationObserver(() => {
    for (const [name, test] of Object.entries(isThere))
      if (test() && delete isThere[name]) top.postMessage({ seen: name, at: performance.timeOrigin + performance.now() }, "*");
  }).observe(document, { childList: true, subtree: true, characterData: true });
}

async function visit(browser, folder, network) {
  const { server, line } = await serve(folder, network);
  const context = await browser.newContext({ viewport: { width: 1366, height: 768 } });
  await context.addInitScript(watch);
  const page = await context.newPage();
  await page.goto(`http://127.0.0.1:${server.address().port}/#lecture=1`, { waitUntil: "commit" });
  await page.waitForFunction(() => window.seen?.Python, null, { polling: 50, timeout: 300_000 });
  const measured = { ...await page.evaluate(() => window.seen), "until Python": line.bytes };
  await page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  await context.close();
  server.close();
  return { ...measured, "until stored": line.bytes };
}

const [turns, ...folders] = process.argv.slice(2);
const executablePath = process.env.CHROMIUM ?? process.env.PATH.split(delimiter).map((folder) => join(folder, "chromium")).find(existsSync);
const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-background-networking"] });
const visits = {};
for (const [name, network] of Object.entries(NETWORKS)) {
  visits[name] = folders.map(() => []);
  for (let turn = 0; turn < Number(turns); turn++)
    for (const [place, folder] of folders.entries()) visits[name][place].push(await visit(browser, folder, network));
}
await browser.close();
console.log(JSON.stringify(visits));

/** A browser and a web server for the tests: `SITE=folder OWN_SITE=folder BROWSER=firefox npm test`.
 *
 * `SITE` has our course, and `OWN_SITE` tests/contract/own_course with `--lectures 42-44`.
 * `BROWSER` is `chromium` or `firefox`; `CHROMIUM` and `FIREFOX` name their programs, if these are not on the PATH. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter, join } from "node:path";
import { chromium, firefox, type Browser } from "playwright-core";

export const PROJECT = join(process.cwd(), "..");
export const SITE = process.env.SITE ?? "";
export const OWN_SITE = process.env.OWN_SITE ?? "";
export const isFirefox = process.env.BROWSER === "firefox";

const QUIET = ["--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"];
/** A frame in a process of its own gets the clicks on what has just moved over it; no person clicks that soon. */
const ONE_PROCESS = "--disable-site-isolation-trials";
const TYPES: Record<string, string> = { html: "text/html", css: "text/css", js: "text/javascript", json: "application/json", svg: "image/svg+xml" };

/** Return the first of some programs that is on the PATH. */
export function program(...names: string[]): string {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"];
  const found = names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
  if (!found) throw new Error(`${names[0]} is not installed`);
  return found;
}

export function launch(): Promise<Browser> {
  if (!existsSync(join(SITE, "course.json"))) throw new Error("SITE must name a folder that `exercise_runner.py site` has written");
  return isFirefox
    ? firefox.launch({ channel: "moz-firefox", executablePath: process.env.FIREFOX ?? program("firefox-esr", "firefox") })
    : chromium.launch({ executablePath: process.env.CHROMIUM ?? program("chromium", "google-chrome"), args: [...QUIET, ONE_PROCESS] });
}

export interface Server { address: string; close(): void }

/** Serve sites in subfolders of one host, by the names of these. */
export async function serve(sites: Record<string, string>, headers: Record<string, string> = {}): Promise<Server> {
  const server = createServer((request, response) => {
    const [, folder = "", ...path] = new URL(request.url!, "http://localhost").pathname.replace(/\/$/, "/index.html").split("/");
    const file = sites[folder] && join(sites[folder], ...path);
    if (!file || !statSync(file, { throwIfNoEntry: false })?.isFile()) return void response.writeHead(404).end();
    response.writeHead(200, { "content-type": TYPES[file.split(".").pop()!] ?? "application/octet-stream", ...headers });
    response.end(readFileSync(file));
  }).listen(0, "127.0.0.1");
  await new Promise((listening) => server.once("listening", listening));
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

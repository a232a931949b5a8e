/**
 * A browser and a web server for the tests: `SITE=folder OWN_SITE=folder BROWSER=firefox npm test`.
 *
 * `SITE` is a site of our course, and `OWN_SITE` one of tests/framework/data/own_course with
 * `--lectures 42-44`. `BROWSER` is `chromium` or `firefox`. If that program is not on the PATH, set
 * `CHROMIUM` or `FIREFOX` to its path.
 */

import { existsSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter, join } from "node:path";
import { chromium, firefox, type Browser } from "playwright-core";

export const PROJECT = join(process.cwd(), "..", "..");
export const SITE = process.env.SITE ?? "";
export const OWN_SITE = process.env.OWN_SITE ?? "";
export const isFirefox = process.env.BROWSER === "firefox";

const QUIET_FLAGS = [
  "--disable-gpu",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--no-first-run",
];
/**
 * A frame in a process of its own still gets the clicks on an element that has just moved over it.
 * No person clicks that soon, but a test does.
 */
const ONE_PROCESS = "--disable-site-isolation-trials";
const CONTENT_TYPES: Record<string, string> = {
  html: "text/html",
  css: "text/css",
  js: "text/javascript",
  json: "application/json",
  svg: "image/svg+xml",
};

/** Return the first of some programs that is on the PATH. */
export function findProgram(...names: string[]): string {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"];
  const candidates = names.flatMap((name) => folders.map((folder) => join(folder, name)));
  const path = candidates.find(existsSync);
  if (!path) throw new Error(`${names[0]} is not installed`);
  return path;
}

export function launch(): Promise<Browser> {
  if (!existsSync(join(SITE, "course.json")))
    throw new Error("SITE must name a folder that `exercise_runner.py site` has written");
  return isFirefox
    ? firefox.launch({
        channel: "moz-firefox",
        executablePath: process.env.FIREFOX ?? findProgram("firefox-esr", "firefox"),
      })
    : chromium.launch({
        executablePath: process.env.CHROMIUM ?? findProgram("chromium", "google-chrome"),
        args: [...QUIET_FLAGS, ONE_PROCESS],
      });
}

export interface Server {
  address: string;
  close(): void;
}

/** Serve some sites on one host. `sites` maps the name of each subfolder to a folder on disk. */
export async function serve(
  sites: Record<string, string>,
  headers: Record<string, string> = {},
): Promise<Server> {
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url!, "http://localhost");
    const [, folder = "", ...path] = pathname.replace(/\/$/, "/index.html").split("/");
    const file = sites[folder] && join(sites[folder], ...path);
    if (!file || !statSync(file, { throwIfNoEntry: false })?.isFile()) {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, {
      "content-type": CONTENT_TYPES[file.split(".").pop()!] ?? "application/octet-stream",
      ...headers,
    });
    response.end(readFileSync(file));
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

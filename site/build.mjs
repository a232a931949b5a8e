/** Builds the site's own files into the Python package; with --tests, the tests into build/. */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { build } from "esbuild";

const here = new URL(".", import.meta.url).pathname;
const source = `${here}src/`;

if (process.argv.includes("--tests")) {
  const tests = readdirSync(`${here}tests`).filter((name) => name.endsWith(".test.ts"));
  await build({ entryPoints: tests.map((name) => `${here}tests/${name}`), outdir: `${here}build`, bundle: true,
    platform: "node", format: "esm", outExtension: { ".js": ".mjs" }, external: ["playwright-core", "axe-core"] });
} else {
  const target = `${here}../emulators/export/site/`;
  const classic = { format: "iife", define: { "import.meta.url": "location.href" } };
  const bundles = await Promise.all([
    { entryPoints: { site: `${source}main.ts` }, splitting: true },
    { entryPoints: { worker: `${source}python/worker.ts` } },
    { entryPoints: { offline: `${source}offline/offline.ts`, arrival: `${source}offline/arrival.ts` }, ...classic },
  ].map((own) => build({ outdir: target, bundle: true, loader: { ".py": "text" }, minify: true, target: "es2022", format: "esm",
    legalComments: "none", metafile: true, write: false, logLevel: "warning", absWorkingDir: here, ...own })));
  const { "arrival.js": arrival, ...files } = withStableNames(bundles.flatMap(({ outputFiles }) => outputFiles));
  const preloads = Object.keys(files).filter((name) => name.startsWith("chunk")).map((name) => `<link rel="modulepreload" href="${name}">\n`);
  // The edition is filled in when a site is written. The scripts come before the style sheet, for which they would wait.
  files["index.html"] = readFileSync(`${source}index.html`, "utf8")
    .replace(/(?=<link rel="stylesheet")/, () => `<script id="edition"></script>\n<script>${arrival.trim()}</script>\n${preloads.join("")}`);
  files["licences.txt"] = licences(bundles.flatMap(({ metafile }) => Object.keys(metafile.inputs)));
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(target + name, text);
}

/** Return the texts of files by names without esbuild's hashes: an edition adds digests of its own, and Git sees a change. */
function withStableNames(outputs) {
  const names = new Map();
  for (const { path } of outputs) {
    const [, stem, ending] = /^(.*?)(?:-[A-Z0-9]{8})?(\.\w+)$/.exec(basename(path));
    if (ending === ".css" && stem !== "site") continue; // site.css has the style of all parts
    names.set(basename(path), [...names.values()].includes(stem + ending) ? `${stem}${names.size}${ending}` : stem + ending);
  }
  return Object.fromEntries(outputs.filter(({ path }) => names.has(basename(path))).map(({ path, text }) =>
    [names.get(basename(path)), text.replace(/(?<="\.\/)[\w.-]+(?=")/g, (name) => names.get(name) ?? name)]));
}

/** Return the licences of the packages that some source files belong to. */
function licences(inputs) {
  const packages = new Set(inputs.map((name) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(name)?.[1]));
  const notices = [...packages].filter(Boolean).sort().map((name) => {
    const licence = readdirSync(`${here}node_modules/${name}`).find((file) => /^licen[cs]e/i.test(file));
    const text = licence ? readFileSync(`${here}node_modules/${name}/${licence}`, "utf8").trim() : "MIT License";
    return `${name}\n\n${text}\n`;
  });
  return notices.join("\n\n");
}

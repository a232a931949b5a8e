/** Builds the site's own files into the Python package; with --tests, the tests into build/. */

import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const here = new URL(".", import.meta.url).pathname;
const source = `${here}src/`;

if (process.argv.includes("--tests")) {
  const tests = readdirSync(`${here}tests`).filter((name) => name.endsWith(".test.ts"));
  await build({ entryPoints: tests.map((name) => `${here}tests/${name}`), outdir: `${here}build`, bundle: true,
    platform: "node", format: "esm", outExtension: { ".js": ".mjs" }, external: ["playwright-core", "axe-core"] });
} else {
  const target = `${here}../emulators/page/site/`;
  mkdirSync(target, { recursive: true });
  const { metafile } = await build({ entryPoints: { site: `${source}main.ts`, worker: `${source}python/worker.ts`, offline: `${source}offline/offline.ts` },
    outdir: target, bundle: true, loader: { ".py": "text" }, minify: true, target: "es2022", format: "esm", legalComments: "none", metafile: true, logLevel: "warning" });
  copyFileSync(`${source}index.html`, `${target}index.html`);
  const packages = new Set(Object.keys(metafile.inputs).map((name) => /^node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(name)?.[1]));
  const notices = [...packages].filter(Boolean).sort().map((name) => {
    const licence = readdirSync(`${here}node_modules/${name}`).find((file) => /^licen[cs]e/i.test(file));
    const text = licence ? readFileSync(`${here}node_modules/${name}/${licence}`, "utf8").trim() : "MIT License";
    return `${name}\n\n${text}\n`;
  });
  writeFileSync(`${target}licences.txt`, notices.join("\n\n"));
}

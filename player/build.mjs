/** Builds the page into the Python package; with --tests, the tests into build/. */

import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const here = new URL(".", import.meta.url).pathname;
const source = (name) => readFileSync(`${here}src/${name}`, "utf8");

if (process.argv.includes("--tests")) {
  mkdirSync(`${here}build`, { recursive: true });
  const tests = readdirSync(`${here}tests`).filter((name) => name.endsWith(".test.ts"));
  await build({ entryPoints: tests.map((name) => `${here}tests/${name}`), outdir: `${here}build`, bundle: true,
    platform: "node", format: "esm", outExtension: { ".js": ".mjs" }, external: ["playwright-core", "axe-core"] });
} else {
  const dark = `color-scheme: dark;
  --paper: #14171c; --card: #1c2027; --ink: #eceff3; --soft: #a3acb8; --line: #2b313a; --lane: #3a424e;
  --inside: #b294ff; --good: #4fd0a0; --bad: #ff8672; --open: #f0c64e; --lit: #4a4320; --on-colour: #14171c;
  --device-0: #3598cf; --device-1: #dd8a19; --device-2: #3cc79c; --device-3: #f59bc8;
  --device-4: #89939d; --device-5: #d6bc62; --device-6: #6ee3f4; --device-7: #b3866b;`;
  const script = await build({ entryPoints: [`${here}src/main.ts`], bundle: true, minify: true, write: false,
    target: "es2022", format: "iife" });
  const sheets = ["style.css", "controls.css", "site.css", "site_pictures.css"].map(source).join("");
  const style = await build({ stdin: { contents: sheets.replaceAll("DARK", dark), loader: "css" },
    minify: true, write: false, supported: { nesting: false } });
  const digest = createHash("sha256");
  for (const name of readdirSync(`${here}src`).sort()) digest.update(source(name));
  const page = source("page.html").replace("STYLE", () => style.outputFiles[0].text.trim())
    .replace("SCRIPT", () => script.outputFiles[0].text.trim().replaceAll("</script", "<\\/script"));
  const target = `${here}../emulators/export/player.html`;
  writeFileSync(target, `${page.trimEnd()}\n<!-- built from player/src: ${digest.digest("hex").slice(0, 16)} -->\n`);
  console.log(`${target}: ${(page.length / 1000).toFixed(0)} kB`);
}

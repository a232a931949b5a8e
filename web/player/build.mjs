/**
 * Builds the player as a single HTML file, `emulators/views/export/player.html`.
 * With `--tests`, it bundles the tests into `build/` instead.
 */

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { buildPlayerPage } from "./page_builder.mjs";

const ROOT = import.meta.dirname;
const TEST_FOLDER = join(ROOT, "tests");
const TARGET = join(ROOT, "..", "..", "emulators", "views", "export", "player.html");

async function buildPage() {
  const page = await buildPlayerPage(join(ROOT, "src", "main.ts"));
  writeFileSync(TARGET, page);
  console.log(`${TARGET}: ${(Buffer.byteLength(page) / 1000).toFixed(1)} kB`);
}

async function buildTests() {
  const testNames = readdirSync(TEST_FOLDER).filter((name) => name.endsWith(".test.ts"));
  await build({
    entryPoints: testNames.map((name) => join(TEST_FOLDER, name)),
    outdir: join(ROOT, "build"),
    outExtension: { ".js": ".mjs" },
    bundle: true,
    platform: "node",
    target: "node26",
    format: "esm",
    external: ["playwright-core", "axe-core"],
  });
}

if (process.argv.includes("--tests")) await buildTests();
else await buildPage();

/**
 * Builds the site's page, scripts and player into the Python package, from where `site` copies
 * them. With --tests, it builds the tests into build/ instead.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "esbuild";
import { buildPlayerPage } from "../player/page_builder.mjs";

const ROOT = import.meta.dirname;
const OUTPUT_FOLDER = join(ROOT, "../../emulators/views/export/site");

const BANNER = "/* Generated from web/site/src by `npm run build`. Do not edit. */\n";

/** Matches the name of an output file, and leaves out the hash that esbuild gives to a chunk. */
const OUTPUT_NAME = /^(?<stem>.*?)(?:-[A-Z0-9]{8})?(?<extension>\.\w+)$/;
/** Matches the file name in an import such as "./editor-ABCD1234.js". */
const IMPORTED_NAME = /(?<="\.\/)[\w.-]+(?=")/g;
const PACKAGE_IN_PATH = /node_modules\/(?<name>(?:@[^/]+\/)?[^/]+)/;

async function buildTests() {
  const folder = join(ROOT, "tests");
  const testFiles = readdirSync(folder).filter((name) => name.endsWith(".test.ts"));
  await build({
    entryPoints: testFiles.map((name) => join(folder, name)),
    outdir: join(ROOT, "build"),
    bundle: true,
    platform: "node",
    target: "node26",
    format: "esm",
    outExtension: { ".js": ".mjs" },
    external: ["playwright-core", "axe-core"],
  });
}

async function buildSite() {
  const bundles = await Promise.all([
    bundle({ entryPoints: { site: "src/main.ts" }, splitting: true }),
    bundle({ entryPoints: { worker: "src/python/worker.ts" } }),
    // These two run as classic scripts, which have no `import.meta`.
    bundle({
      entryPoints: {
        offline: "src/offline/service_worker.ts",
        early: "src/offline/early_script.ts",
      },
      format: "iife",
      define: { "import.meta.url": "location.href" },
    }),
  ]);
  const outputFiles = bundles.flatMap((result) => result.outputFiles);
  const sourcePaths = bundles.flatMap((result) => Object.keys(result.metafile.inputs));

  const { "early.js": earlyScript, ...files } = removeHashes(outputFiles);
  for (const name of Object.keys(files)) files[name] = BANNER + files[name];
  const chunks = Object.keys(files).filter((name) => name.startsWith("chunk"));
  files["index.html"] = buildIndex(earlyScript, chunks);
  files["player.html"] = await buildPlayer();
  files["licences.txt"] = collectLicences(sourcePaths);

  rmSync(OUTPUT_FOLDER, { recursive: true, force: true });
  mkdirSync(OUTPUT_FOLDER, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(OUTPUT_FOLDER, name), text);
  }
}

/** Bundle some entry points in memory. `options` override the defaults for esbuild. */
function bundle(options) {
  return build({
    absWorkingDir: ROOT,
    outdir: OUTPUT_FOLDER,
    bundle: true,
    loader: { ".py": "text" },
    minify: true,
    target: "es2022",
    format: "esm",
    legalComments: "none",
    metafile: true,
    write: false,
    logLevel: "warning",
    ...options,
  });
}

/**
 * Return the text of each of esbuild's output files by its name, with the hashes removed from all
 * names and imports. An edition adds digests of its own, and stable names are easier on Git.
 */
function removeHashes(outputFiles) {
  const stableNames = new Map();
  for (const { path } of outputFiles) {
    const hashedName = basename(path);
    const { stem, extension } = OUTPUT_NAME.exec(hashedName).groups;
    const isTaken = Array.from(stableNames.values()).includes(stem + extension);
    const suffix = isTaken ? stableNames.size : "";
    stableNames.set(hashedName, `${stem}${suffix}${extension}`);
  }
  const files = {};
  for (const { path, text } of outputFiles) {
    const stableName = stableNames.get(basename(path));
    files[stableName] = text.replace(IMPORTED_NAME, (name) => stableNames.get(name) ?? name);
  }
  return files;
}

/** Return index.html with the early script inlined, and with a preload link for each chunk. */
function buildIndex(earlyScript, chunks) {
  const tags = [
    '<script id="edition"></script>', // filled in by emulators/teaching/handout/site_edition.py
    `<script>${earlyScript.trim()}</script>`,
    ...chunks.map((name) => `<link rel="modulepreload" href="${name}">`),
  ];
  const html = readFileSync(join(ROOT, "src/index.html"), "utf8");
  // A script that came after the style sheet would have to wait for it.
  const position = html.indexOf('<link rel="stylesheet"');
  return `${html.slice(0, position)}${tags.join("\n")}\n${html.slice(position)}`;
}

/** Return the page that plays a run in the site's frame. */
function buildPlayer() {
  const folder = join(ROOT, "src/player");
  const read = (name) => readFileSync(join(folder, name), "utf8");
  return buildPlayerPage(join(folder, "main.ts"), {
    extraStyle: read("frame.css") + read("pictures.css"),
    extraHtml: read("frame.html"),
  });
}

/** Return the licence notices of the npm packages that some source files belong to. */
function collectLicences(sourcePaths) {
  const packages = new Set();
  for (const path of sourcePaths) {
    const match = PACKAGE_IN_PATH.exec(path);
    if (match) packages.add(match.groups.name);
  }
  const sortedPackages = Array.from(packages).sort();
  return sortedPackages.map((name) => `${name}\n\n${readLicence(name)}\n`).join("\n\n");
}

/** Return the licence text of an npm package. Those of ours that have no such file are MIT. */
function readLicence(packageName) {
  const folder = join(ROOT, "node_modules", packageName);
  const file = readdirSync(folder).find((name) => /^licen[cs]e/i.test(name));
  return file ? readFileSync(join(folder, file), "utf8").trim() : "MIT License";
}

if (process.argv.includes("--tests")) {
  await buildTests();
} else {
  await buildSite();
}

/**
 * Builds the player as a single HTML file, `emulators/export/player.html`.
 * With `--tests`, it bundles the tests into `build/` instead.
 */

import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { minify } from "terser";
import { findInternalProperties } from "./internal_properties.mjs";

const ROOT = import.meta.dirname;
const SOURCE_FOLDER = join(ROOT, "src");
const TEST_FOLDER = join(ROOT, "tests");
const TARGET = join(ROOT, "..", "..", "emulators", "export", "player.html");

const STYLE_SHEETS = ["style.css", "controls.css"];
/** These stay nested, which is shorter, because every browser that can run the site understands that. */
const SITE_STYLE_SHEETS = ["site.css", "site_pictures.css"];
/**
 * The dark theme. It replaces `DARK` in style.css, which needs it twice: for the system's choice and for the user's.
 */
const DARK_THEME = `color-scheme: dark;
  --paper: #14171c; --card: #1c2027; --ink: #eceff3; --soft: #a3acb8; --line: #2b313a; --lane: #3a424e;
  --inside: #b294ff; --good: #4fd0a0; --bad: #ff8672; --open: #f0c64e; --lit: #4a4320; --on-colour: #14171c;
  --device-0: #3598cf; --device-1: #ee5cc4; --device-2: #6ee3f4; --device-3: #ffa0dc; --device-4: #84c0ff;`;

function readSource(name) {
  return readFileSync(join(SOURCE_FOLDER, name), "utf8");
}

async function bundleScript() {
  const entryPoint = join(SOURCE_FOLDER, "main.ts");
  const internalProperties = findInternalProperties(entryPoint, join(ROOT, "tsconfig.json"));
  const { outputFiles: [script] } = await build({
    entryPoints: [entryPoint],
    bundle: true,
    format: "iife",
    target: "es2022",
    charset: "utf8",
    minify: true,
    inject: [join(ROOT, "math_aliases.mjs")],
    mangleProps: new RegExp(`^(${internalProperties.join("|")})$`),
    write: false,
  });
  // Every report embeds the player, and terser saves a few percent that esbuild leaves.
  // The two options are safe because no getter has an effect, and only classes are called with `new`.
  const { code } = await minify(script.text, { ecma: 2020, compress: { passes: 3, pure_getters: true, unsafe_arrows: true } });
  return code.replaceAll("</script", "<\\/script");
}

async function bundleStyle(names, { nesting }) {
  const contents = names.map(readSource).join("").replaceAll("DARK", DARK_THEME);
  const { outputFiles: [style] } = await build({
    stdin: { contents, loader: "css" },
    charset: "utf8",
    minify: true,
    supported: { nesting },
    write: false,
  });
  return style.text.trim();
}

/** Return a digest of the sources, by which a Python test notices that the built page is out of date. */
function computeSourceDigest() {
  const hash = createHash("sha256");
  for (const name of readdirSync(SOURCE_FOLDER).sort()) hash.update(readSource(name));
  return hash.digest("hex").slice(0, 16);
}

async function buildPage() {
  const [script, ...styles] = await Promise.all([
    bundleScript(),
    bundleStyle(STYLE_SHEETS, { nesting: false }),
    bundleStyle(SITE_STYLE_SHEETS, { nesting: true }),
  ]);
  const template = readSource("page.html")
    .replace(/^ +/gm, "")
    .replace(/\n(?=<\/?(div|footer|h\d|header|main|meta|nav|p|section|table|ul)\b)/g, "") // Blocks need no space.
    .replace(/\b(aria-\w+|class|role|scope|tabindex)="([\w+-]+)"/g, "$1=$2")
    .trimEnd();
  // The replacements are functions, because `$` would have a special meaning in a string.
  const page = template.replace("STYLE", () => styles.join("")).replace("SCRIPT", () => script);
  const contents = `${page}\n<!-- built from web/player/src: ${computeSourceDigest()} -->\n`;
  writeFileSync(TARGET, contents);
  console.log(`${TARGET}: ${(Buffer.byteLength(contents) / 1000).toFixed(1)} kB`);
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

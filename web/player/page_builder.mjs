/** Bundles a player into a single HTML page. Both this folder's build and the site's use it. */

import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";

const SOURCE_FOLDER = join(import.meta.dirname, "src");

const STYLE_SHEETS = ["style.css", "controls.css"];
/**
 * The dark theme. It replaces `DARK` in style.css, which needs it twice: for the system's choice and for the user's.
 */
const DARK_THEME = `color-scheme: dark;
  --paper: #14171c; --card: #1c2027; --ink: #eceff3; --soft: #a3acb8; --line: #2b313a; --lane: #3a424e;
  --inside: #b294ff; --good: #4fd0a0; --bad: #ff8672; --open: #f0c64e; --lit: #4a4320; --on-colour: #14171c;
  --device-0: #3598cf; --device-1: #ee5cc4; --device-2: #6ee3f4; --device-3: #ffa0dc; --device-4: #84c0ff;`;

/** Return src/page.html with the script that starts at `entryPoint`, and with any further CSS and HTML. */
export async function buildPlayerPage(entryPoint, { extraStyle = "", extraHtml = "" } = {}) {
  const sharedStyle = STYLE_SHEETS.map(readSource).join("").replaceAll("DARK", DARK_THEME);
  const [script, ...styles] = await Promise.all([
    bundleScript(entryPoint),
    minifyStyle(sharedStyle, { nesting: false }),
    // This stays nested, which is shorter, because every browser that can run the site understands that.
    minifyStyle(extraStyle, { nesting: true }),
  ]);
  // The replacements are functions, because `$` would have a special meaning in a string.
  const template = minifyHtml(readSource("page.html").replace("EXTRA_HTML\n", () => extraHtml));
  const page = template.replace("STYLE", () => styles.join("")).replace("SCRIPT", () => script);
  return `${page}\n<!-- built from web/player/src: ${computeSourceDigest()} -->\n`;
}

function readSource(name) {
  return readFileSync(join(SOURCE_FOLDER, name), "utf8");
}

async function bundleScript(entryPoint) {
  const { outputFiles: [script] } = await build({
    entryPoints: [entryPoint],
    bundle: true,
    format: "iife",
    target: "es2022",
    charset: "utf8",
    minify: true,
    write: false,
  });
  return script.text.trim().replaceAll("</script", "<\\/script");
}

async function minifyStyle(contents, { nesting }) {
  const { outputFiles: [style] } = await build({
    stdin: { contents, loader: "css" },
    charset: "utf8",
    minify: true,
    supported: { nesting },
    write: false,
  });
  return style.text.trim();
}

function minifyHtml(html) {
  return html
    .replace(/^ +/gm, "")
    .replace(/\n(?=<\/?(div|footer|h\d|header|main|meta|nav|p|section|table|ul)\b)/g, "") // Blocks need no space.
    .replace(/\b(aria-\w+|class|role|scope|tabindex)="([\w+-]+)"/g, "$1=$2")
    .trimEnd();
}

/** Return a digest of the sources, by which a Python test notices that a built page is out of date. */
function computeSourceDigest() {
  const hash = createHash("sha256");
  for (const name of readdirSync(SOURCE_FOLDER).sort()) hash.update(readSource(name));
  return hash.digest("hex").slice(0, 16);
}

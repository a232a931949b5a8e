/** What axe-core finds in a page. */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type { Frame, Page } from "playwright-core";

const AXE = readFileSync(createRequire(join(process.cwd(), "x.js")).resolve("axe-core/axe.min.js"), "utf8");

/** Return the broken rules of a page or of some parts of it, each with an element. Frames are left out. */
export async function barriersIn(page: Page | Frame, parts = "html"): Promise<string[]> {
  await page.evaluate(`${AXE}; 0`);
  return page.evaluate(`axe.run(${JSON.stringify(parts)}, { iframes: false })
    .then(({ violations }) => violations.map(({ id, nodes }) => id + ": " + nodes[0].html.slice(0, 200)))`);
}

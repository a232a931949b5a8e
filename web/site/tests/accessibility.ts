/** Checks the accessibility of a page with axe-core. */

import { readFileSync } from "node:fs";
import type { Frame, Page } from "playwright-core";

export const AXE = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");

/** Return each rule that some parts of a page break, with an element. Frames are not checked. */
export async function findBarriers(page: Page | Frame, parts = "html"): Promise<string[]> {
  await page.evaluate(`${AXE}; 0`);
  return page.evaluate(`axe.run(${JSON.stringify(parts)}, { iframes: false })
    .then(({ violations }) => violations.map(({ id, nodes }) => id + ": " + nodes[0].html.slice(0, 200)))`);
}

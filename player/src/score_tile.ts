/** Puts the score of a game above the network, as `emulators/visualization/network/score_tile.py` does. */

import type { Tile } from "./board";
import type { Sheet } from "./sheet";

export function putScore(sheet: Sheet, score: Tile): void {
  const [left, top, width, height] = sheet.frame;
  sheet.put(score, left + (width - score.width) / 2, top);
  sheet.frame = [left, top + score.height, width, height - score.height];
}

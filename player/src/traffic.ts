/** Traffic: all messages on their way at one moment of simulated time, each where it is then. As in `emulators/visualization/network/traffic.py`. */

import type { Arrow, Story } from "./description";
import { wrapped } from "./diagram_labels";
import { textWidth } from "./drawing";
import { along, arrowHead } from "./link_layout";
import type { NetworkPicture } from "./network_layout";
import { type Box, movedInto, overlaps, type Piece, type Point, type Sheet, towards } from "./sheet";

const [MOST, MOST_WAYS, MOST_LABELS, FIRST, LAST, WIDEST_LABEL] = [300, 24, 4, 0.03, 0.97, 14];

/** Return what draws some messages at any time. One whose fate the story does not know gets as far as a lost one. */
export function trafficOf(picture: NetworkPicture, token: Piece["shapes"], { rows, pills }: Story, arrows: Arrow[]): (time: number) => Piece[] {
  const journeys = arrows.filter(({ destination }) => picture.centers[destination]).slice(0, MOST)
    .map((arrow) => [arrow, ...picture.links.course(arrow.source, arrow.destination)] as const);
  return (time) => {
    const spots = new Map<string, [Point, string]>();
    const pieces = journeys.flatMap(([{ source, start, end, fate }, way, reach]): Piece[] => {
      const [sent, arrives, ink] = [rows[start]!.time, rows[end ?? rows.length - 1]!.time, `device ${source}`];
      const share = Math.max(FIRST, Math.min(LAST, (time - sent) / Math.max(1, arrives - sent)) * (fate === "received" ? 1 : reach));
      const spot = along(way, share), head = arrowHead(towards(spot, along(way, share + 0.02), 0.7), spot, 1.3).flat();
      if (share < LAST) spots.set(wrapped(rows[start]!.text, WIDEST_LABEL, 1)[0] ?? "", [spot, ink]);
      return [{ shapes: journeys.length > MOST_WAYS ? [] : [{ kind: "curve", at: way.flat(), ink, width: 0.09, opacity: 0.3 }] },
        pills[start]?.holds ? { shapes: token, at: spot } : { shapes: [{ kind: "polygon", at: head, ink: "surface", fill: ink, width: 0.06 }] }];
    });
    return [...labelsOf(spots, picture.sheet), ...pieces];
  };
}

function labelsOf(spots: Map<string, [Point, string]>, sheet: Sheet): Piece[] {
  const taken: Box[] = [];
  return [...spots].slice(0, MOST_LABELS).flatMap(([text, [[x, y], ink]]): Piece[] => {
    const width = textWidth(text) + 0.5, box = movedInto([x - width - 0.7, y - 0.7, width, 1.4], sheet.frame);
    if (!text || !sheet.isFree(box) || taken.some((other) => overlaps(box, other))) return [];
    taken.push(box);
    return [{ shapes: [{ kind: "box", at: [...box, 0.4], ink, fill: "surface", width: 0.07, opacity: 0.9 },
      { kind: "text", at: [box[0] + width / 2, box[1] + 0.7], ink, text, anchor: "middle" }] }];
  });
}

/** The network of the page is that of the window, shape by shape. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import type { Board, LaneBoard, Pill } from "../src/board";
import type { RunningTimer } from "../src/description";
import { fitTable, LaneTable } from "../src/lane_table";
import type { Flight } from "../src/link_layout";
import { NetworkPicture } from "../src/network_layout";
import { type Packed, unpacked } from "../src/packing";
import type { Piece, Point } from "../src/sheet";
import { folder, python, skip } from "./browser";

interface Case { given: Packed; size: Point; flights: Flight[]; timers?: RunningTimer[]; time?: number; pieces: Piece[] }

const looks = ({ shapes, device, row }: Piece) => [device ?? -1, row ?? -1, ...shapes.map(({ kind, ink, fill, text, bold, width, opacity }) =>
  [kind, ink || "", fill || "", text || "", !!bold, width ?? 0.1, opacity ?? 1].join())].join(" ");
const numbers = ({ shapes, at, start }: Piece) => [...(at ?? [0, 0]), ...(start ?? []), ...shapes.flatMap((shape) => shape.at)];

if (!skip) python("-m", "tests.framework.visualization.networks", `${folder}/networks.json`, `${folder}/tables.json`);
const casesIn = <T>(name: string): T[] => JSON.parse(readFileSync(`${folder}/${name}`, "utf8"));

function assertSamePieces(pieces: Piece[], wanted: Piece[]): void {
  assert.deepEqual(pieces.map(looks), wanted.map(looks));
  for (const [place, piece] of wanted.entries()) {
    const found = numbers(pieces[place]!);
    assert.ok(numbers(piece).every((value, at) => Math.abs(value - found[at]!) < 0.02), looks(piece));
  }
}

test("the page lays the network out as the window does", { skip }, () => {
  for (const { given, size, flights, timers = [], time = 0, pieces } of casesIn<Case>("networks.json")) {
    const [board, pills] = unpacked<[Board, Pill[]]>(given);
    const picture = new NetworkPicture(board, size, flights, (row) => pills[row]!, pills.length, 2, false);
    assertSamePieces([...picture.sheet.back, ...picture.rings(timers, time), ...picture.sheet.front], pieces);
  }
});

test("the page lays the table of the lecture view out as the window does", { skip }, () => {
  for (const { given, card: [width, height], pieces } of casesIn<{ given: Packed; card: Point; pieces: Piece[] }>("tables.json")) {
    const board = unpacked<LaneBoard>(given);
    const { em, table } = fitTable(board, width, height, 16, 16)!;
    const { sheet } = new LaneTable(board, table, height / em, 2);
    assertSamePieces([...sheet.back, ...sheet.front], pieces);
  }
});

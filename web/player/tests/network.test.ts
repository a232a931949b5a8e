/** The page draws the same network as the window, shape by shape. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import type { Board, LaneBoard, Pill } from "../src/board";
import type { RunningTimer } from "../src/description";
import type { Shape } from "../src/drawing";
import type { Size } from "../src/geometry";
import { fitTable, LaneTable } from "../src/lane_table";
import { NetworkPicture } from "../src/network_layout";
import { type Packed, unpack } from "../src/packing";
import type { Piece } from "../src/sheet";
import { drawTimerRings } from "../src/timer_rings";
import { runPython, skip, tempFolder } from "./browser";

/** A network that Python has laid out. `given` has its board and its pills. */
interface NetworkCase {
  given: Packed;
  size: Size;
  flights: [source: number, destination: number, row: number][];
  timers?: RunningTimer[];
  time?: number;
  pieces: Piece[];
}

/** A table that Python has laid out, in a card of some size in pixels. `given` is its board. */
interface TableCase {
  given: Packed;
  card: Size;
  pieces: Piece[];
}

/** The device that is selected in all of Python's cases. */
const SELECTED_DEVICE = 2;
const TOLERANCE = 0.02;
const NETWORKS_FILE = `${tempFolder}/networks.json`;
const TABLES_FILE = `${tempFolder}/tables.json`;

if (!skip) runPython("-m", "tests.framework.views.visualization.networks", NETWORKS_FILE, TABLES_FILE);

function readCases<Case>(file: string): Case[] {
  return JSON.parse(readFileSync(file, "utf8"));
}

function formatStyle({ kind, ink, fill, text, bold = false, width = 0.1, opacity = 1 }: Shape): string {
  return [kind, ink, fill, text, bold, width, opacity].join();
}

/** Return everything about a piece except its coordinates, with the defaults filled in. */
function formatPiece({ shapes, device, row }: Piece): string {
  return [device ?? -1, row ?? -1, ...shapes.map(formatStyle)].join(" ");
}

function listCoordinates({ shapes, at, start }: Piece): number[] {
  return [at ?? [0, 0], start ?? [], ...shapes.map((shape) => shape.at)].flat();
}

function assertSamePieces(actual: Piece[], expected: Piece[]): void {
  assert.deepEqual(actual.map(formatPiece), expected.map(formatPiece));
  for (const [index, piece] of expected.entries()) {
    const coordinates = listCoordinates(actual[index]!);
    const expectedCoordinates = listCoordinates(piece);
    const isClose = expectedCoordinates.every((value, position) => Math.abs(value - coordinates[position]!) < TOLERANCE);
    assert.ok(isClose, formatPiece(piece));
  }
}

test("the page lays the network out as the window does", { skip }, () => {
  for (const { given, size, flights, timers = [], time = 0, pieces } of readCases<NetworkCase>(NETWORKS_FILE)) {
    const [board, pills] = unpack<[Board, Pill[]]>(given);
    const picture = new NetworkPicture(board, size, {
      messagesInTransit: flights.map(([source, destination, row]) => ({ source, destination, row })),
      getPill: (row) => pills[row]!,
      rowCount: pills.length,
      selectedDevice: SELECTED_DEVICE,
      mergesBroadcasts: false,
    });
    const { background, foreground } = picture.sheet;
    assertSamePieces([...background, ...drawTimerRings(timers, time, picture), ...foreground], pieces);
  }
});

test("the page lays the table of the lecture view out as the window does", { skip }, () => {
  for (const { given, card: [width, height], pieces } of readCases<TableCase>(TABLES_FILE)) {
    const board = unpack<LaneBoard>(given);
    const { em, table } = fitTable(board, width, height)!;
    const { sheet } = new LaneTable(board, table, height / em, SELECTED_DEVICE);
    assertSamePieces([...sheet.background, ...sheet.foreground], pieces);
  }
});

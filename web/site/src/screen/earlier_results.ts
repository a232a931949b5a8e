/**
 * The notes above the table, the run and the output that say if these are from an earlier program.
 * Each has its own, since a job need not replace all three. The report labels its verdict itself.
 */

import { getElement } from "../elements.js";
import type { ProgramSnapshot } from "../work/program_snapshot.js";

type ResultPart = "table" | "run" | "output";

const programByPart = new Map<ResultPart, ProgramSnapshot | null>();

/** Note which program has produced what a part shows. Pass null if it shows no program's result. */
export function setProgramOf(part: ResultPart, program: ProgramSnapshot | null): void {
  programByPart.set(part, program);
  updateEarlierNotes();
}

export function updateEarlierNotes(): void {
  for (const [part, program] of programByPart) {
    getElement(`earlier-${part}`).hidden = program === null || program.isCurrent;
  }
}

/** The answer to the question why. `emulators/explanation/answer.py` explains each field. No DOM here. */

/** Earlier releases stored no `lines` and nothing `printed`. */
export interface WhyStep {
  text: string; effect: string; step: number; device: number | null; message: number; is_fault: boolean;
  lines?: number[]; printed?: string[];
}

export interface WhyLine {
  file: string; line: number; function: string; code: string; values: string; is_marked: boolean; device: number | null; step: number;
}

export interface Why { sentence: string; steps: WhyStep[]; lines: WhyLine[]; notes: string[]; step: number | null; message: number; problem: string }

/** Return an answer that only says why there is none. */
export const createEmptyAnswer = (problem: string): Why => ({ sentence: "", steps: [], lines: [], notes: [], step: null, message: 0, problem });

export const isEmpty = ({ sentence, steps, lines, notes }: Why): boolean => !(sentence || steps.length || lines.length || notes.length);

/** A step with its lines, or lines that belong to no step. */
export interface TimelineEntry { step: WhyStep | null; lines: WhyLine[] }

/** Return each step with its lines, in the order to show. The twin of `Why.timeline`. */
export function timelineOf({ steps, lines }: Why): TimelineEntry[] {
  const entries = steps.map((step) => ({ step, lines: (step.lines ?? []).flatMap((index) => lines[index] ?? []) }));
  const claimed = new Set(steps.flatMap((step) => step.lines ?? []));
  const loose = { step: null, lines: lines.filter((_, index) => !claimed.has(index)) };
  if (!loose.lines.length) return entries;
  // Earlier releases showed all code after the steps.
  return claimed.size ? [loose, ...entries] : [...entries, loose];
}

/** Return the indentation of each line, relative to the other lines of its function. */
export function indentsOf(lines: WhyLine[]): number[] {
  const indentOf = ({ code }: WhyLine) => Math.max(0, code.search(/\S/));
  return lines.map((line) => {
    const ofFunction = lines.filter((other) => other.file === line.file && other.function === line.function);
    return indentOf(line) - Math.min(...ofFunction.map(indentOf));
  });
}

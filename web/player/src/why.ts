/** The explanation that answers a "why" question. `emulators/views/explanation/answer.py` defines the format. */

/** A step that matters for the answer. */
export interface WhyStep {
  /** What happens, and what comes of it. */
  text: string;
  effect: string;
  /** The number of the step. */
  step: number;
  device: number | null;
  /** The serial number of the message that it handles, or 0. */
  message: number;
  is_fault: boolean;
  /** Indices into `Why.lines`. Earlier releases did not store these, nor the output. */
  lines?: number[];
  printed?: string[];
  /** The serial numbers of all messages that it sends or receives. Earlier releases did not store these. */
  messages?: number[];
  is_omission?: boolean;
}

/** A line of the program that matters for the answer. */
export interface WhyLine {
  file: string;
  line: number;
  function: string;
  code: string;
  /** What happened when it ran. */
  values: string;
  /** Whether the answer singles this line out. */
  is_marked: boolean;
  /** The device that ran it, and the number of the step in which it did. */
  device: number | null;
  step: number;
}

export interface Why {
  /** The answer in one sentence. For a failure, the plain slip that the run has met, if any. */
  sentence: string;
  steps: WhyStep[];
  lines: WhyLine[];
  notes: string[];
  /** The number of the step that is the cause. */
  step: number | null;
  /** The serial number of the message to ask about next, or 0. */
  message: number;
  /** Why the run could not be traced, if it could not. */
  problem: string;
}

/** A step with its lines, or the lines that belong to no step. */
export interface TimelineEntry {
  step: WhyStep | null;
  lines: WhyLine[];
}

/** Return an answer that only says why there is no explanation. */
export function createEmptyAnswer(problem: string): Why {
  return { sentence: "", steps: [], lines: [], notes: [], step: null, message: 0, problem };
}

/** Return whether an answer explains nothing. It may still name a problem. */
export function isEmptyAnswer({ sentence, steps, lines, notes }: Why): boolean {
  return sentence === "" && steps.length === 0 && lines.length === 0 && notes.length === 0;
}

/**
 * Return the steps of an explanation in display order, each with its lines of code. Lines that belong to no step form
 * one extra entry. `Why.timeline` does the same in Python.
 */
export function buildTimeline({ steps, lines }: Why): TimelineEntry[] {
  const entries = steps.map((step) => {
    const validIndices = (step.lines ?? []).filter((index) => index in lines);
    return { step, lines: validIndices.map((index) => lines[index]!) };
  });
  const claimedIndices = new Set(steps.flatMap((step) => step.lines ?? []));
  const unclaimedLines = lines.filter((_, index) => !claimedIndices.has(index));
  if (unclaimedLines.length === 0) return entries;
  const extraEntry = { step: null, lines: unclaimedLines };
  // In an answer of an earlier release, no step has lines, and all the code follows the steps.
  return claimedIndices.size > 0 ? [extraEntry, ...entries] : [...entries, extraEntry];
}

/** Return the indentation of a line, relative to the least indented of those `lines` that are in the same function. */
export function measureRelativeIndent(line: WhyLine, lines: WhyLine[]): number {
  const measureIndent = ({ code }: WhyLine) => Math.max(0, code.search(/\S/));
  const linesOfFunction = lines.filter((other) => other.file === line.file && other.function === line.function);
  return measureIndent(line) - Math.min(...linesOfFunction.map(measureIndent));
}

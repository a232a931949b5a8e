/** The answer to the question why. `emulators/explanation/answer.py` explains each field. No DOM here. */

export interface WhyStep { text: string; effect: string; step: number; device: number | null; message: number; is_fault: boolean }

export interface WhyLine {
  file: string; line: number; function: string; code: string; values: string; is_marked: boolean; device: number | null; step: number;
}

export interface Why { sentence: string; steps: WhyStep[]; lines: WhyLine[]; notes: string[]; step: number | null; message: number; problem: string }

/** Return an answer that only says why there is none. */
export const unanswered = (problem: string): Why => ({ sentence: "", steps: [], lines: [], notes: [], step: null, message: 0, problem });

export const isEmpty = ({ sentence, steps, lines, notes }: Why): boolean => !(sentence || steps.length || lines.length || notes.length);

/** Return the lines by function, each group with its heading. */
export function functionsOf({ lines }: Why): [heading: string, lines: WhyLine[]][] {
  const groups: ReturnType<typeof functionsOf> = [];
  lines.forEach((line, at) => {
    if (lines[at - 1]?.function === line.function) groups.at(-1)![1].push(line);
    else groups.push([`${line.file.split("/").pop()}, in ${line.function}`, [line]]);
  });
  return groups;
}

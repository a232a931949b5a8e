/** Paths of files within the course, such as `exercises/demo.py`. */

/** The folder with the programs that students edit. */
export const EXERCISES_FOLDER = "exercises/";

/** Return the last component of a path. */
export function getFileName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Return the path of the program that students edit in a lecture. */
export function getProgramPath(lecture: { file: string }): string {
  return EXERCISES_FOLDER + lecture.file;
}

/** Return a phrase such as "line 4 of demo.py". */
export function formatLocation(location: { file: string; line: number }): string {
  return `line ${location.line} of ${getFileName(location.file)}`;
}

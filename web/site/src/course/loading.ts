/** Fetches the course, its lectures and the pages that they link to. Each is fetched only once. */

import { fetchText } from "../offline/files.js";
import type { Course, Lecture } from "./course.js";

const contentByFile = new Map<string, Promise<unknown>>();

/**
 * Fetch and parse a file of the site, or return the result of an earlier call. A failure is not
 * cached, and its message calls the file by its `description`.
 */
function loadOnce<Content>(
  file: string,
  description: string,
  parse: (text: string) => Content,
): Promise<Content> {
  let content = contentByFile.get(file);
  if (!content) {
    content = fetchText(file)
      .then(parse)
      .catch(() => {
        contentByFile.delete(file);
        throw new Error(
          `${description} cannot be loaded. Check your connection and reload the page.`,
        );
      });
    contentByFile.set(file, content);
  }
  return content as Promise<Content>;
}

export function loadCourse(): Promise<Course> {
  return loadOnce("course.json", "The course", JSON.parse);
}

export function loadLecture(number: number): Promise<Lecture> {
  return loadOnce(`lectures/${number}.json`, `Lecture ${number}`, JSON.parse);
}

/** Return the Markdown of a page of the manual, by its path in the course. */
export function loadManualPage(path: string): Promise<string> {
  return loadOnce(`texts/${path}`, "This page", (text) => text);
}

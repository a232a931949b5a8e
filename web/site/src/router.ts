/** Shows the view that the URL asks for. web/README.md lists the parameters after its `#`. */

import { type Course, hasLecture } from "./course/course.js";
import { getCurrentView, isFrontPageUrl } from "./current_view.js";
import type { FrontPage } from "./front/front_page.js";
import { showLoadError } from "./load_errors.js";
import type { LecturePage } from "./screen/lecture_page.js";

/** How much of an unknown lecture's name the front page quotes. Anyone can write a URL. */
const MAX_QUOTED_LENGTH = 20;

export class Router {
  /** Resolves when the view for the latest URL is complete. */
  navigation: Promise<void> = Promise.resolve();

  constructor(
    private readonly course: Course,
    private readonly frontPage: FrontPage,
    private readonly lecturePage: LecturePage,
  ) {}

  /** Show the view for the current URL, and from then on follow its changes one at a time. */
  start(): Promise<void> {
    this.navigation = this.#navigate();
    addEventListener("hashchange", () => {
      this.navigation = this.navigation.then(() => this.#navigate());
    });
    return this.navigation;
  }

  /** Show the view for the current URL, or tell the student why it cannot be loaded. */
  async #navigate(): Promise<void> {
    try {
      await this.#showView(new URLSearchParams(location.hash.slice(1)));
    } catch (error) {
      // While the URL names the lecture that has failed, another click on its link does nothing.
      const shownLecture = getCurrentView() === "lecture" ? this.lecturePage.lecture : undefined;
      if (getCurrentView() === "front") history.replaceState(null, "", "#");
      if (shownLecture) history.replaceState(null, "", `#lecture=${shownLecture.number}`);
      showLoadError(error, "Check your connection and try again.");
    }
  }

  async #showView(parameters: URLSearchParams): Promise<void> {
    const requestedLecture = parameters.get("lecture");
    if (isFrontPageUrl(parameters)) {
      this.frontPage.show();
    } else if (requestedLecture === null) {
      // A task or a program without a lecture belongs to the lecture of the last visit.
      const lecture = this.frontPage.lastVisitedLecture ?? this.course.lectures[0]!;
      await this.#showLecture(lecture.number, parameters);
    } else if (hasLecture(this.course, Number(requestedLecture))) {
      await this.#showLecture(Number(requestedLecture), parameters);
    } else {
      const name = requestedLecture.slice(0, MAX_QUOTED_LENGTH);
      this.frontPage.show(`This course has no lecture ${name}. It may be published later.`);
    }
  }

  /** Show a lecture with the task, program and options that the URL's parameters ask for. */
  async #showLecture(number: number, parameters: URLSearchParams): Promise<void> {
    const namesOnlyLecture = parameters.size === 1 && parameters.has("lecture");
    if (namesOnlyLecture && this.lecturePage.lecture?.number === number) {
      this.lecturePage.resume();
      return;
    }
    await this.lecturePage.open(number, parameters);
    // The browser stores the student's choices from now on. A reload must not apply the link again.
    if (!namesOnlyLecture) history.replaceState(null, "", `#lecture=${number}`);
  }
}

/** The entry point of the page: loads the course, builds both views, and follows the URL. */

// The style sheets are bundled in this order, so a later one can override an earlier one.
import "./site.css";
import "./course/text.css";
import "./front/front_page.css";
import "./menu.css";
import "./work/work.css";
import "./screen/code_card.css";
import "./screen/report.css";
import "./screen/stage.css";
import "./screen/task_card.css";
import "./screen/task_bar.css";

import { loadCourse } from "./course/loading.js";
import { renderHelpLink } from "./course/text.js";
import { createElement, getElement } from "./elements.js";
import { FrontPage } from "./front/front_page.js";
import { reportFatalError } from "./load_errors.js";
import { watchForUpdates } from "./offline/updates.js";
import { Router } from "./router.js";
import { LecturePage } from "./screen/lecture_page.js";

/** Show a banner with a button that loads the new version of the course. */
function offerUpdate(): void {
  const reloadButton = createElement("button", { onclick: () => location.reload() }, "Load it");
  const text = "A new version of the course is available. ";
  const notice = createElement("p", { id: "edition", role: "status" }, text, reloadButton);
  getElement("banner").append(notice);
}

const course = await loadCourse().catch(reportFatalError);
const frontPage = new FrontPage(course);
const lecturePage = new LecturePage(course, () => router.navigation);
const router: Router = new Router(course, frontPage, lecturePage);
getElement("front-help").append(renderHelpLink(lecturePage.textActions));

await router.start();
document.body.dataset.ready = "true";
void watchForUpdates(course.version, offerUpdate);

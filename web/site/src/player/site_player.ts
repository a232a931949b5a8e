/**
 * The player in a frame of the course's website.
 *
 * It tells the site which lines of the program to highlight, and lets the student ask why and act on the network.
 * Each action leads to a new page, so the player passes its view along with the action, for that page to
 * restore.
 */

import {
  type IndicatorLabel,
  NOBODY,
  type RequestView,
  type Step,
  type Story,
} from "../../../player/src/description.js";
import type { StateLineHandler } from "../../../player/src/details.js";
import { createButton, createElement, getElement, isRefused, setAriaState } from "../../../player/src/elements.js";
import type { ActionTarget, ClickTarget } from "../../../player/src/network.js";
import { Player } from "../../../player/src/player.js";
import { type Direction, FORWARD } from "../../../player/src/run.js";
import { formatDeviceName } from "../../../player/src/sentences.js";
import type { StepFilter } from "../../../player/src/step_filter.js";
import { isEmptyAnswer, type Why, type WhyLine } from "../../../player/src/why.js";
import { ActionButtons } from "./action_buttons.js";
import { type ActionHandler, renderChoiceButtons, renderChoiceTitle } from "./choice_buttons.js";
import { ChoiceList, type ListFocus } from "./choice_list.js";
import { StepChoices } from "./choices.js";
import { createPartitionForm, createRequestForm } from "./forms.js";
import {
  adaptPageToSite,
  fitStepTexts,
  fitSubtitle,
  rewordWithoutFailure,
  rewordWithoutVerdict,
  showPreviousCaption,
} from "./frame.js";
import { PartitionGesture } from "./gesture.js";
import { Inquiry, type InquiryHost } from "./inquiry.js";
import { connectSiteKeys } from "./keys.js";
import { LineMarker } from "./line_mark.js";
import type { Action, FromPlayer, Opening, ToPlayer } from "./messages.js";
import { formatPartitionCommand, type InteractionData, parseCommand } from "./offers.js";
import { createMessageQuestion, createSendingQuestion, createValueQuestion, type Question } from "./questions.js";
import { Tour } from "./tour.js";

/** A move that has led past the edge of a page, and that the next page completes. */
interface PendingMove {
  direction: Direction;
  filterOverrides: Partial<StepFilter>;
  wasPlaying: boolean;
}

/** What the student has opened and chosen. It is handed from one page to the next as JSON. */
interface SavedView {
  picture: string;
  showsChoices: boolean;
  showsState: boolean;
  /** The selected device, or `NOBODY`. */
  selection: number;
  listFilterDevice: number;
  listFocus: ListFocus | null;
  filter: StepFilter;
  /** In steps per second. */
  speed: number;
  /** The time rate. It is left out unless the student has chosen a speed, as the next run may have another default. */
  rate?: number;
  pendingMove?: PendingMove;
}

function sendToSite(message: FromPlayer): void {
  parent.postMessage(message, "*");
}

export class SitePlayer extends Player implements ActionHandler, InquiryHost {
  private readonly lineMarker: LineMarker;
  private readonly tour: Tour = new Tour(this, () => this.showPosition());
  private readonly inquiry: Inquiry = new Inquiry(this, this.menu);
  private readonly choiceList: ChoiceList;
  private readonly actionButtons: ActionButtons;
  private readonly pictureButtons: HTMLButtonElement[];

  /** The picture that is shown if there is space for only one: `network` or `spacetime`. */
  private picture = "network";
  private isChoiceListOpen = false;
  private isStateOpen = false;
  /** What the previous page has left for this one to finish. */
  private pendingListFocus: ListFocus | null = null;
  private pendingMove: PendingMove | undefined;
  /** Whether Python is at work, and takes no actions or questions. */
  private isBusy = false;
  /** Whether the player describes the failure. It does not while the site's verdict does. */
  private showsFailure = false;
  /** What the site says about this run above the player. */
  private verdictText = "";
  /** What the site was last told: the line marks as JSON, and whether the Why card is open. */
  private reportedMarks: string | undefined;
  private reportedWhyOpen: boolean | undefined;

  constructor(
    story: Story,
    failureExplanation: Why | null,
    private readonly opening: Opening,
    private readonly interaction: InteractionData,
  ) {
    super(story, failureExplanation);
    adaptPageToSite();
    this.lineMarker = new LineMarker(this.run, opening.verdictLine);
    this.choiceList = new ChoiceList(this);
    this.actionButtons = new ActionButtons(interaction, (command) => this.runCommand(command));
    this.pictureButtons = [...getElement("#switch").querySelectorAll("button")];
    if (opening.view) this.restoreView(JSON.parse(opening.view));
    // The Why card takes the place of the diagram, so it opens by itself only for a new run that it can explain.
    this.whyCard.isOpen &&= failureExplanation !== null && !isEmptyAnswer(failureExplanation) && !opening.view;
    this.hideUnavailableControls();
    this.verdictText = opening.verdictText;
    this.setShowsFailure(!opening.verdictShowsFailure);
    document.body.classList.toggle("tabled", story.boards.some((board) => board.tables.length > 0));
    document.body.classList.toggle("scored", story.steps.some((step) => step.score));
  }

  private restoreView(view: SavedView): void {
    this.picture = view.picture;
    this.isChoiceListOpen = view.showsChoices && this.opening.canAct;
    this.isStateOpen = view.showsState;
    this.selectedDevice = view.selection;
    this.choiceList.filterDevice = view.listFilterDevice;
    this.pendingListFocus = view.listFocus;
    this.filter = view.filter;
    this.stepsPerSecond = view.speed;
    this.timeRate = view.rate ?? this.timeRate;
    this.pendingMove = view.pendingMove;
  }

  private saveView(): SavedView {
    const { picture, isChoiceListOpen, isStateOpen, choiceList, filter, stepsPerSecond } = this;
    const hasDefaultSpeed = stepsPerSecond === 1 && this.timeRate === this.clock.defaultRate;
    return {
      picture,
      showsChoices: isChoiceListOpen,
      showsState: isStateOpen,
      selection: isStateOpen ? this.selectedDevice : NOBODY,
      listFilterDevice: choiceList.filterDevice,
      listFocus: choiceList.getFocus(),
      filter,
      speed: stepsPerSecond,
      rate: hasDefaultSpeed ? undefined : this.timeRate,
    };
  }

  /** Whether the student can act on the network. A run without any steps offers nothing to act on. */
  get offersActions(): boolean {
    return this.opening.canAct && this.lastIndex > 0;
  }

  private hideUnavailableControls(): void {
    const { canAct } = this.opening;
    getElement("#actions").hidden = !this.offersActions;
    getElement("#undo").hidden = !this.offersActions;
    getElement("#ask").hidden = !canAct;
    if (canAct) getElement("#show-why").hidden = false;
    // A student who can act selects a device through its menu.
    getElement("#selection").hidden = canAct;
  }

  // Starting

  /** Connect the controls that only the site has, and show the first step. */
  start(): void {
    this.connectSiteControls();
    if (this.opening.canAct) this.enablePartitionGesture();
    this.goToStep(this.chooseFirstStep());
    if (this.pendingMove) {
      const { direction, filterOverrides, wasPlaying } = this.pendingMove;
      super.move(direction, filterOverrides);
      if (wasPlaying && !this.isAtEnd) this.play();
    }
    // By the second frame, the first one has been painted.
    const reportDrawn = () => sendToSite({ kind: "drawn", devices: this.step.devices.length });
    requestAnimationFrame(() => requestAnimationFrame(reportDrawn));
    if (this.opening.autoplay && !matchMedia("(prefers-reduced-motion: reduce)").matches) this.play();
  }

  /** Return the number of the step to open at. An uneventful run opens at its end, where the diagram is complete. */
  private chooseFirstStep(): number {
    const { opening, story, run } = this;
    if (opening.step !== null) return opening.step;
    const isNarrated = opening.autoplay || run.hasCaptions;
    return story.start > 0 || isNarrated ? story.start : run.lastStep.number;
  }

  private connectSiteControls(): void {
    getElement("#act").onclick = () => this.toggleChoiceList();
    getElement("#ask").onclick = () => this.openQuestionMenu();
    getElement("#partition").onclick = () => this.openPartitionForm();
    for (const button of this.pictureButtons) button.onclick = () => this.switchToPicture(button.dataset.picture!);

    const interruptTour = (event: Event) => {
      if (this.tour.isRunning && event.target !== getElement("#play")) this.tour.stop();
    };
    for (const type of ["click", "keydown", "input", "focusin"]) {
      addEventListener(type, interruptTour, { capture: true });
    }
    connectSiteKeys(this);
    addEventListener("message", ({ data, source }) => {
      if (source === parent) this.handleSiteMessage(data);
    });
    // A frame may get its size only after this script has run, without a `resize` event.
    new ResizeObserver(() => this.handleResize()).observe(document.body);
  }

  private enablePartitionGesture(): void {
    const gesture = new PartitionGesture(getElement<SVGSVGElement>("#network svg"), {
      beginStroke: () => {
        this.pause();
        this.menu.close();
        const { discCenters, discRadius } = this.networkView;
        return { centers: discCenters, radius: discRadius, clients: this.step.clients ?? [] };
      },
      finishStroke: (groups) => this.runCommand(formatPartitionCommand(groups)),
    });
    gesture.enable();
  }

  // Messages to and from the site

  /** Pass Ctrl+Enter on to the site, whose shortcut it is. */
  forwardEnterKey({ shiftKey }: KeyboardEvent): void {
    sendToSite({ kind: "enter", shiftKey });
  }

  private handleSiteMessage(message: ToPlayer | null): void {
    switch (message?.kind) {
      case "busy":
        this.isBusy = message.isBusy;
        this.updateDisabledButtons();
        break;
      case "focus":
        this.takeFocus();
        break;
      case "verdict gone":
        this.takeOverFromVerdict();
        break;
      case "answer":
        this.showAnswer(message.question, message.why);
        break;
    }
  }

  /** Put the focus where it was in the previous page's list of choices, or else on the button that moves on. */
  private takeFocus(): void {
    if (this.isChoiceListOpen && this.pendingListFocus) this.choiceList.restoreFocus(this.pendingListFocus);
    else if (!this.tour.isRunning) getElement(this.isAtEnd ? "#back" : "#next").focus();
    this.pendingListFocus = null;
  }

  /** Describe the failure from now on, because the site no longer shows its verdict on this run. */
  private takeOverFromVerdict(): void {
    this.verdictText = "";
    this.setShowsFailure(true);
    this.whyCard.isOpen = false;
    // The editor now has the marks of a newer verdict. Treating ours as reported keeps them from replacing those.
    this.reportedMarks = JSON.stringify(this.lineMarker.listMarks(this.step, this.selectedDevice));
    this.show();
  }

  private setShowsFailure(isWanted: boolean): void {
    this.showsFailure = isWanted && this.story.steps.some((step) => step.failure);
    document.body.classList.toggle("failing", this.showsFailure);
  }

  // Moving. A long run is split into pages, and Python provides the one that is asked for.

  protected override get isAtStart(): boolean {
    return super.isAtStart && !this.interaction.has_earlier;
  }

  protected override get isAtEnd(): boolean {
    return super.isAtEnd && !this.interaction.has_later;
  }

  /** Playback does not stop at a failure here, because the student may have caused it to see how the run goes on. */
  protected override get playbackGoal(): null {
    return null;
  }

  override get isPlaying(): boolean {
    return super.isPlaying || this.tour.isRunning;
  }

  /**
   * Move by one step. A long run is split into pages. If the move would leave this page, ask Python for the neighboring
   * page, and pass the move along so that the new page can complete it.
   */
  override move(direction: Direction, filterOverrides: Partial<StepFilter> = {}): void {
    const leavesPage = direction === FORWARD
      ? this.stepIndex === this.lastIndex && this.interaction.has_later
      : this.stepIndex === 0 && this.interaction.has_earlier;
    if (leavesPage) {
      const pendingMove = { direction, filterOverrides, wasPlaying: this.playbackTimerId !== null };
      this.sendAction(parseCommand("show"), this.step.number, pendingMove);
    } else {
      super.move(direction, filterOverrides);
    }
  }

  override goToBeginning(): void {
    if (this.interaction.has_earlier) this.sendAction(parseCommand("show"), 0);
    else super.goToBeginning();
  }

  /** Start playback. A captioned run is played as a guided tour. */
  override play(): void {
    if (!this.run.hasCaptions) {
      super.play();
      return;
    }
    if (this.stepIndex === this.lastIndex && !this.hasOpenQuestion) this.goToIndex(0);
    this.tour.start();
  }

  override pause(): void {
    if (this.run.hasCaptions) this.tour.stop();
    else super.pause();
  }

  // Asking why

  /**
   * Explain the failure, or ask why the message of the current answer was sent. With Shift, or without either of these,
   * offer all questions.
   */
  override handleWhyKey(event: KeyboardEvent): void {
    const opensFailure = this.step.is_focused && this.whyCard.hidesFailureExplanation && !event.shiftKey;
    if (!this.opening.canAct || opensFailure) {
      super.handleWhyKey(event);
      return;
    }
    const message = this.whyCard.findFollowUpMessage(this.step.number);
    if (message !== null && !event.shiftKey) this.inquiry.ask(createSendingQuestion(message));
    else this.openQuestionMenu();
  }

  private openQuestionMenu(): void {
    this.pause();
    const button = getElement(this.whyCard.isOpen ? "#ask" : "#show-why");
    this.inquiry.openSubjectMenu(button.getBoundingClientRect());
    this.updateDisabledButtons();
  }

  override createFollowUpButton(message: number, label: string): HTMLElement | null {
    if (!this.opening.canAct) return null;
    const button = this.inquiry.createQuestionButton({ label, question: createSendingQuestion(message) });
    button.title = "Why was this message sent? (Y)";
    return button;
  }

  protected override get stateLineHandler(): StateLineHandler | undefined {
    if (!this.opening.canAct) return undefined;
    return (device, lineIndex) => this.inquiry.ask(createValueQuestion(device, lineIndex));
  }

  sendQuestion(question: Question): boolean {
    if (this.isBusy) return false;
    sendToSite({ kind: "ask", step: this.step.number, question: JSON.stringify(question) });
    return true;
  }

  /** Show Python's answer, unless this page has not asked for one. */
  private showAnswer(question: string, why: Why): void {
    const askedAt = this.inquiry.finishQuestion();
    if (askedAt === null) return;
    this.makeSpaceForWhyCard();
    this.whyCard.addAnswer({ question, why, askedAt }, this.step.number);
  }

  /** Go to the step in which a line of the answer ran, and have the editor scroll to that line. */
  override goToLine(line: WhyLine): void {
    super.goToLine(line);
    const { lineMarker, step } = this;
    const chosenMark = { ...lineMarker.markAnswerLine(line, step.number), isFaint: false };
    const allMarks = lineMarker.listMarks(step, this.selectedDevice, this.whyCard.currentAnswer);
    const otherMarks = allMarks.filter(({ place }) => place.line !== line.line || place.file !== line.file);
    sendToSite({ kind: "moved", marks: [chosenMark, ...otherMarks], isChosen: true });
  }

  override toggleWhyCard(): void {
    if (!this.whyCard.isOpen) this.makeSpaceForWhyCard();
    super.toggleWhyCard();
  }

  private makeSpaceForWhyCard(): void {
    this.selectedDevice = NOBODY;
    this.closeOtherCards();
  }

  /** Close the list of choices, the state and the table of events, which share their place with the Why card. */
  private closeOtherCards(): void {
    this.isChoiceListOpen = false;
    this.isStateOpen = false;
    if (this.isEventTableOpen) this.toggleEventTable();
  }

  openStateOfDevice(device: number): void {
    this.menu.close();
    this.selectedDevice = device;
    if (this.isStateOpen) this.show();
    else this.toggleDetails();
    getElement("#state .lines > *").focus();
  }

  // Acting on the network

  get choices(): StepChoices {
    const { menus, titles } = this.interaction;
    return new StepChoices(this.run, this.step, menus[this.stepIndex], new Map(titles));
  }

  override isClickable(target: ClickTarget): boolean {
    if (!this.opening.canAct) return super.isClickable(target);
    return target.kind !== "link" || !this.step.is_end;
  }

  /** Ask about an annotation or a message that has arrived, and open the menu of anything else. */
  override handleClick(target: ClickTarget, bounds: DOMRect): void {
    if (!this.opening.canAct) {
      super.handleClick(target, bounds);
      return;
    }
    this.pause();
    this.menu.close();
    if (target.kind === "mark") this.inquiry.ask({ about: "mark", device: target.device, name: target.name });
    else if (target.kind === "arrived") this.inquiry.ask(createMessageQuestion(this.run, this.step, target.message));
    else this.openTargetMenu(target, bounds);
  }

  /**
   * Open the menu of a device, message or link, with one column of actions and one of questions. A device is selected
   * while its menu is open, and stays selected afterward only if the state card is open.
   */
  private openTargetMenu(target: ActionTarget, anchor: DOMRect): void {
    const choice = this.choices.getChoice(target);
    const actionItems = renderChoiceButtons(choice, this);
    if (this.step.is_end && this.offersActions) {
      actionItems.push(createButton("", "Go back to play the network", () => this.openChoiceList()));
    }
    const columns = createElement("div", "columns");
    for (const items of [actionItems, this.inquiry.createItems(target)]) {
      if (items.length > 0) columns.append(createElement("div", "", ...items));
    }
    if (target.kind === "device") {
      this.selectedDevice = target.device;
      this.show();
    }
    this.menu.open(anchor, renderChoiceTitle(choice), [columns], () => {
      if (!this.isStateOpen) this.selectedDevice = NOBODY;
      this.show();
    });
    this.updateDisabledButtons();
  }

  openRequestForm(request: RequestView, anchor: DOMRect): void {
    const title = `Request to ${formatDeviceName(this.step.devices[request.device]!)}: ${request.name}`;
    this.openForm(anchor, title, createRequestForm(request, (command) => this.runCommand(command)));
  }

  private openPartitionForm(): void {
    const form = createPartitionForm(this.step.devices, (command) => this.runCommand(command));
    const anchor = getElement("#more").getBoundingClientRect();
    this.openForm(anchor, "Which devices should be cut off from the others?", form);
  }

  private openForm(anchor: DOMRect, title: string, form: HTMLElement): void {
    this.pause();
    this.menu.close();
    this.menu.open(anchor, [title], [form]);
    this.updateDisabledButtons();
  }

  private runCommand(command: string): void {
    this.performAction(parseCommand(command));
  }

  performAction(action: Action): void {
    this.sendAction(action, this.step.number);
  }

  /** Ask the site to carry out an action at a step, unless Python is busy. The site then replaces this page. */
  private sendAction(action: Action, stepNumber: number, pendingMove?: PendingMove): void {
    if (this.isBusy) return;
    this.pause();
    const view = { ...this.saveView(), pendingMove };
    this.menu.close();
    sendToSite({ kind: "act", step: stepNumber, action, view: JSON.stringify(view) });
  }

  toggleChoiceList(): void {
    if (this.isChoiceListOpen) this.closeChoiceList();
    else this.openChoiceList();
  }

  /** Open the list "Play the network". At the end of the run, go back to a step at which the student can act. */
  private openChoiceList(): void {
    this.pause();
    this.isChoiceListOpen = true;
    this.whyCard.isOpen = false;
    if (this.step.is_end) this.choiceList.goBackFromEnd();
    else this.show();
    this.choiceList.focusFirstChoice();
  }

  private closeChoiceList(): void {
    this.pause();
    this.isChoiceListOpen = false;
    this.show();
    getElement("#more").focus();
  }

  // Showing

  protected override get areDetailsOpen(): boolean {
    return this.isStateOpen;
  }

  override toggleDetails(): void {
    this.isStateOpen = !this.isStateOpen;
    if (this.isStateOpen) this.whyCard.isOpen = false;
    else this.selectedDevice = NOBODY;
    this.show();
  }

  /** Show a picture in a frame that has space for only one, and close the cards that would cover it. */
  private switchToPicture(picture: string): void {
    this.picture = picture;
    this.whyCard.isOpen = false;
    this.closeOtherCards();
    this.show();
  }

  override show(): void {
    const { picture, isChoiceListOpen, whyCard } = this;
    if (this.isEventTableOpen) whyCard.isOpen = false;
    getElement("main").dataset.picture = picture;
    for (const button of this.pictureButtons) {
      setAriaState(button, "aria-pressed", button.dataset.picture === picture && !whyCard.isOpen);
    }
    setAriaState(getElement("#act"), "aria-expanded", isChoiceListOpen);
    getElement("#choices").hidden = !isChoiceListOpen;
    super.show();
    if (isChoiceListOpen) this.choiceList.show();
    this.actionButtons.show(this.step);
    this.updateDisabledButtons();
    this.reportChangesToSite();
  }

  /** Tell the site which lines to highlight and whether the Why card is open, if either has changed. */
  private reportChangesToSite(): void {
    const { isOpen, currentAnswer } = this.whyCard;
    const marks = this.lineMarker.listMarks(this.step, this.selectedDevice, isOpen ? currentAnswer : undefined);
    const marksJson = JSON.stringify(marks);
    if (marksJson !== this.reportedMarks) sendToSite({ kind: "moved", marks, isChosen: false });
    if (isOpen !== this.reportedWhyOpen) sendToSite({ kind: "explaining", isOn: isOpen });
    this.reportedMarks = marksJson;
    this.reportedWhyOpen = isOpen;
  }

  /** Disable the buttons that need Python while it is busy. Those that are refused stay disabled afterward. */
  private updateDisabledButtons(): void {
    for (const button of document.querySelectorAll(".offer")) {
      setAriaState(button, "aria-disabled", this.isBusy || isRefused(button));
    }
  }

  protected override showIndicator(): void {
    super.showIndicator();
    fitSubtitle(this.story.about);
  }

  /** The site's verdict counts the properties that hold, so at the end the indicator has a shorter wording. */
  protected override get indicatorWordings(): IndicatorLabel[][] {
    const { lights, is_end: isEnd, failure } = this.step;
    const wordings = super.indicatorWordings;
    const areAllSettled = lights.every(({ holds, outcome }) => holds || outcome === "nothing to judge");
    const isRepeated = isEnd && !failure && areAllSettled && this.verdictText !== "";
    return isRepeated && wordings.length > 1 ? wordings.slice(1) : wordings;
  }

  /**
   * The step whose sentence is shown as the headline. Normally, the headline of a failing step describes the failure.
   * While the site's verdict shows the same text, the headline describes the cause of the failure instead.
   */
  protected override get headlineStep(): Step {
    const usualStep = super.headlineStep;
    const isHeadedByFailure = usualStep !== this.step;
    const step = isHeadedByFailure && !this.showsFailure ? rewordWithoutFailure(this.step, usualStep) : usualStep;
    return step.is_end ? rewordWithoutVerdict(step, this.verdictText) : step;
  }

  protected override showTexts(): void {
    super.showTexts();
    if (!this.showsFailure) getElement("#failure").hidden = true;
    if (this.opening.canAct) this.inquiry.makeHeadlineMessageClickable(this.headlineStep.sentence);
    if (!this.caption) showPreviousCaption(this.story.captions, this.step.number);
    fitStepTexts();
  }
}

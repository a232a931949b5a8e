/** The keys that work differently on the course's website. `web/player/src/controls.ts` has the others. */

import { getElement, isEventWithin, normalizeKey } from "../../../player/src/elements.js";
import type { SitePlayer } from "./site_player.js";

/** Listen for the site's keys. They are captured, so that they do not reach the shortcuts of the standalone player. */
export function connectSiteKeys(player: SitePlayer): void {
  const interceptKey = (event: KeyboardEvent) => {
    const isHandled = handleKey(player, event);
    if (isHandled || isLeftToBrowser(event)) event.stopPropagation();
  };
  addEventListener("keydown", interceptKey, { capture: true });
}

/** Handle a key, and return whether it is one of the site's shortcuts. */
function handleKey(player: SitePlayer, event: KeyboardEvent): boolean {
  if (event.key === "Escape") return closeFocusedCard(player, event);
  if (event.ctrlKey || event.metaKey) return handleCommandKey(player, event);
  if (normalizeKey(event) !== "x" || event.altKey || !player.offersActions || isTyping(event)) return false;
  player.toggleChoiceList();
  return true;
}

/** Handle a key that is pressed with Ctrl or Cmd, and return whether it is a shortcut. */
function handleCommandKey(player: SitePlayer, event: KeyboardEvent): boolean {
  const key = normalizeKey(event);
  if (key === "Enter") {
    player.forwardEnterKey(event);
  } else if ((key === "z" || key === "y") && player.offersActions && !isTyping(event)) {
    const isRedo = key === "y" || event.shiftKey;
    getElement(isRedo ? "#redo" : "#undo").click();
  } else {
    return false;
  }
  event.preventDefault();
  return true;
}

/** Close the list of choices or the Why card if a key was pressed in it, and return whether it was. */
function closeFocusedCard(player: SitePlayer, event: KeyboardEvent): boolean {
  if (isEventWithin(event, "#choices:not([hidden])")) {
    player.toggleChoiceList();
  } else if (isEventWithin(event, "#why")) {
    player.toggleWhyCard();
    getElement("#show-why").focus();
  } else {
    return false;
  }
  return true;
}

function isTyping(event: KeyboardEvent): boolean {
  return isEventWithin(event, "input:not([type=range]), select");
}

/** Return whether a shortcut of the standalone player does not apply on the site, so the key has its usual effect. */
function isLeftToBrowser(event: KeyboardEvent): boolean {
  switch (normalizeKey(event)) {
    case "t": // The site chooses the theme.
      return true;
    case "Enter":
      return isEventWithin(event, "#menu") && !isEventWithin(event, "input");
    default:
      return false;
  }
}

/**
 * Finds out what the browser allows the page to do. That is less in a frame than in its own tab.
 */

export const isInFrame = window.parent !== window;

/** Whether a sandbox may block downloads. The page would get no error in that case. */
export const mayBeSandboxed = isInFrame || window.origin === "null";

/** No person answers a question faster than this. */
const MIN_REACTION_MS = 150;

/**
 * Return whether a page of another origin embeds this one, directly or not. A browser may then give
 * this page a separate storage, and delete it early.
 */
export function isEmbeddedCrossOrigin(): boolean {
  try {
    for (let frame: Window = window; frame.parent !== frame; frame = frame.parent) {
      if (frame.parent.origin !== window.origin) return true;
    }
    return false;
  } catch {
    return true; // reading the origin of a foreign window throws
  }
}

/** Ask the student to confirm something. A sandbox or a hidden tab suppresses the question. */
export function askForConfirmation(question: string): "yes" | "no" | "suppressed" {
  const startTime = performance.now();
  if (confirm(question)) return "yes";
  return performance.now() - startTime < MIN_REACTION_MS ? "suppressed" : "no";
}

/** Ask the browser not to delete the storage when the disk fills up. */
export function requestPersistentStorage(): void {
  // Firefox, whose `vendor` is empty, would bother the student with a prompt.
  if (!navigator.vendor) return;
  navigator.storage?.persist?.().catch(() => undefined);
}

/** Open a URL in a new tab, and return whether the browser has allowed that. */
export function tryOpenTab(url: string): boolean {
  try {
    return window.open(url) !== null;
  } catch {
    return false;
  }
}

/** Copy a text to the clipboard, and return whether the browser has allowed that. */
export async function tryCopyToClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}

/** What the browser allows the page where it stands: in a tab of its own, or in a frame. */

export const isFramed = window.parent !== window;

/** Whether a sandbox may refuse a download, of which the page hears nothing. */
export const mayBeSandboxed = isFramed || window.origin === "null";

/** Whether a page of another origin is around this one. Browsers then may keep its storage apart, and for a short time only. */
export function isGuest(inner: Window = window): boolean {
  try {
    return inner.parent !== inner && (inner.parent.origin !== window.origin || isGuest(inner.parent));
  } catch {
    return true;
  }
}

/** No person answers a question in fewer milliseconds. */
const REACTION = 150;

/** Ask a question; return null if the browser has answered by itself, as it does in a sandbox or a hidden tab. */
export function confirmed(question: string): boolean | null {
  const start = performance.now();
  return confirm(question) || (performance.now() - start < REACTION ? null : false);
}

/** Ask the browser not to drop the storage when the disk fills. Gecko, whose `vendor` is empty, would put that question to the student. */
export function askToPersist(): void {
  if (navigator.vendor) navigator.storage?.persist?.().catch(() => undefined);
}

/** Helpers for the wording of messages. */

/** Return a count with its noun, as in "1 task" or "3 tasks". */
export function pluralize(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}s`;
}

/** Join items as in "a, b and c". */
export function formatList(items: Iterable<string>): string {
  return new Intl.ListFormat("en-GB").format(items);
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * End a text with a full stop, and capitalize it if it begins with an ordinary word. A name from a
 * program, such as `may_stop`, keeps its spelling. An empty text stays empty.
 */
export function toSentence(text: string): string {
  if (!text) return "";
  const startsWithWord = /^[a-z]+ /.test(text);
  const sentence = startsWithWord ? capitalize(text) : text;
  return /[.?!…]$/.test(sentence) ? sentence : `${sentence}.`;
}

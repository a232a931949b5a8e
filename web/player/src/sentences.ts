/** Names devices, and converts between plain text and the sentences of a story. */

import { type DeviceView, NOBODY, type Sentence, type SentencePart } from "./description";

export function formatDeviceName({ name, index }: DeviceView): string {
  return name || `device ${index}`;
}

/** Return a sentence as plain text. */
export function formatSentence(sentence: Sentence): string {
  return sentence.map((part) => part.text).join("");
}

/** Return a text as part of a sentence, which may name a device. */
export function createTextPart(text: string, device = NOBODY): SentencePart {
  return { text, device, is_message: false };
}

/** Return the name of a device as part of a sentence. */
export function createDevicePart(device: DeviceView): SentencePart {
  return createTextPart(formatDeviceName(device), device.index);
}

/** Return the name of a message as part of a sentence. */
export function createMessagePart(text: string, sender: number): SentencePart {
  return { text, device: sender, is_message: true };
}

/** The small forms in the popup menu: the values of a request, and the devices on one side of a partition. */

import type { DeviceView, RequestView } from "../../../player/src/description.js";
import { createButton, createElement, renderSentence } from "../../../player/src/elements.js";
import { createDevicePart } from "../../../player/src/sentences.js";
import { formatPartitionCommand, formatRequestCommand } from "./offers.js";

type CommandRunner = (command: string) => void;

/**
 * Create a form in which Enter clicks the submit button. It is a `div`, because the site's sandbox blocks real forms.
 */
function createForm(fields: HTMLElement[], submitButton: HTMLElement): HTMLElement {
  const form = createElement("div", "form", ...fields, submitButton);
  form.onkeydown = (event) => {
    if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    submitButton.click();
  };
  return form;
}

/** Create a form with a text field for each field of a request, filled with the suggested values. */
export function createRequestForm(request: RequestView, runCommand: CommandRunner): HTMLElement {
  const inputs = request.values.map(createValueInput);
  const labels = inputs.map((input, index) => createElement("label", "", request.fields[index]!, input));
  const submitButton = createButton("offer", "Send the request", () => {
    const values = inputs.map((input) => input.value);
    runCommand(formatRequestCommand(request, values));
  });
  return createForm(labels, submitButton);
}

function createValueInput(value: string): HTMLInputElement {
  const input = createElement("input");
  input.value = value;
  input.autocapitalize = "off";
  input.spellcheck = false;
  return input;
}

/** Create a form with a checkbox for each device. It cuts the checked devices off from the others. */
export function createPartitionForm(devices: DeviceView[], runCommand: CommandRunner): HTMLElement {
  const checkedDevices = new Set<number>();
  const indices = devices.map((device) => device.index);
  const submitButton = createButton("", "Cut them off", () => {
    const checkedSide = indices.filter((index) => checkedDevices.has(index));
    const otherSide = indices.filter((index) => !checkedDevices.has(index));
    runCommand(formatPartitionCommand([checkedSide, otherSide]));
  });
  submitButton.disabled = true;

  const labels = devices.map((device) => {
    const checkbox = createElement("input");
    checkbox.type = "checkbox";
    checkbox.onchange = () => {
      if (checkbox.checked) checkedDevices.add(device.index);
      else checkedDevices.delete(device.index);
      submitButton.disabled = checkedDevices.size === 0 || checkedDevices.size === devices.length;
    };
    return createElement("label", "", checkbox, ...renderSentence([createDevicePart(device)]));
  });
  const form = createForm([createElement("div", "sides", ...labels)], submitButton);
  form.append(createElement("p", "soft", "Or draw in the picture: a line between the devices, or a loop around some."));
  return form;
}

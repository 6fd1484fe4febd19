import { find } from "../../report/browser/dom.js";
import { renderCommand, textNameOf } from "../command.js";
import type { Input } from "../messages.js";

/** The fields for the options of a log, each named as its option. */
export const optionFields = [...find("options").querySelectorAll<HTMLInputElement>("input[name]")];

/** Shows the options and the command of an input. */
export function showInput(input: Input): void {
  const { log } = input;
  document.body.classList.toggle("log", log !== undefined);
  find("options").hidden = log === undefined;
  find("share").hidden = log !== undefined;
  find("editor-title").textContent = textNameOf(input);
  find("command").textContent = renderCommand(input);
  for (const field of optionFields) {
    const value = log?.options[field.name] ?? "";
    if (field.value.trim() !== value) field.value = value;
  }
}

/** Shows the title, and marks the link of the current preset. */
export function showHeading(title: string, lesson: string, preset: string | undefined): void {
  find("title").textContent = title;
  find("lesson").textContent = lesson;
  for (const link of find("presets").children)
    link.setAttribute("aria-current", String(link.textContent === preset));
}

/** Shows what the worker is doing. The style sheet reveals the button that suits the state. */
export function showStatus(state: "busy" | "ready" | "error" | "cancelled", text = ""): void {
  document.body.dataset["state"] = state;
  find("status").textContent = state === "error" ? "" : text;
  find("error").textContent = state === "error" ? text.slice(0, 2000) : "";
}

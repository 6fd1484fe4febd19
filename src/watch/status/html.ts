/** Markup that is safe to send. Any other value becomes text when it is put into a template. */
export class Html {
  constructor(readonly markup: string) {}
}

/** A value in an `html` template. False and undefined become nothing. */
export type Content = Html | string | number | false | undefined | readonly Content[];

/** A template tag that escapes its values, so that users' text stays text. */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Html {
  return new Html(parts.map((part, i) => part + markupOf(values[i])).join(""));
}

function markupOf(content: Content): string {
  if (content instanceof Html) return content.markup;
  if (content === false || content === undefined) return "";
  if (typeof content === "object") return content.map(markupOf).join("");
  return `${content}`.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

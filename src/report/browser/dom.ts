/** Element content. Strings become text nodes, never markup. */
type Child = Node | string;
type Attributes = Readonly<Record<string, string>>;

/** Creates an HTML element. */
export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/** The element of the page with this id. */
export function find(id: string): HTMLElement {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no #${id}`);
  return element;
}

/** Creates a button that submits no form. */
export function button(
  text: string,
  action: () => void,
  attributes: Attributes = {},
): HTMLButtonElement {
  const made = make("button", { type: "button", ...attributes }, text);
  made.addEventListener("click", action);
  return made;
}

/** Creates a labelled drop-down list with its first option selected. */
export function choice(
  label: string,
  options: readonly string[],
  onChoice: (chosen: string) => void,
): HTMLLabelElement {
  const select = make("select", {}, ...options.map((text) => make("option", {}, text)));
  select.addEventListener("change", () => onChoice(select.value));
  return make("label", { class: "choice" }, label, select);
}

/** Creates an SVG element. */
export function makeSvg(tag: string, attributes: Attributes, ...children: Child[]): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

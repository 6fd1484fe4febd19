import { make } from "../dom.js";

/** How a legend shows one series of a chart. */
export interface Entry {
  readonly name: string;
  /** A CSS custom property. */
  readonly colour: string;
  /** The style of its swatch. Default: a solid area. */
  readonly look?: "striped" | "line" | "dashed" | "dotted";
}

/** A legend that shows the values under the pointer. */
export class Legend {
  readonly element = make("ul", { class: "legend" });
  private readonly values: readonly HTMLOutputElement[];

  constructor(entries: readonly Entry[]) {
    this.values = entries.map(() => make("output"));
    for (const [i, { name, colour, look }] of entries.entries()) {
      const swatch = make("i", { class: `swatch ${look ?? ""}`, "aria-hidden": "true" });
      swatch.style.setProperty("--own", `var(${colour})`);
      this.element.append(make("li", {}, swatch, name, this.values[i] ?? ""));
    }
  }

  /** Shows one value per entry; an empty list clears them. */
  readonly show = (values: readonly string[]): void => {
    for (const [i, output] of this.values.entries()) output.textContent = values[i] ?? "";
  };
}

import { make } from "../dom.js";

/** Something in a chart that has a name and a colour. */
export interface Entry {
  readonly name: string;
  /** The name of a colour in the style sheets. */
  readonly colour: string;
  /** How its sign is drawn. Absent: as an area. */
  readonly look?: "striped" | "line" | "dashed" | "dotted";
}

/** A legend that says what things were at the pointer. */
export class Readout {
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

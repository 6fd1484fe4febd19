import { make } from "./dom.js";

/** The light or dark theme. It follows the system until the user toggles it. */
export class Theme {
  private readonly system = matchMedia("(prefers-color-scheme: dark)");
  private readonly changes = new EventTarget();
  private chosen: "light" | "dark" | undefined;
  private known = new Map<string, string>();

  constructor() {
    this.system.addEventListener("change", () => this.apply());
    this.apply();
  }

  onChange(listener: () => void, signal?: AbortSignal): void {
    this.changes.addEventListener("change", () => listener(), signal && { signal });
  }

  /** A colour of the style sheets, such as `--ink`, as `#rrggbb`. */
  colour(name: string): string {
    const known = this.known.get(name);
    if (known !== undefined) return known;
    const written = getComputedStyle(document.documentElement).getPropertyValue(name).trim();
    const colour = normaliseColour(written);
    this.known.set(name, colour);
    return colour;
  }

  /** Creates the theme toggle. */
  switch(): HTMLButtonElement {
    const made = make("button", { type: "button", class: "theme", "aria-label": "Dark colours" });
    const show = () => made.setAttribute("aria-pressed", String(this.isDark));
    made.addEventListener("click", () => {
      this.chosen = this.isDark ? "light" : "dark";
      this.apply();
    });
    this.onChange(show);
    show();
    return made;
  }

  private get isDark(): boolean {
    return (this.chosen ?? (this.system.matches ? "dark" : "light")) === "dark";
  }

  private apply(): void {
    document.documentElement.dataset["theme"] = this.isDark ? "dark" : "light";
    this.known = new Map();
    this.changes.dispatchEvent(new Event("change"));
  }
}

/** Normalises a CSS colour to `#rrggbb` through a canvas. */
function normaliseColour(colour: string): string {
  const context = document.createElement("canvas").getContext("2d");
  if (context === null) return colour;
  context.fillStyle = colour;
  return String(context.fillStyle);
}

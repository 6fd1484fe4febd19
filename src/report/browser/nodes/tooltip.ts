import { make } from "../dom.js";

/** The tooltip of the node timeline. */
export class Tooltip {
  private readonly box = make("div", { class: "tip", hidden: "" });

  constructor(private readonly host: HTMLElement) {
    host.append(this.box);
  }

  /** Shows lines to the right of a point of the host, or else left of `fromX`. The first is the title. */
  show([title = "", ...lines]: readonly string[], x: number, y: number, fromX = x): void {
    this.box.replaceChildren(
      make("strong", {}, title),
      ...lines.map((line) => make("span", {}, line)),
    );
    this.box.hidden = false;
    const { clientWidth, clientHeight } = this.host;
    const { offsetWidth: width, offsetHeight: height } = this.box;
    const right = x + 14 + width <= clientWidth ? x + 14 : fromX - 14 - width;
    const below = y + 16 + height <= clientHeight ? y + 16 : y - 12 - height;
    const left = Math.min(Math.max(0, right), Math.max(0, clientWidth - width));
    this.box.style.transform = `translate(${left}px, ${below}px)`;
  }

  hide(): void {
    this.box.hidden = true;
  }
}

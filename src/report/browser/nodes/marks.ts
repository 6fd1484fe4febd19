import { stayEnds } from "../../page/page-data.js";

/** How a bar ended. Each mark has its own shape, so that none depends on colour. */
export type Mark = "takeover" | "evicted" | "lost" | "failed" | "dropped";

/** The marks, in the order of the legend. */
export const marks: readonly (readonly [mark: Mark, meaning: string])[] = [
  ["takeover", "placeholder replaced"],
  ["evicted", "preempted"],
  ["lost", "node lost"],
  ["failed", "failed"],
  ["dropped", "released before finishing"],
];

/** The mark for a kind of bar; undefined for a normal end. */
export function markOf(kind: number): Mark | undefined {
  const end = stayEnds[kind >> 1];
  const isPlaceholder = kind % 2 === 1;
  if (end === "ended") return isPlaceholder ? "takeover" : undefined;
  return end === "standing" ? undefined : end;
}

/** Draws a mark with an outline that is visible on any background. */
export function drawMark(
  context: CanvasRenderingContext2D,
  mark: Mark,
  x: number,
  y: number,
  size: number,
): void {
  context.save();
  context.translate(x, y);
  context.scale(size / 2, size / 2);
  const shape = pathOf(mark);
  context.lineJoin = "round";
  context.lineCap = "round";
  const isOpen = mark === "evicted" || mark === "dropped";
  if (mark === "takeover") {
    // Replacements are frequent, so they get only a small notch.
    context.fillStyle = context.strokeStyle;
    context.fill(shape);
    context.restore();
    return;
  }
  const ink = context.fillStyle;
  context.lineWidth = isOpen ? 1.3 : 0.7;
  context.stroke(shape);
  if (isOpen) {
    context.strokeStyle = ink;
    context.lineWidth = 0.55;
    context.stroke(shape);
  } else {
    context.fill(shape);
  }
  context.restore();
}

/** In a square from -1 to 1: an arrow head, a cross, a diamond, a triangle, a ring. */
export const shapes: Readonly<Record<Mark, string>> = {
  takeover: "M-.5-.8 .7 0-.5 .8Z",
  evicted: "M-.8-.8 .8 .8M.8-.8-.8 .8",
  lost: "M0-1 1 0 0 1-1 0Z",
  failed: "M0-.9 1 .8-1 .8Z",
  dropped: "M.7 0A.7 .7 0 1 1-.7 0 .7 .7 0 1 1 .7 0Z",
};

const paths = new Map<Mark, Path2D>();

function pathOf(mark: Mark): Path2D {
  const path = paths.get(mark) ?? new Path2D(shapes[mark]);
  paths.set(mark, path);
  return path;
}

/** The marks that are drawn at every zoom level. */
export const rareMarks: ReadonlySet<Mark> = new Set(["evicted", "lost", "failed"]);

/** The indices of the bars with a rare mark. */
export function rareBars(kind: Uint8Array): Uint32Array {
  const isRare = Array.from({ length: 2 * stayEnds.length }, (_, each) => {
    const mark = markOf(each);
    return mark !== undefined && rareMarks.has(mark);
  });
  const found: number[] = [];
  for (let bar = 0; bar < kind.length; bar++) if (isRare[kind[bar] ?? 0]) found.push(bar);
  return Uint32Array.from(found);
}

/** A chart that can pan and zoom. Positions and distances are fractions of the viewport. */
export interface PanZoom {
  readonly isWhole: boolean;
  zoom(factor: number, x: number, y: number): void;
  pan(x: number, y: number): void;
  showAll(): void;
}

const zoomStep = 0.7;
const panStep = 0.2;

/** Binds wheel, mouse and touch gestures to a chart. */
export function bindGestures(element: HTMLElement, chart: PanZoom, signal?: AbortSignal): void {
  bindWheel(element, chart);
  bindPointer(element, chart, signal);
  element.addEventListener("dblclick", () => chart.showAll());
}

/** Pans or zooms for a key; false if the key is not bound. */
export function handleKey(event: KeyboardEvent, chart: PanZoom): boolean {
  if (event.ctrlKey || event.metaKey || event.altKey) return false;
  const action = keys.get(event.key);
  if (action === undefined) return false;
  action(chart);
  event.preventDefault();
  return true;
}

const keys: ReadonlyMap<string, (chart: PanZoom) => void> = new Map([
  ["+", (chart) => chart.zoom(zoomStep, 0.5, 0.5)],
  ["=", (chart) => chart.zoom(zoomStep, 0.5, 0.5)],
  ["-", (chart) => chart.zoom(1 / zoomStep, 0.5, 0.5)],
  ["0", (chart) => chart.showAll()],
  ["Home", (chart) => chart.showAll()],
  ["ArrowLeft", (chart) => chart.pan(-panStep, 0)],
  ["ArrowRight", (chart) => chart.pan(panStep, 0)],
  ["ArrowUp", (chart) => chart.pan(0, -panStep)],
  ["ArrowDown", (chart) => chart.pan(0, panStep)],
]);

/** The wheel alone scrolls the page. With Ctrl or Command it zooms, and sideways it pans. */
function bindWheel(element: HTMLElement, chart: PanZoom): void {
  element.addEventListener(
    "wheel",
    (event) => {
      const { width, height, left, top } = element.getBoundingClientRect();
      const isSideways = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (event.ctrlKey || event.metaKey) {
        event.preventDefault();
        // A touchpad pinch arrives as Ctrl+wheel with small deltas.
        const factor = Math.exp(Math.max(-30, Math.min(30, event.deltaY)) / 100);
        chart.zoom(factor, (event.clientX - left) / width, (event.clientY - top) / height);
      } else if (isSideways && !chart.isWhole) {
        event.preventDefault();
        chart.pan((event.deltaX || event.deltaY) / width, 0);
      }
    },
    { passive: false },
  );
}

interface Point {
  readonly x: number;
  readonly y: number;
}

/** One pointer drags, two pinch. */
function bindPointer(element: HTMLElement, chart: PanZoom, signal?: AbortSignal): void {
  const down = new Map<number, Point>();
  element.addEventListener("pointerdown", (event) => {
    if (event.button === 0) down.set(event.pointerId, { x: event.clientX, y: event.clientY });
  });
  const move = (event: PointerEvent) => {
    const before = down.get(event.pointerId);
    if (before === undefined) return;
    const now = { x: event.clientX, y: event.clientY };
    const { width, height, left, top } = element.getBoundingClientRect();
    const [other] = [...down].flatMap(([id, point]) => (id === event.pointerId ? [] : [point]));
    if (other === undefined) {
      chart.pan((before.x - now.x) / width, (before.y - now.y) / height);
    } else {
      const factor = distance(before, other) / Math.max(1, distance(now, other));
      chart.zoom(factor, (other.x - left) / width, (other.y - top) / height);
    }
    down.set(event.pointerId, now);
  };
  const end = (event: PointerEvent) => down.delete(event.pointerId);
  addEventListener("pointermove", move, signal && { signal });
  addEventListener("pointerup", end, signal && { signal });
  addEventListener("pointercancel", end, signal && { signal });
}

function distance(a: Point, b: Point): number {
  return Math.hypot(a.x - b.x, a.y - b.y);
}

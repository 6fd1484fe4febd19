/** A chart that can pan and zoom. Positions and distances are fractions of the viewport. */
export interface PanZoom {
  readonly isWhole: boolean;
  zoom(factor: number, x: number, y: number): void;
  pan(x: number, y: number): void;
  showAll(): void;
}

/** For this long after a page scroll, the wheel keeps scrolling the page. */
const scrollingMs = 400;
const zoomStep = 0.7;
const panStep = 0.2;

let scrolledAt = Number.NEGATIVE_INFINITY;
addEventListener("scroll", () => (scrolledAt = performance.now()), { passive: true });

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

/** A chart that passes under the pointer does not interrupt page scrolling. */
function bindWheel(element: HTMLElement, chart: PanZoom): void {
  element.addEventListener(
    "wheel",
    (event) => {
      const { width, height, left, top } = element.getBoundingClientRect();
      const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
      const isScrolling = performance.now() - scrolledAt < scrollingMs && !event.ctrlKey;
      const hasNoEffect = chart.isWhole && (event.deltaY > 0 || isSideways);
      if (isScrolling || hasNoEffect) return;
      event.preventDefault();
      if (isSideways || event.shiftKey) {
        chart.pan((event.deltaX || event.deltaY) / width, 0);
        return;
      }
      // A touchpad pinch arrives as Ctrl+wheel with small deltas.
      const speed = event.ctrlKey ? 0.01 : 0.002;
      const factor = Math.exp(Math.max(-100, Math.min(100, event.deltaY)) * speed);
      chart.zoom(factor, (event.clientX - left) / width, (event.clientY - top) / height);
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

import type uPlot from "uplot";
import { type Palette, paletteOf } from "../colours.js";
import type { Theme } from "../theme.js";
import { marksIn, type PlacedMark } from "./find-marks.js";
import { drawMark } from "./marks.js";
import type { NodeBars } from "./node-bars.js";
import { paintBars, type Raster, rowOf, type Viewport } from "./raster.js";

/** The side of the smallest grid cell, in CSS pixels. Each cell shows at most one mark. */
const leastCell = 11;
/** When zoomed out, the cells grow until at most this many marks are left. */
const mostMarks = 120;
/** From this row height on, in CSS pixels, all marks are drawn, not only the rare ones. */
const closeRow = 12;

/** A cached image of the bars, repainted only when its inputs change. */
export class Picture {
  private readonly canvas = document.createElement("canvas");
  private image: ImageData | undefined;
  private palette: Palette;
  private painted = "";

  /** @param paint  the palette index of each job */
  constructor(
    private readonly bars: NodeBars,
    private readonly theme: Theme,
    private paint: Uint8Array,
    signal?: AbortSignal,
  ) {
    this.palette = paletteOf(theme);
    theme.onChange(() => {
      this.palette = paletteOf(theme);
      this.painted = "";
    }, signal);
  }

  recolour(paint: Uint8Array): void {
    this.paint = paint;
    this.painted = "";
  }

  /** Draws the bars of a viewport into a rectangle. */
  draw(target: CanvasRenderingContext2D, place: uPlot.BBox, part: Viewport, ratio: number): void {
    const width = Math.round(place.width);
    const height = Math.round(place.height);
    if (width < 1 || height < 1) return;
    const wanted = [width, height, ratio, part.from, part.to, part.top, part.bottom].join();
    if (wanted !== this.painted) this.repaint(width, height, part, ratio);
    this.painted = wanted;
    target.drawImage(this.canvas, place.left, place.top);
  }

  private repaint(width: number, height: number, part: Viewport, ratio: number): void {
    const context = this.canvas.getContext("2d");
    if (context === null) return;
    if (this.image?.width !== width || this.image.height !== height) {
      this.canvas.width = width;
      this.canvas.height = height;
      this.image = context.createImageData(width, height);
    }
    const { image } = this;
    const pixels = new Uint32Array(image.data.buffer);
    const raster = { pixels, width, height, ratio };
    paintBars(raster, part, this.bars, this.paint, this.palette);
    context.putImageData(image, 0, 0);
    this.drawMarks(context, part, raster);
  }

  private drawMarks(context: CanvasRenderingContext2D, part: Viewport, raster: Raster): void {
    const { width, ratio } = raster;
    const { row, gap } = rowOf(raster, part);
    context.fillStyle = this.theme.colour("--ink");
    context.strokeStyle = this.theme.colour("--paper");
    for (const remark of this.findMarks(part, raster, row >= closeRow * ratio)) {
      const { mark, at } = remark;
      const isNotch = mark === "takeover";
      const x = ((at - part.from) / (part.to - part.from)) * width + (isNotch ? 3 * ratio : 0);
      const node = Math.floor(remark.row);
      const y = (node - part.top) * row + (remark.row - node) * (row - gap);
      drawMark(context, mark, x, y, (isNotch ? 6 : 10) * ratio);
    }
  }

  /** Chooses the marks to draw. In crowded areas, one mark stands for its neighbours. */
  private findMarks(
    part: Viewport,
    { width, height, ratio }: Raster,
    isClose: boolean,
  ): PlacedMark[] {
    for (let cell = leastCell * ratio; ; cell *= 1.5) {
      const cells = { columns: Math.ceil(width / cell), rows: Math.ceil(height / cell) };
      const found = marksIn(this.bars, part, cells, isClose);
      if (isClose || found.length <= mostMarks) return found;
    }
  }
}

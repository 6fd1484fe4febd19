import type { WaitCause } from "../../query/wait-causes.js";
import type { Columns } from "../page/page-data.js";
import type { Theme } from "./theme.js";

/** The number of distinct colours. Further series are grey. */
export const hues = 8;

/** The hue of each cause of a wait, in every chart. */
export const causeHues: Readonly<Record<WaitCause, number>> = {
  quota: 1,
  quotaAndCluster: 3,
  userLimit: 5,
  clusterFull: 0,
  fragmentation: 2,
  reserved: 4,
  other: hues,
};

/** The number of shades of each hue. They keep adjacent jobs of one queue distinguishable. */
const shades = 3;

/** The CSS custom property of the colour for a rank. */
export function hueName(rank: number): string {
  return rank < hues ? `--hue-${rank}` : "--hue-others";
}

/** Ranks queues by resource time, largest first. */
export function rankQueues({ jobQueue, barJob, barAmount, barLasts }: Columns, queues: number) {
  const used = new Float64Array(queues);
  for (let bar = 0; bar < barJob.length; bar++) {
    const queue = jobQueue[barJob[bar] ?? 0] ?? 0;
    used[queue] = (used[queue] ?? 0) + (barAmount[bar] ?? 0) * (barLasts[bar] ?? 0);
  }
  const order = [...used.keys()].sort((a, b) => (used[b] ?? 0) - (used[a] ?? 0) || a - b);
  const ranks = new Uint32Array(queues);
  for (const [rank, queue] of order.entries()) ranks[queue] = rank;
  return { order, ranks };
}

/** The palette index of each job. */
export function paintByRank(rankOfJob: (job: number) => number, jobs: number): Uint8Array {
  return Uint8Array.from(
    { length: jobs },
    (_, job) => Math.min(rankOfJob(job), hues) * shades + (job % shades),
  );
}

/** Pixel values. Running bars are solid; idle bars alternate solid and faint stripes. */
export interface Palette {
  readonly solid: Uint32Array;
  readonly faint: Uint32Array;
  readonly track: number;
  /** The dots that mark an absent node. */
  readonly away: number;
}

/** The palette of a theme. */
export function paletteOf(theme: Theme): Palette {
  const paper = rgbOf(theme.colour("--paper"));
  const ink = rgbOf(theme.colour("--ink"));
  const solid: number[] = [];
  const faint: number[] = [];
  for (let rank = 0; rank <= hues; rank++) {
    const hue = rgbOf(theme.colour(hueName(rank)));
    const own = [hue, mix(hue, paper, 0.22), mix(hue, ink, 0.16)];
    solid.push(...own.map(pixelOf));
    faint.push(...own.map((colour) => pixelOf(mix(colour, paper, 0.78))));
  }
  return {
    solid: Uint32Array.from(solid),
    faint: Uint32Array.from(faint),
    track: pixelOf(rgbOf(theme.colour("--track"))),
    away: pixelOf(mix(rgbOf(theme.colour("--soft")), paper, 0.3)),
  };
}

type Rgb = readonly [red: number, green: number, blue: number];

function rgbOf(hex: string): Rgb {
  const number = Number.parseInt(hex.slice(1), 16);
  return [(number >> 16) & 255, (number >> 8) & 255, number & 255];
}

function mix(a: Rgb, b: Rgb, part: number): Rgb {
  const at = (i: 0 | 1 | 2) => Math.round(a[i] + (b[i] - a[i]) * part);
  return [at(0), at(1), at(2)];
}

/** Packs a colour as a little-endian RGBA pixel. */
function pixelOf([red, green, blue]: Rgb): number {
  return ((255 << 24) | (blue << 16) | (green << 8) | red) >>> 0;
}

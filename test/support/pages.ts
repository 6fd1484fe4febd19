import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { unpackPage } from "../../src/report/page/pack.js";
import { outcomes } from "../../src/report/page/page-data.js";

/** The data of the report in a file. */
export function pageIn(path: string) {
  const [, packed = ""] = /id="data">([^<]*)</.exec(readFileSync(path, "utf8")) ?? [];
  return unpackPage(gunzipSync(Buffer.from(packed, "base64")));
}

/** The rows of a report's job table. */
export function jobsIn(path: string) {
  const { head, columns } = pageIn(path);
  return head.jobs.map((job, i) => ({
    job,
    outcome: outcomes[columns.jobOutcome[i]],
    reason: head.reasons[columns.jobReason[i]],
    members: columns.jobMembers[i],
    amount: columns.jobAmount[i],
    attempts: columns.jobAttempts[i],
    wait: columns.jobWait[i],
  }));
}

/** Markup as the text that it shows. */
export function textOf(markup: string): string {
  return markup
    .replace(/<\/?a\b[^>]*>/g, "")
    .replace(/(<[^>]*>|\s)+/g, " ")
    .replace(/&#(\d+);/g, (_, code) => String.fromCharCode(code))
    .trim();
}

/** Asks a status handler for its page. `rows` gives a table's rows as objects by column title. */
export async function statusOf(handler, query = "") {
  const markup = await new Promise<string>((end) =>
    handler(
      { method: "GET", url: `/?${query}`, headers: { host: "localhost" } },
      { writeHead() {}, end },
    ),
  );
  const section = (id) => new RegExp(`<section id="${id}".*?</section>`, "s").exec(markup)?.[0];
  const rowOf = ([row]) => ({
    note: textOf(/<td colspan.*/s.exec(row)?.[0] ?? ""),
    ...Object.fromEntries(
      [...row.matchAll(/<td data-title="(.*?)">(.*?)<\/td>/gs)].map(([, title, cell]) => [
        title,
        textOf(cell),
      ]),
    ),
  });
  return {
    markup,
    text: (id) => textOf(section(id) ?? ""),
    rows: (id) => [...section(id).matchAll(/<tbody>.*?<\/tbody>/gs)].map(rowOf),
    nodes: [...section("nodes").matchAll(/<li.*?<\/li>/gs)].map(([card]) => textOf(card)),
  };
}

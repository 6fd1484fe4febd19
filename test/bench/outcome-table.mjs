// The outcomes of two builds side by side. A row is `{ name, figures }`, and less is better.

const higherIsBetter = new Set(["working GPUs %"]);

/** Any rise from 0 counts, and so does a figure that only the old build has. */
function isWorse(title, old, now) {
  if (old === null || now === null) return old !== null;
  return higherIsBetter.has(title) ? now < 0.9 * old : now > 1.1 * old;
}

function render(figure) {
  if (figure === null) return "-";
  return `${figure >= 100 ? Math.round(figure) : Number(figure.toPrecision(3))}`;
}

function renderChange(old, now) {
  return old === now ? render(now) : `${render(old)} -> ${render(now)}`;
}

/** Undefined if no row has that name. */
function findMean(rows, name, title) {
  const runs = rows.filter((row) => row.name === name);
  if (runs.length === 0) return undefined;
  return runs.reduce((sum, { figures }) => sum + figures[title], 0) / runs.length;
}

/**
 * A Markdown table, the number of its marks, and the names of the marked rows. Throws unless both
 * builds have the same rows.
 *
 * @param repeats  the old and the new build's runs of some rows with other seeds. A figure of such a
 *   row is marked only if its mean in those runs is worse too
 */
export function compareOutcomes(part, oldRows, newRows, repeats = [[], []]) {
  const namesOf = (rows) => rows.map(({ name }) => name).join("\n");
  if (newRows.length === 0) throw new Error(`${part}: nothing was measured`);
  if (namesOf(oldRows) !== namesOf(newRows))
    throw new Error(`${part}: the builds have different rows`);
  const titles = [...new Set(newRows.flatMap(({ figures }) => Object.keys(figures)))];
  const cellOf = (title, row) => {
    const [old, now] = [oldRows, newRows].map((rows) => rows[row].figures[title]);
    if (now === undefined) return "";
    const text = renderChange(old, now);
    if (!isWorse(title, old, now)) return text;
    const means = repeats.map((rows) => findMean(rows, newRows[row].name, title));
    if (means.includes(undefined)) return `${text} WORSE`;
    const both = `${text} (other seeds: ${renderChange(...means)})`;
    return isWorse(title, ...means) ? `${both} WORSE` : both;
  };
  const cells = newRows.map((_, row) => titles.map((title) => cellOf(title, row)));
  const lines = [[part, ...titles], ...newRows.map(({ name }, row) => [name, ...cells[row]])];
  const widths = lines[0].map((_, i) => Math.max(...lines.map((line) => line[i].length)));
  lines.splice(
    1,
    0,
    widths.map((width) => "-".repeat(width)),
  );
  const pad = (cell, i) => cell.padEnd(widths[i]);
  const isMarked = (cell) => cell.endsWith("WORSE");
  return {
    table: lines.map((line) => `| ${line.map(pad).join(" | ")} |`).join("\n"),
    marks: cells.flat().filter(isMarked).length,
    markedRows: newRows.filter((_, row) => cells[row].some(isMarked)).map(({ name }) => name),
  };
}

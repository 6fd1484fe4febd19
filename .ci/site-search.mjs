// A TypeDoc plugin that makes the search find phrases. TypeDoc accepts any word of a query as part
// of any word of a page, so the "a" of "pause a queue" outweighs the rest. It has no option for this.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Renderer } from "typedoc";

/** The function in TypeDoc's script that turns a word of the query into a term for Lunr. */
const defaultTermOf = /(\w+)=>\1\.length\?`\*\$\{\1\}\*`:""/;

/** Where TypeDoc's script reads the query. */
const defaultQuery = /\.value\.trim\(\)/;

/** Such as "won't" and "doesnt". The manual has no contractions, so no page has these words. */
const negations = /\b(?:\w+n['’]t|(?:wo|ca|do|does|did|is|are)nt)\b/gi;

/** Turns punctuation into spaces. Lunr reads `:`, `^` and `~` as syntax, and indexes no final `?`. */
const query = String.raw`.value.replace(${negations}," ").replace(/[^\p{L}\p{N}_]+/gu," ").trim()`;

/** Requires every word, but ignores those of one or two letters if the query has longer ones. */
const termOf = (word, _, words) =>
  word.length > 2 || words.every(({ length }) => length <= 2) ? `+*${word}*` : "";

export function load(app) {
  const afterAssets = -1000;
  const patch = ({ outputDirectory }) => {
    const path = join(outputDirectory, "assets/main.js");
    const script = readFileSync(path, "utf8");
    if (!defaultTermOf.test(script) || !defaultQuery.test(script))
      app.logger.error("TypeDoc's search has changed: update .ci/site-search.mjs.");
    writeFileSync(
      path,
      script.replace(defaultTermOf, () => String(termOf)).replace(defaultQuery, query),
    );
  };
  app.renderer.on(Renderer.EVENT_END, patch, afterAssets);
}

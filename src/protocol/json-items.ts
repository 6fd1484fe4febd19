import { JSONParser, TokenType } from "@streamparser/json";
import { maxNesting, tooDeep } from "./documents.js";
import { escapeControls } from "./escape-controls.js";

/** The `kind` and `apiVersion` of a streamed document, or its syntax error in one line. */
type JsonStreamed =
  | { readonly ok: true; readonly fields: Readonly<Record<string, unknown>> }
  | { readonly ok: false; readonly message: string };

class JsonError extends Error {}

/**
 * Parses a JSON object piece by piece and visits each element of its array `key`. Visited elements
 * are not retained. Errors thrown by `chunks` or `visit` pass through.
 */
export function streamJsonItems(
  chunks: Iterable<string>,
  key: string,
  visit: (item: unknown) => void,
): JsonStreamed {
  const parser = new JSONParser({
    paths: [`$.${key}.*`, "$.kind", "$.apiVersion"],
    keepStack: false,
  });
  const parsed: unknown[] = [];
  const fields: Record<string, unknown> = {};
  let [depth, count] = [0, 0];
  parser.onToken = ({ token }) => {
    if (token === TokenType.LEFT_BRACE || token === TokenType.LEFT_BRACKET) depth += 1;
    else if (token === TokenType.RIGHT_BRACE || token === TokenType.RIGHT_BRACKET) depth -= 1;
    if (depth > maxNesting) throw new JsonError(tooDeep);
  };
  parser.onValue = ({ key: field, value, stack }) => {
    if (stack.length === 1) fields[String(field)] = value;
    else parsed.push(value);
  };
  parser.onError = (error) => {
    if (error instanceof JsonError) throw error;
    const position = `after ${count + parsed.length} of its ${key}`;
    throw new JsonError(`invalid JSON ${position}: ${error.message.slice(0, 200)}`);
  };
  try {
    for (const piece of piecesOf(chunks)) {
      parser.write(piece);
      count += parsed.length;
      for (const item of parsed.splice(0)) visit(item);
    }
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    return { ok: false, message: escapeControls(error.message) };
  }
  if (depth === 0) return { ok: true, fields };
  return { ok: false, message: `the JSON is truncated after ${count} of its ${key}` };
}

/** Small pieces keep few parsed elements waiting for their visit. */
function* piecesOf(chunks: Iterable<string>): Generator<Uint8Array> {
  const size = 65_536;
  for (const chunk of chunks) {
    const bytes = new TextEncoder().encode(chunk);
    for (let from = 0; from < bytes.length; from += size) yield bytes.subarray(from, from + size);
  }
}

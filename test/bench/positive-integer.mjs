import { InvalidArgumentError } from "commander";

/** Parses the value of an option. */
export function positiveInteger(text) {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a positive integer.");
}

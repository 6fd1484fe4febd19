import { fieldKeys } from "./field-keys.js";
import type { Gang } from "./gang.js";
import { findText, type Texts } from "./object-meta.js";
import { quote } from "./quote.js";
import type { Report } from "./read-amounts.js";

const styleKey = "gangSchedulingStyle";
const timeoutKey = "placeholderTimeoutInSeconds";

/**
 * How a gang is to be treated, as words `key=value`. What is not said, or cannot be understood, is
 * the usual style and the default time.
 */
export function readPolicy(
  annotations: Texts | undefined,
  defaultStyle: Gang["style"],
  warn: Report,
): Pick<Gang, "style" | "timeoutMs"> {
  const words = (findText(annotations, fieldKeys.policy) ?? "").split(/\s+/);
  const wordOf = (key: string) =>
    words.find((word) => word.startsWith(`${key}=`))?.slice(key.length + 1);
  const style = wordOf(styleKey) ?? defaultStyle;
  const seconds = wordOf(timeoutKey) ?? "0";

  const isStyle = style === "Hard" || style === "Soft";
  const isTime = /^[0-9]{1,9}$/.test(seconds);
  if (!isStyle) warn(`${styleKey} ${quote(style)} is not known; it is ${defaultStyle} now.`);
  if (!isTime) warn(`${timeoutKey} ${quote(seconds)} is no time; it is the default now.`);
  return { style: isStyle ? style : defaultStyle, timeoutMs: isTime ? Number(seconds) * 1000 : 0 };
}

import * as z from "zod";

const error = "expected an RFC 3339 time such as 2030-01-31T08:00:00Z";

/** An RFC 3339 time, parsed to milliseconds. */
export const timestamp = z
  .string(error)
  // The RFC allows lower case, and a space for the `T`, which `date --rfc-3339` prints.
  .transform((text) => text.toUpperCase().replace(" ", "T"))
  .pipe(z.iso.datetime({ offset: true, error }))
  .transform((text) => Math.max(0, Date.parse(text)));

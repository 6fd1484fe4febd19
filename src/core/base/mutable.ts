/** A type whose own fields can be assigned. */
export type Mutable<Row> = { -readonly [Field in keyof Row]: Row[Field] };

/** An iterator whose current item can be read without advancing. */
export class Cursor<Item> {
  /** The current item; undefined at the end. */
  item: Item | undefined;
  private readonly rest: Iterator<Item>;

  constructor(items: Iterable<Item>) {
    this.rest = items[Symbol.iterator]();
    this.step();
  }

  step(): void {
    const { done, value } = this.rest.next();
    this.item = done === true ? undefined : value;
  }
}

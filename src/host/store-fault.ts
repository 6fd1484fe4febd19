/** A store cannot be opened or read. The message is one line and names the file. */
export class StoreFault extends Error {
  override readonly name = "StoreFault";
}

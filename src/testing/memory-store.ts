import type { Call, Kept, Notes, Store } from "../host/store.js";

/** An in-memory store for testing restarts. */
export class MemoryStore implements Store {
  private snapshot: readonly string[] | null = null;
  private calls: Call[] = [];
  private untold = 0;
  private readonly notes = new Map<string, string>();
  private isOpen = false;

  load(): Kept {
    this.isOpen = true;
    const { snapshot, untold } = this;
    return { snapshot, calls: [...this.calls], untold, notes: new Map(this.notes) };
  }

  append(call: Call, notes: Notes): void {
    this.expectOpen();
    this.calls.push(call);
    this.untold = 1;
    for (const [key, text] of notes) {
      if (text === null) this.notes.delete(key);
      else this.notes.set(key, text);
    }
  }

  markTold(): void {
    this.expectOpen();
    this.untold = 0;
  }

  saveSnapshot(pieces: Iterable<string>): void {
    this.expectOpen();
    this.snapshot = [...pieces];
    this.calls = [];
  }

  close(): void {
    this.isOpen = false;
  }

  private expectOpen(): void {
    if (!this.isOpen) throw new Error("the store is closed");
  }
}

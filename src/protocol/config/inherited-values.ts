import { must } from "../../core/base/fail.js";
import { wildcard } from "../../core/model/queue/limit.js";

/** The values that ancestor queues set for each user or group, during a depth-first walk. */
export class InheritedValues<Value> {
  private readonly values = new Map<string, Value>();
  /** The undo log, newest last. */
  private readonly before: (readonly [string, Value | undefined])[] = [];

  find(name: string): Value | undefined {
    return this.values.get(name) ?? this.values.get(wildcard);
  }

  findOwn(name: string): Value | undefined {
    return this.values.get(name);
  }

  set(name: string, value: Value): void {
    this.before.push([name, this.values.get(name)]);
    this.values.set(name, value);
  }

  /** Returns a checkpoint for `rollback`. */
  mark(): number {
    return this.before.length;
  }

  rollback(mark: number): void {
    while (this.before.length > mark) {
      const [name, value] = must(this.before.pop(), "a change that was counted");
      if (value === undefined) this.values.delete(name);
      else this.values.set(name, value);
    }
  }
}

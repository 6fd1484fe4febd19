/** Sums the counters of several runs. */
export class Totals {
  private readonly counts = new Map<string, number>();

  add(counters: Record<string, number>): void {
    for (const name in counters) this.counts.set(name, this.get(name) + counters[name]);
  }

  /** The counters of one kind, such as `evictions`, in one line. */
  render(kind: string): string {
    return `${kind}: ${this.namesOf(kind)
      .map((name) => `${name} ${this.get(`${kind} ${name}`)}`)
      .join(", ")}`;
  }

  /** A table of how often each check asserted, and how often an exception excused it. */
  renderChecks(): string {
    const row = (name: string, ...cells) =>
      name.padEnd(20) + cells.map((cell) => `${cell}`.padStart(10)).join("");
    const rows = this.namesOf("checked", "excused").map((name) =>
      row(name, this.get(`checked ${name}`), this.get(`excused ${name}`)),
    );
    return [row("check", "asserted", "excused"), ...rows].join("\n");
  }

  private get(name: string): number {
    return this.counts.get(name) ?? 0;
  }

  private namesOf(...kinds: string[]): string[] {
    const pairs = [...this.counts.keys()].map((key) => key.split(" "));
    const names = pairs.filter(([kind]) => kinds.includes(kind)).map(([, name]) => name);
    return [...new Set(names)].sort(new Intl.Collator("en", { numeric: true }).compare);
  }
}

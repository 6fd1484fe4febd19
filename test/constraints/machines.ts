/** The shares of one device. */
type Device = Map<string, number>;

/** Machines `n0`, `n1`, ... with devices that pods share, as plainly as it can be said. */
export class Machines {
  private readonly devices: ReadonlyMap<string, readonly Device[]>;

  /** @param sizes  how many devices each machine has */
  constructor(sizes: readonly number[]) {
    this.devices = new Map(
      sizes.map((count, i) => [`n${i}`, Array.from({ length: count }, () => new Map())]),
    );
  }

  /** Starts a pod on the fullest device that fits, or on whole ones; false if there are none. */
  start(key: string, machine: string, wanted: number): boolean {
    const chosen = choose(this.devices.get(machine) ?? [], wanted);
    for (const device of chosen ?? []) device.set(key, Math.min(wanted, 1000));
    return chosen !== undefined;
  }

  /** Whether any machine could start it. */
  couldStart(wanted: number): boolean {
    return [...this.devices.values()].some((each) => choose(each, wanted) !== undefined);
  }

  /** Ends one of the pods that run; undefined: there are not so many. */
  end(which: number): string | undefined {
    const all = [...this.devices.values()].flat();
    const key = [...new Set(all.flatMap((device) => [...device.keys()]))][which];
    if (key !== undefined) for (const device of all) device.delete(key);
    return key;
  }
}

function choose(devices: readonly Device[], wanted: number): readonly Device[] | undefined {
  if (wanted >= 1000) {
    const idle = devices.filter((device) => device.size === 0);
    return idle.length * 1000 < wanted ? undefined : idle.slice(0, wanted / 1000);
  }
  const [fullest] = devices
    .filter((device) => usedOf(device) + wanted <= 1000)
    .sort((a, b) => usedOf(b) - usedOf(a));
  return fullest && [fullest];
}

function usedOf(device: Device): number {
  return [...device.values()].reduce((sum, amount) => sum + amount, 0);
}

/** One `key=value` part of a settings string. */
export interface SettingPart {
  /** Empty for a bare value. */
  readonly key: string;
  readonly value: string;
}

/** Splits a settings string such as `sort=fifo+classic`. */
export function splitSettings(settings: string): readonly SettingPart[] {
  // A plus separates two settings, except where it joins nodes within one value. The pattern has an
  // alternative for each such case:
  // - A count and a type follow it, as in `nodes=4xgpu=8+2xgpu=4`.
  // - It joins copies of named nodes, as in `add-nodes=4xgpu-1+2xcpu-1`. A queue file whose name
  //   begins like a count, such as `2xl.yaml`, is told from those by its extension.
  return settings
    .split(/\+(?!\d+x[^+]*=|(?<=add-nodes=\d+x[^=]*)\d+x(?![^+]*\.(?:ya?ml|json|txt)\b))/)
    .map((word) => {
      const at = word.indexOf("=");
      return at === -1
        ? { key: "", value: word }
        : { key: word.slice(0, at), value: word.slice(at + 1) };
    });
}

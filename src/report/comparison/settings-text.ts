/** One `key=value` part of a settings string. */
export interface SettingPart {
  /** Empty for a bare value. */
  readonly key: string;
  readonly value: string;
}

/** Splits a settings string such as `sort=fifo+classic`. */
export function splitSettings(settings: string): readonly SettingPart[] {
  // In nodes=4xgpu=8+2xgpu=4 and add-nodes=4xgpu-1+2xcpu-1 the plus joins node types.
  return settings
    .split(/\+(?!\d+x[^+]*=|(?<=add-nodes=\d+x[^=]*)\d+x(?![^+]*\.(?:ya?ml|json|txt)\b))/)
    .map((word) => {
      const at = word.indexOf("=");
      return at === -1
        ? { key: "", value: word }
        : { key: word.slice(0, at), value: word.slice(at + 1) };
    });
}

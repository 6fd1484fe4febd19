/** What one word of some settings sets. */
export interface SettingWord {
  /** Empty: the value stands alone. */
  readonly key: string;
  readonly value: string;
}

/** Takes settings apart as people write them: `sort=fifo+classic`. */
export function wordsIn(settings: string): readonly SettingWord[] {
  // In nodes=4xgpu=8+2xgpu=4 the plus joins node types.
  return settings.split(/\+(?!\d+x[^+]*=)/).map((word) => {
    const at = word.indexOf("=");
    return at === -1
      ? { key: "", value: word }
      : { key: word.slice(0, at), value: word.slice(at + 1) };
  });
}

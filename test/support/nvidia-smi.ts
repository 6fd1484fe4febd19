import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Puts a mock `nvidia-smi` with the GPUs `GPU-0a` to `GPU-5a` into a folder. */
export function mockNvidiaSmi(folder: string) {
  const file = join(folder, "gpu-processes");
  const script = `#!/bin/sh
case $1 in
  --query-gpu=uuid) printf 'GPU-%sa\\n' 0 1 2 3 4 5 ;;
  --query-compute-apps=gpu_uuid,pid,used_memory) cat '${file}' ;;
  *) exit 2 ;;
esac`;
  writeFileSync(join(folder, "nvidia-smi"), script, { mode: 0o755 });
  const setProcesses = (...rows: string[]) => {
    writeFileSync(`${file}.new`, rows.join("\n"));
    renameSync(`${file}.new`, file);
  };
  setProcesses();
  return { PATH: `${folder}:${process.env.PATH}`, file, setProcesses };
}

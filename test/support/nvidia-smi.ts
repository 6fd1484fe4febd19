import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Puts a mock `nvidia-smi` with the GPUs `GPU-0a` to `GPU-5a` into a folder. */
export function mockNvidiaSmi(folder: string, totalMiB: number | string = 16_000) {
  const file = join(folder, "gpu-processes");
  const script = `#!/bin/sh
. '${file}.failure'
case $1 in
  --query-gpu=uuid,memory.total) printf 'GPU-%sa, ${totalMiB}\\n' 0 1 2 3 4 5 ;;
  --query-gpu=uuid) printf 'GPU-%sa\\n' 0 1 2 3 4 5 ;;
  --query-compute-apps=gpu_uuid,pid,used_memory) cat '${file}' ;;
  *) exit 2 ;;
esac`;
  writeFileSync(join(folder, "nvidia-smi"), script, { mode: 0o755 });
  const setProcesses = (...rows: string[]) => {
    writeFileSync(`${file}.new`, rows.join("\n"));
    renameSync(`${file}.new`, file);
  };
  const fail = (code: number, text = "") =>
    writeFileSync(`${file}.failure`, `echo "${text}"; exit ${code}`);
  /** A newer driver lists the GPUs that are left, and exits with 0. */
  const lose = (text: string, left: number) =>
    writeFileSync(
      `${file}.failure`,
      `echo "${text}"; case $1 in --query-gpu=*) seq -f 'GPU-%ga, 16000' 0 ${left - 1}; exit; esac`,
    );
  const repair = () => writeFileSync(`${file}.failure`, "");
  repair();
  setProcesses();
  return { PATH: `${folder}:${process.env.PATH}`, file, setProcesses, fail, lose, repair };
}

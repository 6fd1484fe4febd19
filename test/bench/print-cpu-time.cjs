// Preloaded with `--require`: prints the CPU time of the process in ms when it exits.
process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  require("node:fs").writeSync(1, `${(user + system) / 1000}\n`);
});

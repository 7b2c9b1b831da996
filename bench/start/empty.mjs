// Prints the processor time of the process, in milliseconds, when it exits. Alone, it is the empty program.

process.on('exit', () => {
  const { user, system } = process.cpuUsage();
  // `console` would load Node's streams and sockets, and so hide a part of each library's cost.
  process.getBuiltinModule('node:fs').writeSync(1, String((user + system) / 1_000));
});

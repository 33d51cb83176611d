/** Loads `node:sqlite` on first use, without the ExperimentalWarning that earlier releases of Node 24 print for it. */
export function loadSqlite(): typeof import('node:sqlite') {
  const { emitWarning } = process;
  // Loading is synchronous, so no other warning can be lost.
  process.emitWarning = () => undefined;
  try {
    return process.getBuiltinModule('node:sqlite');
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * Returns the arguments of `spawn` or `execFile` for npm, npx or a tool in node_modules/.bin. On Windows these are batch files,
 * which need a shell, and Node does not quote the words that it passes to one.
 */
export function shimCommand<Options>(
  program: string,
  args: readonly string[],
  options: Options,
): [string, readonly string[], Options] {
  if (process.platform !== 'win32') return [program, args, options];
  return [[program, ...args].map(quote).join(' '), [], { ...options, shell: true }];
}

/** Plain words stay unquoted, because a batch file that is found on the PATH under a quoted name cannot locate itself. */
function quote(word: string): string {
  return /^[\w@:./\\-]+$/.test(word) ? word : `"${word.replace(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`;
}

/** Reports progress on stderr, because the results go to stdout. */
export function say(text: string): void {
  process.stderr.write(`${text}\n`);
}

/** Matches the strings of a JSON text, so as to step over them, and its numbers. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Replaces each number in a JSON text. `JSON.parse` rounds numbers, and shows a reviver their text only from Node 22 on. */
export function replaceJsonNumbers(json: string, replace: (number: string) => string): string {
  return json.replace(tokens, (token) => (token.startsWith('"') ? token : replace(token)));
}

/** Matches the strings of a JSON text, so as to step over them, and its numbers. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Replaces each number in a JSON text. `JSON.parse` rounds numbers, and older browsers do not show a reviver their text. */
export function replaceJsonNumbers(json: string, replace: (number: string) => string): string {
  return json.replace(tokens, (token) => (token.startsWith('"') ? token : replace(token)));
}

/**
 * Decides whether a filter is a CEL expression or plain text to search for. Anything with the marks of an expression counts
 * as one, so that a mistake in it is reported instead of matching nothing.
 */

const expressionMarks =
  /[=!]=|[<>]|&&|\|\||\w\(|\sin\s+(\[|headers\b|value\b)|^[!(\s]*((value|headers)[.[]|(key|text|bytes|timestamp|offset|partition|topic)(\.|\s+=\s))/;

/** Returns the text that a filter searches for, or undefined if it is empty or an expression. */
export function plainTextOf(filter: string): string | undefined {
  const trimmed = filter.trim();
  const quoted = /^(?:"([^"]+)"|'([^']+)')$/.exec(trimmed);
  if (quoted !== null) return quoted[1] ?? quoted[2];
  return trimmed === '' || expressionMarks.test(trimmed) ? undefined : trimmed;
}

/** Plain text matches keys and values in any case, and also where JSON has escaped it. */
export function expressionOf(filter: string): string {
  const text = plainTextOf(filter);
  if (text === undefined) return filter;
  const inJson = JSON.stringify(text).slice(1, -1);
  const inAsciiJson = inJson.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const forms = [...new Set([text, inJson, inAsciiJson])].map((form) => form.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  const pattern = JSON.stringify(`(?i)${forms.join('|')}`);
  return `key != null && key.matches(${pattern}) || text != null && text.matches(${pattern})`;
}

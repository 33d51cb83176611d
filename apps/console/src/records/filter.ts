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

/** An expression may have 4,096 characters. */
const patternLengthMax = 4_000;

/** Plain text matches keys and values in any case, however JSON has escaped or spaced it. Very long text matches only as typed. */
export function expressionOf(filter: string): string {
  const text = plainTextOf(filter);
  if (text === undefined) return filter;
  const tolerant = patternLiteral(jsonPatternOf(text));
  const pattern = tolerant.length <= patternLengthMax ? tolerant : patternLiteral(escapePattern(text));
  return `[key, text].exists(each, each != null && each.matches(${pattern}))`;
}

/**
 * Finds text in the values of headers. Plain text must not do so itself: an order number would also match the offsets and
 * timestamps in the headers of other dead letters, which "Send back all matches" would then send.
 */
export function headerExpressionOf(text: string): string {
  return `headers.exists(name, headers[name].matches(${patternLiteral(escapePattern(text))}))`;
}

/** A colon or comma next to a quote, with its white space, or else a character that is not a letter or digit of ASCII. */
const jsonVariable = /(?<=")\s*([:,])\s*|(,)\s*(?=")|[^a-zA-Z0-9]/gu;

/** The JSON view adds white space, so text that is copied from it differs from what is stored. */
function jsonPatternOf(text: string): string {
  return text.replace(jsonVariable, (character, afterQuote?: string, beforeQuote?: string) => {
    const separator = afterQuote ?? beforeQuote;
    if (separator !== undefined) return `\\s*${separator}\\s*`;
    const spellings = [...new Set(spellingsOf(character))].map(escapePattern).join('|');
    return spellings === escapePattern(character) ? spellings : `(?:${spellings})`;
  });
}

/** Python escapes everything but ASCII, PHP also slashes, and Go, Gson and .NET the characters that matter in HTML. */
function spellingsOf(character: string): string[] {
  const spellings = [character, character === '/' ? '\\/' : JSON.stringify(character).slice(1, -1)];
  if (!/[^ -~]|["&'+<=>`]/.test(character)) return spellings;
  // Ignoring case does not equate \u00dc with \u00fc.
  const cases = [character, character.toLowerCase(), character.toUpperCase()].filter(
    (each) => each.length === character.length,
  );
  const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return [...spellings, ...cases.map((each) => each.replace(/./gs, escapeUnit))];
}

function escapePattern(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}

function patternLiteral(pattern: string): string {
  return JSON.stringify(`(?i)${pattern}`);
}

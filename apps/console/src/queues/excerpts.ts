/**
 * Shortens the texts of a table's column so that the rows can be told apart. Where a text differs from another only after a long
 * common part, that part is left out. The results are not escaped.
 */

/** Texts are compared up to this length. */
export const comparedLength = 16_384;
/** A difference is shown from the start of its JSON field or of a word, if that is this near, and for `trailLength` more. */
const fieldLeadLength = 28;
const leadLength = 18;
const trailLength = 10;
/** Leaving out less would save nothing. */
const gapLengthMin = 8;
const excerptLength = 200;
/** About this much fits in a narrow cell. */
const visibleLength = 36;

/** Returns one excerpt for each text. The words in the first `headLength` characters are always kept. */
export function excerptsOf(texts: readonly string[], headLength = 0): string[] {
  const lines = texts.map((text) => text.slice(0, comparedLength).replace(/\s{2,}|\n/g, ' '));
  const sorted = [...new Set(lines)].sort();
  const shared = sorted.slice(1).map((line, index) => sharedLength(sorted[index] as string, line));
  const candidates = lines.map((line) => {
    const rank = sorted.indexOf(line);
    const differences = [...minimaOf(shared.slice(0, rank).reverse()), ...minimaOf(shared.slice(rank))].sort(
      (a, b) => a - b,
    );
    const full = excerptOf(line, differences, headLength);
    const fits = full.lastAt < visibleLength;
    return { line, full: full.text, short: fits ? full.text : excerptOf(line, differences.slice(-1), 0).text };
  });
  // The last difference is the most specific one, so it replaces the others if they would push it out of sight.
  const visible = (text: string): string => text.slice(0, visibleLength);
  return candidates.map(({ line, full, short }) =>
    candidates.some((other) => other.line !== line && visible(other.short) === visible(short)) ? full : short,
  );
}

function sharedLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/** In sorted order, what a text shares with a distant one is the least that any neighbors between them share. */
function minimaOf(lengths: readonly number[]): number[] {
  const minima: number[] = [];
  for (const length of lengths) if (length < (minima.at(-1) ?? Number.POSITIVE_INFINITY)) minima.push(length);
  return minima;
}

/** `lastAt` is where the last of the sorted differences appears in the text. */
function excerptOf(line: string, differences: readonly number[], headLength: number): { text: string; lastAt: number } {
  let excerpt = '';
  let partStart = 0;
  let partEnd = Math.max(0, line.lastIndexOf(' ', headLength));
  for (const at of differences) {
    const start = leadStart(line, at);
    if (start - partEnd >= gapLengthMin) {
      excerpt += `${line.slice(partStart, partEnd)}…`;
      partStart = start;
    }
    partEnd = Math.max(partEnd, at + trailLength);
  }
  const whole = excerpt + line.slice(partStart, partStart + excerptLength + 1);
  const shortened = whole.length > excerptLength ? `${whole.slice(0, excerptLength)}…` : whole;
  // A cut may have split a surrogate pair.
  const text = shortened.replace(/\p{Surrogate}/gu, '');
  return { text, lastAt: excerpt.length + (differences.at(-1) ?? 0) - partStart };
}

function leadStart(line: string, at: number): number {
  const field = Math.max(...[',"', '{"', ', "'].map((opening) => line.lastIndexOf(opening, at - 1)));
  if (field >= 0 && at - field <= fieldLeadLength) return field + 1;
  const earliest = Math.max(0, at - leadLength);
  return earliest + 1 + line.slice(earliest, at).indexOf(' ');
}

/**
 * Also leaves out a class name that all errors share, and the markup of an HTML page that an error quotes, unless only that tells
 * them apart.
 */
export function errorExcerptsOf(errors: readonly string[]): string[] {
  const texts = errors.map((error) => (/<(!doctype html|html)\b/i.test(error) ? withoutMarkup(error) : error));
  const shown = new Set(texts).size === new Set(errors).size ? texts : errors;
  const className = /^\w*Error: /.exec(shown[0] ?? '')?.[0] ?? '';
  const start = shown.every((text) => text.startsWith(className)) ? className.length : 0;
  return excerptsOf(
    shown.map((text) => text.slice(start)),
    20,
  );
}

/** The error may have been cut in the middle of an element. */
function withoutMarkup(html: string): string {
  return html
    .replace(/<(style|script)\b.*?(<\/\1>|$)|<[!/a-z][^>]*(>|$)/gis, ' ')
    .replace(/\s+/g, ' ')
    .trim();
}

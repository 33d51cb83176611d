/** What the text of one CSV cell can be. A number is copied digit for digit, and never parsed. */

export type DecimalMark = '.' | ',';

/** Leading zeros make a cell text. So does an exponent without a mark or a sign, as in the part number 12E3. */
const integer = /^-?(?:0|[1-9]\d*)(?:[eE][-+]\d{1,3})?$/;
const bareExponent = /^-?[1-9]\d*[eE]\d{1,3}$/;
const ungrouped = {
  '.': /^-?(?:0|[1-9]\d*)?\.\d+(?:[eE][-+]?\d{1,3})?$/,
  ',': /^-?(?:0|[1-9]\d*)?,\d+(?:[eE][-+]?\d{1,3})?$/,
};
const grouped = {
  '.': /^-?[1-9]\d{0,2}([,'’ \u00a0\u202f])\d{3}(?:\1\d{3})*(?:\.\d+)?$/,
  ',': /^-?[1-9]\d{0,2}([.'’ \u00a0\u202f])\d{3}(?:\1\d{3})*(?:,\d+)?$/,
};
const ipAddress = /^(?:(?:1?\d?\d|2[0-4]\d|25[0-5])(?:\.|$)){4}$/;
const booleans = new Set(['true', 'True', 'TRUE', 'false', 'False', 'FALSE']);
/** How R, pandas, Excel, databases and people write a missing value. */
const missingMarkers = new Set(['NA', 'N/A', 'n/a', '#N/A', '<NA>', 'NaN', 'nan', 'NULL', 'null', 'None', '\\N', '-']);

export function isInteger(text: string): boolean {
  return integer.test(text);
}

/** `2e5`, which is a number only in a column whose other cells have decimals or exponents. */
export function hasBareExponent(text: string): boolean {
  return bareExponent.test(text);
}

/** The JSON for a number that is written with this decimal mark, or undefined if the text is not one. */
export function numberOf(text: string, mark: DecimalMark): string | undefined {
  if (integer.test(text)) return text;
  if (ungrouped[mark].test(text)) {
    const json = mark === '.' ? text : text.replace(',', '.');
    return json[0] === '.' || json.startsWith('-.') ? json.replace('.', '0.') : json;
  }
  const separator = grouped[mark].exec(text)?.[1];
  return separator === undefined || ipAddress.test(text) ? undefined : text.replaceAll(separator, '').replace(',', '.');
}

export function booleanOf(text: string): string | undefined {
  return booleans.has(text) ? text.toLowerCase() : undefined;
}

export function isMissing(text: string): boolean {
  return missingMarkers.has(text);
}

/** Distinguishes names from data. `digits` covers dates, times, ranges and amounts. */
export type Shape = 'blank' | 'missing' | 'name' | 'year' | 'number' | 'boolean' | 'digits';

export function shapeOf(cell: string): Shape {
  const text = cell.trim();
  if (text === '') return 'blank';
  if (isMissing(text)) return 'missing';
  if (booleans.has(text)) return 'boolean';
  if (/^(?:19|20)\d\d$/.test(text)) return 'year';
  if ((numberOf(text, '.') ?? numberOf(text, ',')) !== undefined) return 'number';
  return /^[-+$€£]?\d[\d\s.,:/TZ+-]*[%€]?$/.test(text) ? 'digits' : 'name';
}

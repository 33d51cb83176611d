/**
 * Parses durations, sizes and counts as people write them: `1h30m`, `64 MiB`, `10,000`. Results are exact whole numbers.
 * Nothing is rounded or guessed: text with two plausible meanings (`1M`, `64k`, `1,5 s`) fails with INVALID_CONFIG,
 * whose message quotes the text and says what to write instead.
 *
 * A duration or size other than 0 needs a unit, unless the name of its field has one, as `retention.ms` does. Only such a field
 * uses `parseMilliseconds`, `parseBytes` or `parseBytesPerSecond`.
 */
import { DomainError } from '../errors/errors.ts';

interface Quantity {
  readonly name: string;
  readonly baseUnit: string;
  readonly examples: string;
  /** Multiples of the base unit, by lower-case spelling. */
  readonly units: ReadonlyMap<string, number>;
  /** Spellings with two meanings, each with the advice to give. */
  readonly ambiguous: readonly (readonly [RegExp, string])[];
}

const duration: Quantity = {
  name: 'duration',
  baseUnit: 'milliseconds',
  examples: '500ms, 10s, 1h30m or 7d',
  units: unitTable({
    'ms msec msecs milli millis millisecond milliseconds': 1,
    's sec secs second seconds': 1_000,
    'm min mins minute minutes': 60_000,
    'h hr hrs hour hours': 3_600_000,
    'd day days': 86_400_000,
    'w wk wks week weeks': 604_800_000,
  }),
  ambiguous: [
    [/^M$/, 'M could mean minutes or months; write min or use days'],
    [/^(mo|mon|months?|y|yrs?|years?)$/i, 'months and years vary in length; use days, such as 30d or 365d'],
  ],
};

const size: Quantity = {
  name: 'size',
  baseUnit: 'bytes',
  examples: '512B, 64 MiB or 1GB',
  units: unitTable({
    'b byte bytes': 1,
    'kb kilobyte kilobytes': 1e3,
    'mb megabyte megabytes': 1e6,
    'gb gigabyte gigabytes': 1e9,
    'tb terabyte terabytes': 1e12,
    'ki kib kibibyte kibibytes': 2 ** 10,
    'mi mib mebibyte mebibytes': 2 ** 20,
    'gi gib gibibyte gibibytes': 2 ** 30,
    'ti tib tebibyte tebibytes': 2 ** 40,
  }),
  ambiguous: [
    [
      /^[kmgt]$/i,
      'the unit could be binary or decimal; write KiB, MiB, GiB or TiB (1,024) or kB, MB, GB or TB (1,000)',
    ],
    [/^[KMGT]b$/, 'the unit could mean bits or bytes; write a capital B for bytes'],
  ],
};

const count: Quantity = { name: 'number', baseUnit: '', examples: '16 or 10,000', units: new Map(), ambiguous: [] };

/** Returns milliseconds for `7d`, `1h30m`, `10 s` or `1.5h`. */
export function parseDuration(text: string): number {
  return parseWithUnit(text, duration);
}

/** Like `parseDuration`, but a number without a unit is in milliseconds. */
export function parseMilliseconds(text: string): number {
  return parse(text, duration);
}

/** Returns bytes for `64 MiB` (powers of 1,024) or `64MB` (powers of 1,000). */
export function parseByteSize(text: string): number {
  return parseWithUnit(text, size);
}

/** Like `parseByteSize`, but a number without a unit is in bytes. */
export function parseBytes(text: string): number {
  return parse(text, size);
}

/** Returns bytes per second for a size with an optional `/s`, such as `4 MiB/s`. */
export function parseByteRate(text: string): number {
  return parseByteSize(text.replace(perSecond, ''));
}

/** Like `parseByteRate`, but a number without a unit is in bytes per second. */
export function parseBytesPerSecond(text: string): number {
  return parseBytes(text.replace(perSecond, ''));
}

/** Returns the whole number in `10000`, `10,000`, `10_000` or `1e4`. */
export function parseCount(text: string): number {
  return parse(text, count);
}

const textLengthMax = 100;
/** A number, then its unit if it has one. */
const termPattern = /\s*(\.?\d[\d.,_]*(?:e[+-]?\d{1,2})?)\s*([a-z]*)/giy;
const numberPattern = /^(\d*|\d+(?:_\d+)+|[1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d*))?(?:e(.+))?$/i;

const perSecond = /\/\s*(s|sec|second)\s*$/i;

function refuse(text: string, quantity: Quantity, reason: string): never {
  const shown = JSON.stringify(text.length > textLengthMax ? `${text.slice(0, textLengthMax)}...` : text);
  throw new DomainError('INVALID_CONFIG', `invalid ${quantity.name} ${shown}: ${reason}`);
}

function parseWithUnit(text: string, quantity: Quantity): number {
  const isBare = /^\+?[\d.,_]+(e[+-]?\d+)?$/i.test(text.trim());
  if (isBare && Number(text) !== 0) refuse(text, quantity, `it needs a unit, as in ${quantity.examples}`);
  return parse(text, quantity);
}

function parse(text: string, quantity: Quantity): number {
  const fail = (reason: string): never => refuse(text, quantity, reason);
  const expected = `expected a value such as ${quantity.examples}`;
  const body = text.length > textLengthMax ? '' : text.trim().replace(/^\+/, '');
  if (/^-[\d.]/.test(body)) fail('it must not be negative');
  const terms = [...body.matchAll(termPattern)];
  if (terms.length === 0 || terms.map(([term]) => term).join('') !== body) fail(expected);
  // Only a duration is a sum, and each of its terms needs a unit: `1h30` could end in minutes or seconds.
  if (terms.length > 1 && (quantity !== duration || terms.some(([, , unit]) => unit === ''))) fail(expected);

  let total = 0n;
  let previousFactor = Number.POSITIVE_INFINITY;
  for (const [, number = '', unit = ''] of terms) {
    const advice = quantity.ambiguous.find(([pattern]) => pattern.test(unit))?.[1];
    const factor = unit === '' ? 1 : quantity.units.get(unit.toLowerCase());
    if (advice !== undefined || factor === undefined) return fail(advice ?? `unknown unit "${unit}"; ${expected}`);
    if (factor >= previousFactor) fail('write each unit once, from largest to smallest');
    previousFactor = factor;
    total += multiply(number, factor, quantity.baseUnit, fail);
  }
  return total > BigInt(Number.MAX_SAFE_INTEGER) ? fail('it is too large') : Number(total);
}

/** Multiplies in integers, because `1.1 * 3_600_000` is not a whole number in floating point. */
function multiply(number: string, factor: number, baseUnit: string, fail: (reason: string) => never): bigint {
  // Much of the world swaps the comma and the point. Only the base unit, which has no fractions, settles what was meant.
  const isAmbiguous = factor === 1 ? /^[1-9]\d{0,2}\.\d{3}$/.test(number) : number.includes(',');
  const [, whole, fraction = '', exponent = '0'] = numberPattern.exec(number) ?? [];
  if (whole === undefined || isAmbiguous) return fail('use a point for decimals and no separator for thousands');
  const shift = Number(exponent) - fraction.length;
  const scaled = BigInt(whole.replace(/[,_]/g, '') + fraction) * BigInt(factor) * 10n ** BigInt(Math.max(0, shift));
  const divisor = 10n ** BigInt(Math.max(0, -shift));
  if (scaled % divisor !== 0n) fail(`it is not a whole number${baseUnit === '' ? '' : ` of ${baseUnit}`}`);
  return scaled / divisor;
}

function unitTable(spellings: Readonly<Record<string, number>>): ReadonlyMap<string, number> {
  return new Map(
    Object.entries(spellings).flatMap(([names, factor]) => names.split(' ').map((name) => [name, factor])),
  );
}

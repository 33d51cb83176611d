/** The formats of `consume -f`, which follow kcat's. `consume --help` lists the fields. */
import { UsageError } from '../failure.ts';
import { escapeJson } from '../output/escape.ts';
import type { StoredRecord } from './record-json.ts';

/** Prepares bytes from a record for the output. */
type Show = (bytes: Uint8Array) => string | Uint8Array;
type Part = (record: StoredRecord, show: Show, decoded: string | undefined) => string | Uint8Array;

const fields: Readonly<Record<string, Part>> = {
  t: ({ topic }) => topic,
  p: ({ partition }) => `${partition}`,
  o: ({ offset }) => `${offset}`,
  k: ({ keyBytes }, show) => (keyBytes === undefined ? '' : show(keyBytes)),
  s: ({ valueBytes }, show, decoded) => {
    if (decoded !== undefined) return escapeJson(decoded);
    return valueBytes === undefined ? '' : show(valueBytes);
  },
  h: ({ headers }, show) =>
    join(headers.flatMap(({ key, value }, index) => [index > 0 ? ',' : '', show(Buffer.from(key)), '=', show(value)])),
  T: ({ timestampMs }) => `${timestampMs}`,
  K: ({ keyBytes }) => `${keyBytes?.length ?? -1}`,
  S: ({ valueBytes }) => `${valueBytes?.length ?? -1}`,
  '%': () => '%',
};
const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '0': '\0', '\\': '\\' };

/**
 * Returns a function that formats one record. Keys, values and headers pass through `show`; the format's own text does not.
 * @throws UsageError for an unknown field or escape.
 */
export function compileFormat(
  format: string,
  show: Show = (bytes) => bytes,
): (record: StoredRecord, decoded?: string) => Uint8Array {
  const parts = (format.match(/[%\\].?|[^%\\]+/gs) ?? []).map(partOf);
  return (record, decoded) => join(parts.map((part) => part(record, show, decoded)));
}

function partOf(token: string): Part {
  const [sign, letter = ''] = token;
  if (sign !== '%' && sign !== '\\') return constant(token);
  const escaped = escapes[letter];
  const part = sign === '%' ? fields[letter] : escaped && constant(escaped);
  if (part) return part;
  const known = Object.keys(sign === '%' ? fields : escapes).map((each) => sign + each);
  const advice = token === '%v' ? '%s, which is the value' : undefined;
  throw new UsageError(`unknown "${token}" in the format: expected one of ${known.join(' ')}`, advice);
}

function constant(text: string): Part {
  const bytes = Buffer.from(text);
  return () => bytes;
}

function join(pieces: readonly (string | Uint8Array)[]): Uint8Array {
  return Buffer.concat(pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece)));
}

/**
 * Brings a certificate's subject into one canonical text, from its DER encoding or from the text in an ACL (RFC 4514, and the
 * spaces, quotes and semicolons of RFC 1779). Two texts are equal only if they have the same attributes in the same order.
 * Values are compared exactly, as in Kafka. Tokens and group members store the canonical text, so it must never change.
 */

export interface DistinguishedName {
  /** Such as `CN=billing,OU=pay,O=Example`. */
  readonly canonical: string;
  readonly commonNames: readonly string[];
}

interface Attribute {
  readonly oid: string;
  /** The encoded element, if it is not a string. */
  readonly value: string | Uint8Array;
}

interface DerElement {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly encoded: Uint8Array;
}

const commonNameOid = '2.5.4.3';
/** The names that Java, OpenSSL and Windows print. Kafka prints an OID for all but the first nine. */
const keywordsByOid: Readonly<Record<string, readonly string[]>> = {
  [commonNameOid]: ['CN'],
  '2.5.4.6': ['C'],
  '2.5.4.7': ['L'],
  '2.5.4.8': ['ST', 'S'],
  '2.5.4.9': ['STREET'],
  '2.5.4.10': ['O'],
  '2.5.4.11': ['OU'],
  '0.9.2342.19200300.100.1.1': ['UID'],
  '0.9.2342.19200300.100.1.25': ['DC'],
  '1.2.840.113549.1.9.1': ['E', 'EMAIL', 'EMAILADDRESS'],
  '2.5.4.4': ['SN', 'SURNAME'],
  '2.5.4.5': ['SERIALNUMBER'],
  '2.5.4.12': ['T', 'TITLE'],
  '2.5.4.13': ['DESCRIPTION'],
  '2.5.4.15': ['BUSINESSCATEGORY'],
  '2.5.4.17': ['POSTALCODE'],
  '2.5.4.42': ['G', 'GN', 'GIVENNAME'],
  '2.5.4.43': ['INITIALS'],
  '2.5.4.44': ['GENERATION', 'GENERATIONQUALIFIER'],
  '2.5.4.46': ['DNQ', 'DNQUALIFIER'],
  '2.5.4.65': ['PSEUDONYM'],
  '2.5.4.97': ['ORGANIZATIONIDENTIFIER'],
  '1.3.6.1.4.1.311.60.2.1.1': ['JURISDICTIONL'],
  '1.3.6.1.4.1.311.60.2.1.2': ['JURISDICTIONST'],
  '1.3.6.1.4.1.311.60.2.1.3': ['JURISDICTIONC'],
};
const oidsByKeyword = new Map(
  Object.entries(keywordsByOid).flatMap(([oid, keywords]) => keywords.map((keyword) => [keyword, oid])),
);

const attributePattern =
  / *(?:OID\.)?([a-z]+|\d+(?:\.\d+)+) *= *(?! )("(?:\\.|[^\\"])*"|(?:\\.|[^\\,+;])*?) *([,+;]|$)/giy;
const tags = { utf8String: 0x0c, bmpString: 0x1e, version: 0xa0 };
/** NumericString, PrintableString, TeletexString, IA5String and VisibleString. */
const singleByteTags: ReadonlySet<number> = new Set([0x12, 0x13, 0x14, 0x16, 0x1a]);

/** Returns undefined if the text is not a distinguished name, or has an unknown attribute name. */
export function parseDistinguishedName(text: string): DistinguishedName | undefined {
  const names: Attribute[][] = [];
  let separator = ',';
  for (const [, type = '', written = '', next = ''] of text.matchAll(attributePattern)) {
    const oid = /^\d/.test(type) ? type : oidsByKeyword.get(type.toUpperCase());
    const value = parseValue(written);
    if (oid === undefined || value === undefined) return undefined;
    if (separator !== '+') names.push([]);
    names.at(-1)?.push({ oid, value });
    separator = next;
  }
  return separator === '' ? distinguishedName(names) : undefined;
}

/** Reads the subject of a certificate that TLS has verified (RFC 5280, section 4.1). Returns undefined unless it is in DER. */
export function subjectOfCertificate(der: Uint8Array): DistinguishedName | undefined {
  const childrenOf = (element: DerElement | undefined): DerElement[] => (element ? elementsOf(element.content) : []);
  const fields = childrenOf(childrenOf(elementsOf(der)[0])[0]);
  const names = childrenOf(fields[fields[0]?.tag === tags.version ? 5 : 4]).map((name) =>
    childrenOf(name).flatMap((attribute): Attribute[] => {
      const [type, value] = childrenOf(attribute);
      return type && value ? [{ oid: oidOf(type.content), value: decodeValue(value) }] : [];
    }),
  );
  if (names.length === 0 || names.some((name) => name.length === 0)) return undefined;
  return distinguishedName(names.reverse());
}

function distinguishedName(names: readonly (readonly Attribute[])[]): DistinguishedName {
  return {
    canonical: names.map((name) => name.map(formatAttribute).sort().join('+')).join(','),
    commonNames: names.flat().flatMap(({ oid, value }) => (oid === commonNameOid ? [String(value)] : [])),
  };
}

function formatAttribute({ oid, value }: Attribute): string {
  const text = typeof value === 'string' ? value.replace(/[\\,+#]/g, '\\$&') : `#${value.join('.')}`;
  return `${keywordsByOid[oid]?.[0] ?? oid}=${text}`;
}

function parseValue(written: string): Attribute['value'] | undefined {
  if (/^#([\da-f]{2})+$/i.test(written)) {
    const [element, another] = elementsOf(bytesOf(written));
    return element && another === undefined ? decodeValue(element) : undefined;
  }
  let isValid = true;
  const value = written.replace(/^"(.*)"$/, '$1').replace(/((?:\\[\da-f]{2})+)|\\(.)/gi, (_, hex, character) => {
    const text = hex ? decode('utf-8', bytesOf(hex)) : /[ "#+,;<=>\\]/.exec(character)?.[0];
    isValid &&= text !== undefined;
    return text ?? '';
  });
  return isValid ? value : undefined;
}

function decodeValue({ tag, content, encoded }: DerElement): Attribute['value'] {
  if (singleByteTags.has(tag)) return Array.from(content, (byte) => String.fromCharCode(byte)).join('');
  if (tag === tags.utf8String) return decode('utf-8', content) ?? encoded;
  return tag === tags.bmpString ? (decode('utf-16be', content) ?? encoded) : encoded;
}

function decode(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function bytesOf(hex: string): Uint8Array {
  return Uint8Array.from(hex.match(/[\da-f]{2}/gi) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** Splits bytes into consecutive elements. Returns none if a length is indefinite or exceeds the bytes. */
function elementsOf(bytes: Uint8Array): DerElement[] {
  const elements: DerElement[] = [];
  for (let start = 0; start < bytes.length;) {
    const [tag = 0, size = 0] = bytes.subarray(start, start + 2);
    const contentStart = start + 2 + Math.max(0, size - 0x80);
    const length =
      size < 0x80 ? size : bytes.subarray(start + 2, contentStart).reduce((sum, byte) => sum * 256 + byte, 0);
    const end = contentStart + length;
    if (size === 0x80 || end > bytes.length) return [];
    elements.push({ tag, content: bytes.subarray(contentStart, end), encoded: bytes.subarray(start, end) });
    start = end;
  }
  return elements;
}

function oidOf(content: Uint8Array): string {
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of content) {
    arc = arc * 128n + BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0n;
  }
  // The first number holds two arcs.
  const [first = 0n, ...rest] = arcs;
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - root * 40n, ...rest].join('.');
}

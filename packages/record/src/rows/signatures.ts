/** Recognizes binary files by their first bytes, which are given as Latin-1 text. */

export interface BinaryFormat {
  /** Completes "the input is ...". */
  readonly what: string;
  /** How to get the text out of it. */
  readonly advice: string;
  /** Set for the formats that the command line decompresses. */
  readonly codec?: 'gzip' | 'zstd';
}

/** Every signature is within this many bytes. */
const headBytes = 512;

const exportAsText = 'export it as text first';
const zstd = { what: 'compressed with zstd', advice: 'decompress it with zstd -d', codec: 'zstd' } as const;
const tar = { what: 'a tar archive', advice: 'pipe it through tar -xO' };

const formats: readonly (readonly [offset: number, signature: string, format: BinaryFormat])[] = [
  [0, '\x1f\x8b', { what: 'compressed with gzip', advice: 'decompress it with gzip -d', codec: 'gzip' }],
  [0, '\x28\xb5\x2f\xfd', zstd],
  // pzstd starts its output with a skippable frame.
  [0, '\x50\x2a\x4d\x18', zstd],
  [0, '\xfd7zXZ\0', { what: 'compressed with xz', advice: 'pipe it through xz -dc' }],
  [4, '1AY&SY', { what: 'compressed with bzip2', advice: 'pipe it through bzip2 -dc' }],
  [0, '\x04\x22\x4d\x18', { what: 'compressed with LZ4', advice: 'pipe it through lz4 -dc' }],
  [0, '\xff\x06\0\0sNaPpY', { what: 'compressed with Snappy', advice: 'decompress it first' }],
  [
    0,
    'PK\x03\x04',
    { what: 'a ZIP archive or an Office file', advice: `pipe it through unzip -p, or ${exportAsText}` },
  ],
  [0, '7z\xbc\xaf\x27\x1c', { what: 'a 7-Zip archive', advice: 'extract it first' }],
  [0, 'Rar!\x1a\x07', { what: 'a RAR archive', advice: 'extract it first' }],
  [257, 'ustar\0', tar],
  [257, 'ustar  \0', tar],
  [0, '\xd0\xcf\x11\xe0', { what: 'an Office file', advice: exportAsText }],
  [0, 'PAR1\x15', { what: 'a Parquet file', advice: exportAsText }],
  [0, 'Obj\x01', { what: 'an Avro file', advice: exportAsText }],
];

export function headOf(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes.subarray(0, headBytes));
}

export function binaryFormatOf(head: string): BinaryFormat | undefined {
  return formats.find(([offset, signature]) => head.startsWith(signature, offset))?.[2];
}

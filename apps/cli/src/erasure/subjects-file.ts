/**
 * Reads the file of `--subjects-file`, which has one ID per line. An ID that is read wrongly would match nothing, and be reported as
 * gone, so a line that looks like part of a table or of JSON is refused.
 */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { UsageError } from '../failure.ts';
import { decodeText } from '../input/encoding.ts';

const fileBytesMax = 16 * 1024 * 1024;
const suspicious = /[\p{Cc}\p{Cf}\ufffd,;"“”]|^['[{]/u;

export async function readSubjects(path: string): Promise<string[]> {
  const bytes = await buffer(decodeText(createReadStream(path, { end: fileBytesMax }))).catch((error: Error) => {
    throw new UsageError(`cannot read ${path}, which must be UTF-8 text: ${error.message}`);
  });
  if (bytes.length > fileBytesMax / 2) throw new UsageError(`${path} is larger than 8 MiB: split it`);
  const lines = new TextDecoder()
    .decode(bytes)
    .split(/\r\n|\r|\n/)
    .map((line) => line.trim());
  const bad = lines.findIndex((line) => suspicious.test(line));
  if (bad >= 0) {
    const problem = `line ${bad + 1} of ${path} has a separator, a quotation mark or a character that is not printable UTF-8`;
    throw new UsageError(`${problem}: write one plain ID per line, or give such an ID with --subject`);
  }
  return [...new Set(lines.filter((line) => line !== ''))];
}

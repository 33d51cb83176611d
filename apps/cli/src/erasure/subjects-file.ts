/**
 * Reads the file of `--subjects-file`, which has one ID per line. An ID that is read wrongly would match nothing, and be reported as
 * gone, so a line that looks like part of a table or of JSON is refused.
 */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { decodeFile } from '@fleetmq/shared/runtime/text-file';
import { UsageError } from '../failure.ts';

const fileBytesMax = 8 * 1024 * 1024;
const suspicious = /[\p{Cc}\p{Cf}\ufffd,;"“”]|^['[{]/u;

export async function readSubjects(path: string): Promise<string[]> {
  const text = await readText(path).catch((error: Error) => {
    throw new UsageError(`cannot read ${path}: ${error.message}`);
  });
  const lines = text.split(/\r\n|\r|\n/).map((line) => line.trim());
  const bad = lines.findIndex((line) => suspicious.test(line));
  if (bad >= 0) {
    const problem = `line ${bad + 1} of ${path} has a separator, a quotation mark or a character that is not printable UTF-8`;
    throw new UsageError(`${problem}: write one plain ID per line, or give such an ID with --subject`);
  }
  return [...new Set(lines.filter((line) => line !== ''))];
}

async function readText(path: string): Promise<string> {
  const bytes = await buffer(createReadStream(path, { end: fileBytesMax }));
  if (bytes.length > fileBytesMax) throw new Error('it is larger than 8 MiB; split it');
  return decodeFile(bytes);
}

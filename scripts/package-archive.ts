/**
 * Writes a directory as an npm archive: a gzipped ustar file whose paths start with `package/`. It replaces `npm pack`, which
 * needs a minute to apply its ignore rules to thousands of files. The same files always give the same archive.
 * Source: POSIX, "ustar Interchange Format".
 */
import { createWriteStream, readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { readManifest } from './package-manifest.ts';

const blockBytes = 512;
/** The time that npm gives every file, in seconds. */
const modifiedAt = Date.parse('1985-10-26T08:15:00Z') / 1000;

/** Names the archive as npm does, such as fleetmq-client-0.5.0.tgz. */
export async function writeArchive(directory: string, target: string): Promise<void> {
  const { name, version } = readManifest(directory);
  const path = join(target, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
  await pipeline(entriesOf(directory), createGzip(), createWriteStream(path));
}

function* entriesOf(directory: string): Generator<Buffer> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => relative(directory, join(parentPath, name)).replaceAll(sep, '/'));
  for (const path of paths.sort()) {
    const content = readFileSync(join(directory, path));
    const blocks = 1 + Math.ceil(content.length / blockBytes);
    yield Buffer.concat([headerOf(`package/${path}`, content), content], blocks * blockBytes);
  }
  yield Buffer.alloc(2 * blockBytes);
}

function headerOf(path: string, content: Buffer): Buffer {
  const header = Buffer.alloc(blockBytes);
  const writeText = (text: string, offset: number, bytesMax: number): void => {
    if (Buffer.byteLength(text) > bytesMax) throw new Error(`the path ${path} is too long for an archive`);
    header.write(text, offset);
  };
  const writeOctal = (value: number, offset: number, digits: number): void => {
    header.write(value.toString(8).padStart(digits, '0'), offset);
  };
  // A long path is split at a slash, into a prefix and a name. Some tools ignore the prefix, so a short path has none.
  const slash = Buffer.byteLength(path) > 100 ? path.lastIndexOf('/', 155) : -1;
  if (slash >= 0) writeText(path.slice(0, slash), 345, 155);
  writeText(path.slice(slash + 1), 0, 100);
  const isProgram = content.toString('latin1', 0, 2) === '#!';
  writeOctal(isProgram ? 0o755 : 0o644, 100, 7);
  // The owner and the group are root.
  writeOctal(0, 108, 7);
  writeOctal(0, 116, 7);
  writeOctal(content.length, 124, 11);
  writeOctal(modifiedAt, 136, 11);
  // The type "0" is a regular file.
  header.write('0', 156);
  header.write('ustar\u{0}00', 257);
  // The checksum counts its own field as spaces.
  header.fill(' ', 148, 156);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  writeOctal(checksum, 148, 7);
  return header;
}

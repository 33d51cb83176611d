/** Reads passwords and tokens from files and from a hidden prompt. No argument takes one, because other users can read arguments. */
import { stat } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { expandHome } from '@fleetmq/shared/runtime/home-path';
import { decodeFile } from '@fleetmq/shared/runtime/text-file';
import { Cancelled, UsageError } from '../failure.ts';
import { openSource } from '../input/source.ts';
import { escapeText } from '../output/escape.ts';
import { type Terminal, write } from '../terminal.ts';

const secretBytesMax = 64 * 1024;

/** Returns the only line of the file, without its line ending or a byte order mark. The path `-` means stdin. */
export async function readSecret(terminal: Terminal, kind: 'password' | 'token', path: string): Promise<string> {
  const invalid = (reason: string): UsageError =>
    new UsageError(
      `cannot read a ${kind} from ${path === '-' ? 'stdin' : path}: ${reason}`,
      `give a file whose only line is the ${kind}`,
    );
  const chunks: Buffer[] = [];
  let secret: string;
  try {
    using source = await openSource(expandHome(path), terminal.stdin);
    for await (const chunk of source.read(terminal.interrupted)) {
      chunks.push(chunk);
      if (source.bytesRead() > secretBytesMax) throw new Error('it is larger than 64 KiB');
    }
    secret = decodeFile(Buffer.concat(chunks)).replace(/[\r\n]+$/, '');
  } catch (error) {
    if (terminal.interrupted.aborted) throw new Cancelled(`interrupted while reading the ${kind}`);
    throw invalid(reasonOf(error));
  }
  if (secret === '') throw invalid('it is empty');
  if (/[\r\n]/.test(secret)) throw invalid('it has more than one line');
  return secret;
}

/**
 * Like `readSecret`, but for a regular file it returns a function that reads the file again, so that a long command
 * follows a rotation. While the file is missing or incomplete, the function returns the last secret.
 */
export async function followSecret(
  terminal: Terminal,
  kind: 'password' | 'token',
  path: string,
): Promise<string | (() => Promise<string>)> {
  const read = async (): Promise<string> => {
    const text = await readSecret(terminal, kind, path);
    return kind === 'token' ? text.trim() : text;
  };
  let secret = await read();
  // Stdin and pipes can be read only once.
  if (path === '-' || (await stat(path).catch(() => undefined))?.isFile() !== true) return secret;
  return async () => {
    secret = await read().catch(() => secret);
    return secret;
  };
}

/** The message of a file system error, without its code and path. */
export function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/^E[A-Z]+: ([^,]+),.*/s, '$1');
}

/** Asks each question in turn on stderr, without echoing the answers. */
export async function promptHidden(terminal: Terminal, ...questions: readonly string[]): Promise<string[]> {
  // readline turns off the terminal's echo and does its own, which is discarded here.
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const prompt = createInterface({
    input: terminal.stdin,
    output,
    terminal: true,
    historySize: 0,
    signal: terminal.interrupted,
  });
  const lines = prompt[Symbol.asyncIterator]();
  try {
    const answers: string[] = [];
    for (const question of questions) {
      await write(terminal.stderr, `${escapeText(question)}: `);
      const { done, value } = await lines.next();
      await write(terminal.stderr, '\n');
      if (done) throw new Cancelled('no password was entered');
      if (value === '') throw new UsageError('the password is empty', 'run the command again');
      answers.push(value);
    }
    return answers;
  } finally {
    prompt.close();
  }
}

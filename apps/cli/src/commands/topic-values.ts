/** `fleetmq topic values`. It holds one page of values at a time, so it can print a topic of any size. */
import type { Client } from '@fleetmq/client';
import { type CurrentValues, readCurrentValues } from '@fleetmq/client/formats';
import { say } from '../output/notices.ts';
import { startProgress } from '../output/progress.ts';
import { countOf } from '../output/words.ts';
import { Decoding, type SchemaOption } from '../records/decoding.ts';
import { encoderOf, type PrintOptions, writeAll } from '../records/printing.ts';
import { type ConnectionOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface ValuesOptions extends ConnectionOptions, SchemaOption, PrintOptions {
  readonly prefix?: string;
  readonly count?: number;
  readonly memory?: number;
}

/** Decoded values are held for this many records at a time. */
const decodedMax = 1000;

export async function showValues(terminal: Terminal, topic: string, options: ValuesOptions): Promise<void> {
  const { count: limit = Number.POSITIVE_INFINITY } = options;
  const encode = encoderOf(terminal, options, '%k\t%s\n');
  const notices = new Set<string>();
  let count = 0;
  await withClient(terminal, options, async (client) => {
    const schema = options.schema !== false && options.raw !== true;
    await using decoding = new Decoding(terminal, client, { schema, isLive: false });
    const printPage = async (from: string): Promise<string | undefined> => {
      const page = await readPage(terminal, client, topic, from, options);
      for (let at = 0; at < page.records.length && count < limit; at += decodedMax) {
        const records = page.records.slice(at, at + Math.min(decodedMax, limit - count));
        await writeAll(terminal, records, await decoding.decode(records), encode);
        count += records.length;
      }
      for (const notice of page.notices) notices.add(notice);
      return page.next;
    };
    for (let from: string | undefined = ''; from !== undefined && count < limit;) from = await printPage(from);
  });
  for (const notice of [...notices, countOf(count, 'value')]) await say(terminal, options, notice);
}

async function readPage(
  terminal: Terminal,
  client: Client,
  topic: string,
  from: string,
  options: ValuesOptions,
): Promise<CurrentValues> {
  const text = from === '' ? `reading ${topic}` : `reading ${topic} again for the keys that exceeded --memory`;
  const progress = await startProgress(terminal, options, 100);
  try {
    return await readCurrentValues(client, topic, {
      from,
      prefix: options.prefix,
      bytesMax: options.memory ?? 64 * 1024 * 1024,
      signal: terminal.interrupted,
      unavailableTimeoutMs: options.timeout,
      onProgress: (fraction) => progress.update(100 * fraction, text),
    });
  } finally {
    progress.stop();
  }
}

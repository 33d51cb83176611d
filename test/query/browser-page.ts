/** The page of `browser.test.ts`. It calls StreamingService with connect-web alone, and then through the web client. */
import { createClient } from '@connectrpc/connect';
import { createConnectTransport, createGrpcWebTransport } from '@connectrpc/connect-web';
import { codec, connect, type DomainError } from '@fleetmq/client/web';
import { StreamingService } from '@fleetmq/gen/streaming/stream';

const parameters = new URLSearchParams(location.search);
const protocol = parameters.get('protocol') === 'grpc-web' ? 'grpc-web' : 'connect';
const baseUrl = parameters.get('gateway') ?? '';
const transport = (protocol === 'connect' ? createConnectTransport : createGrpcWebTransport)({ baseUrl });
const streaming = createClient(StreamingService, transport);

/** Loads the chunks, and returns the number of stored records after each. */
async function loadChunks(topic: string, chunks: readonly { text: string; crc32: number }[]): Promise<number[]> {
  const header = { topic, format: 'ndjson', loadId: 'page' };
  const counts: number[] = [];
  let position = 0n;
  for (const [index, { text, crc32 }] of chunks.entries()) {
    const chunk = { position, crc32, data: new TextEncoder().encode(text) };
    const response = await streaming.loadChunk({ header, chunk, last: index === chunks.length - 1 });
    counts.push(Number(response.records));
    position += BigInt(chunk.data.length);
  }
  return counts;
}

/** Reads one row, asks for two more, and closes the query. Returns the rows and the reasons for which it stopped. */
async function steerQuery(topic: string): Promise<string[]> {
  const query = { topics: [topic], select: ['value.n'], limit: 1 };
  const seen: string[] = [];
  for await (const response of streaming.openQuery({ query, keepOpen: true })) {
    const { part, queryId } = response.part as NonNullable<typeof response.part>;
    if (part.case === 'row') seen.push(...part.value.cells);
    if (part.case !== 'done') continue;
    seen.push(part.value.reason);
    if (seen.length === 2) await streaming.updateQuery({ queryId, more: 2 });
    else if (part.value.reason === 'limit') await streaming.closeQuery({ queryId });
  }
  return seen;
}

async function firstEvent(topic: string, filter: string): Promise<string | undefined> {
  const start = { position: { case: 'offset', value: 0n } } as const;
  for await (const { kind } of streaming.subscribe({ topics: [topic], filter, start })) {
    if (kind.case === 'record') return new TextDecoder().decode(kind.value.record?.value);
  }
  return undefined;
}

/** What a console does at once: it keeps three live views open, and meanwhile validates, loads a file and consumes. */
async function runConsole(topic: string): Promise<object> {
  await using client = await connect({ url: baseUrl, protocol });
  const tail = client.query({ topic, follow: true, value: codec.string })[Symbol.asyncIterator]();
  const tables = client
    .query({ topic, follow: true, groupBy: ['value.city as city'], select: ['sum(value.n) as n'] })
    .tables();
  const feed = client.events({ topic, where: 'value.city == "Oslo"', value: codec.json() })[Symbol.asyncIterator]();
  const firstRecord = tail.next();
  await Promise.all([tables.next(), feed.next()]);
  const fourth = await client
    .query({ topic })
    .toArray()
    .catch((error: DomainError) => error.code);
  const { isValid } = await client.validateQuery({ where: 'value.' });

  await client.load(topic, new File(['city,n\nRome,9007199254740993\nOslo,2\n'], 'cities.csv'), { format: 'csv' });
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end' });
  let rows = (await tables.next()).value ?? [];
  if (rows.length < 2) rows = (await tables.next()).value ?? [];
  const results = {
    fourth,
    isValid,
    consumed: (await Array.fromAsync(consumer)).length,
    tail: (await firstRecord).value?.value,
    feed: (await feed.next()).value.record.value,
    table: rows.map(({ values }) => values),
  };
  await tables.return();
  const newest = await client.query({ topic, newestFirst: true, limit: 1, select: ['value.city'] }).toArray();
  return { ...results, newest: newest[0]?.cells };
}

Object.assign(window, { loadChunks, steerQuery, firstEvent, runConsole });

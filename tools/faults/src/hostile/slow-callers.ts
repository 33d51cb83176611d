/**
 * Deliberately slow clients. Readers open subscriptions and read nothing, or one byte per second. Writers send one byte
 * at a time, or headers that never end. None may hold memory or a slot beyond the limits: a reader's stream is reset
 * with ENHANCE_YOUR_CALM, and a writer loses its call or its connection.
 */
import { create, toBinary } from '@bufbuild/protobuf';
import { FetchRequestSchema, SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { hangMs } from '../hang-limit.ts';
import { endlessHttp1Headers } from './endless-http1.ts';
import { flag, frame, frameType, grpcFrame, grpcHeaders, RawHttp2, settings, uint32 } from './raw-http2.ts';
import { type HostileOrder, paced, repeatUntil, Tally } from './tally.ts';

/** The number of connections per endpoint and kind of client. */
const connections = 4;
const streamsPerConnection = 25;
const farDeadline = { 'grpc-timeout': '10M' };
/** Each connection opens one stream per tick until all are open. Half of the readers read one byte per second. */
const ticksPerSecond = 20;

export async function slowReaders({ doors, topic, seconds }: HostileOrder): Promise<Tally> {
  const tally = new Tally();
  const partitions = [{ topicPartition: { topic, partition: 0 } }];
  const subscribe = toBinary(SubscribeRequestSchema, create(SubscribeRequestSchema, { partitions }));
  await eachConnection(doors, async (door, address, number) => {
    const connection = await RawHttp2.open(address);
    const open = new Set<number>();
    /** The streams whose response has started. One that is still queued holds no memory, so it may keep waiting. */
    const answered = new Set<number>();
    connection.onHeaders = (id, isLast) => {
      answered.add(id);
      if (isLast && open.delete(id)) tally.note('refused with a status');
    };
    const path = '/rustmq.client.ConsumerService/Subscribe';
    connection.onReset = (id, code) => {
      open.delete(id);
      tally.expect(`${door}: a reader that does not read`, `RST ${code}`, ['RST ENHANCE_YOUR_CALM']);
    };
    const readByte = (): void => {
      if (number % 2 === 0) return;
      for (const id of open) connection.write(frame(frameType.window, 0, id, uint32(1)));
    };
    await paced({ perSecond: ticksPerSecond, seconds }, (tick) => {
      if (tick < streamsPerConnection) {
        open.add(call(connection, path, subscribe));
        tally.act();
      }
      if (tick % ticksPerSecond === 0) readByte();
    });
    const started = [...answered];
    const keptCount = (): number => started.filter((id) => open.has(id)).length;
    await repeatUntil(
      () => keptCount() === 0,
      (tick) => tick % 10 === 0 && readByte(),
    );
    if (keptCount() > 0) tally.complain(`${door}: ${keptCount()} readers that do not read still have their streams`);
    connection.destroy();
  });
  return tally;
}

export async function slowWriters({ doors }: HostileOrder): Promise<Tally> {
  const tally = new Tally();
  await eachConnection(doors, async (door, address, number) => {
    if (number === 0) await endlessHeaders(tally, door, address);
    else if (number === 1) await endlessHttp1Headers(tally, door, address);
    else await dribble(tally, door, address);
  });
  return tally;
}

/** Sends ProduceBatch bodies of 64 KiB at ten bytes per second each. Half of the calls set a distant deadline. */
async function dribble(tally: Tally, door: string, address: string): Promise<void> {
  const connection = await RawHttp2.open(address);
  const open = new Set<number>();
  connection.onHeaders = (id, isLast) => {
    if (isLast && open.delete(id)) tally.note('answered');
  };
  connection.onReset = (id, code) => {
    if (open.delete(id)) tally.expect(`${door}: a slow writer`, `RST ${code}`, ['RST NO_ERROR', 'RST CANCEL']);
  };
  for (let i = 0; i < streamsPerConnection; i++) {
    const id = connection.nextStreamId();
    const headers = grpcHeaders('/rustmq.client.ProducerService/ProduceBatch', i % 2 === 0 ? {} : farDeadline);
    connection.write(frame(frameType.headers, flag.endHeaders, id, headers));
    connection.write(frame(frameType.data, 0, id, Buffer.from([0, 0, 1, 0, 0])));
    open.add(id);
  }
  tally.act(open.size);
  const writeByte = (): void => {
    connection.write(...[...open].map((id) => frame(frameType.data, 0, id, Buffer.from([0x0a]))));
  };
  await repeatUntil(() => open.size === 0, writeByte);
  if (open.size > 0) tally.complain(`${door}: ${open.size} slow writers still have their streams`);
  connection.destroy();
}

/** HEADERS without END_HEADERS, and nothing after them. */
async function endlessHeaders(tally: Tally, door: string, address: string): Promise<void> {
  const all = await Promise.all(Array.from({ length: streamsPerConnection }, () => RawHttp2.open(address)));
  tally.act(all.length);
  for (const connection of all) {
    connection.acksSettings = false;
    connection.write(frame(frameType.headers, 0, 1, grpcHeaders('/x').subarray(0, 20)));
  }
  await Promise.all(
    all.map(async (connection) => {
      await waitFor('the end of the connection', () => !connection.isOpen, { timeoutMs: hangMs, intervalMs: 100 });
      tally.expect(`${door}: headers that never end`, connection.ending, ['closed', 'GOAWAY NO_ERROR']);
      connection.destroy();
    }),
  );
}

/** The rate per connection. Together they request 80 MB/s, and never read any of it. */
const fetchesPerSecond = 10;
/** The stream was abandoned, timed out, completed before the request was fully read, or lost with its connection. */
const resetCodes = ['RST ENHANCE_YOUR_CALM', 'RST CANCEL', 'RST NO_ERROR', 'RST INTERNAL_ERROR'];

/**
 * Keeps the flow-control windows closed, and fills every stream with a 1 MiB Fetch whose response cannot be sent. Half
 * of the clients set a ten-minute deadline.
 */
export async function closedWindows({ doors, topic, seconds }: HostileOrder): Promise<Tally> {
  const tally = new Tally();
  const partitions = [{ topicPartition: { topic, partition: 0 }, fetchOffset: 0n }];
  const fetch = toBinary(
    FetchRequestSchema,
    create(FetchRequestSchema, { partitions, maxBytes: 1024 * 1024, acceptedCodecs: [1, 2, 3] }),
  );
  await eachConnection(doors, async (door, address, number) => {
    const connection = await RawHttp2.open(address, settings(4, 0));
    const open = new Set<number>();
    const headers = number % 2 === 0 ? {} : farDeadline;
    connection.onReset = (id, code) => {
      open.delete(id);
      tally.expect(`${door}: a closed window`, `RST ${code}`, resetCodes);
    };
    connection.onHeaders = (id, isLast) => {
      if (isLast && open.delete(id)) tally.note('refused with a status');
    };
    await paced({ perSecond: fetchesPerSecond, seconds }, () => {
      if (open.size >= streamsPerConnection || !connection.isOpen) return;
      open.add(call(connection, '/rustmq.client.ConsumerService/Fetch', fetch, headers));
      tally.act();
    });
    tally.note(connection.isOpen ? 'connection kept' : connection.ending);
    connection.destroy();
  });
  return tally;
}

function call(connection: RawHttp2, path: string, message: Uint8Array, more = {}): number {
  const id = connection.nextStreamId();
  connection.write(
    frame(frameType.headers, flag.endHeaders, id, grpcHeaders(path, more)),
    frame(frameType.data, flag.endStream, id, grpcFrame(message)),
  );
  return id;
}

async function eachConnection(
  doors: HostileOrder['doors'],
  run: (door: string, address: string, number: number) => Promise<void>,
): Promise<void> {
  const runs = Object.entries(doors).flatMap(([door, address]) =>
    Array.from({ length: connections }, (_, number) => run(door, address, number)),
  );
  await Promise.all(runs);
}

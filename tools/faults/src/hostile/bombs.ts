/**
 * Decompression bombs in each codec. A broker must refuse those that exceed its limits or misstate their content. Those just
 * within the limits (4 MB from 16 KiB, 100,000 records, two million headers) are stored, and neither verifying them nor
 * decompressing them for a reader without the codec may delay other clients.
 */
import { AcknowledgmentLevel, type CompressionType } from '@fleetmq/gen/common/types';
import {
  type Bomb as Bytes,
  type CodecName,
  codecs,
  lyingSize,
  manyHeaders,
  manyRecords,
  zeros,
} from './bomb-bytes.ts';
import { atEachDoor, codeOf } from './doors.ts';
import { type HostileOrder, paced, Tally } from './tally.ts';

/** Per endpoint. Each call makes the broker decompress up to 4 MiB. */
const readsPerSecond = 10;
const storesPerSecond = 10;
const mebibyte = 1024 * 1024;
/** Just below the size that a batch may decompress to. */
const almostFull = 4_128_000;

/** The errors of a broker with too much to decompress, and of a gateway that has retried it for a while. */
const overloaded = ['LIMIT_EXCEEDED', 'NOT_AVAILABLE'];

interface Bomb extends Bytes {
  readonly what: string;
  readonly codec: CompressionType;
  /** The expected results of producing it. */
  readonly codes: readonly string[];
}

function bombsOf(name: CodecName): Bomb[] {
  const codec = codecs[name] as CompressionType;
  const bombs: Omit<Bomb, 'codec'>[] = [
    { what: 'of almost 4 MiB', carried: zeros(name, almostFull), recordCount: 1, codes: ['OK'] },
    { what: 'of many records', ...manyRecords(name), codes: ['OK'] },
    { what: 'of many headers', ...manyHeaders(name, 3_900_000), codes: ['OK'] },
    { what: 'of 5 MiB', carried: zeros(name, 5 * mebibyte), recordCount: 1, codes: ['RECORD_TOO_LARGE'] },
    { what: 'of 20 MiB', carried: zeros(name, 20 * mebibyte), recordCount: 1, codes: ['RECORD_TOO_LARGE'] },
    { what: 'that lies about its size', carried: lyingSize(name), recordCount: 1, codes: ['RECORD_TOO_LARGE'] },
    { what: 'that lies about its records', carried: zeros(name, 1_000), recordCount: 9, codes: ['CORRUPT_BATCH'] },
  ];
  return bombs.map((bomb) => ({ ...bomb, what: `${name} bomb ${bomb.what}`, codec }));
}

export async function bombs(order: HostileOrder): Promise<Tally> {
  const tally = new Tally();
  const all = (Object.keys(codecs) as CodecName[]).flatMap(bombsOf);
  const readable = all.filter(({ codes }) => codes.includes('OK'));
  const { seconds } = order;
  const topicPartition = { topic: order.topic, partition: 0 };
  await atEachDoor(order, async (door) => {
    const store = ({ codec, carried, recordCount }: Bomb) =>
      door.producer.produceBatch({
        partitions: [{ topicPartition, batch: { compressionType: codec, compressedRecords: carried, recordCount } }],
        acks: AcknowledgmentLevel.ACK_ALL,
      });
    const stored = await Promise.all(readable.map(store));
    await Promise.all([
      paced({ perSecond: readsPerSecond, seconds }, async (index) => {
        const { what } = readable[index % readable.length] as Bomb;
        const result = stored[index % readable.length]?.partitions[0];
        if (result?.errorCode !== 0) throw new Error(`a ${what} was not stored: ${result?.errorMessage}`);
        tally.act();
        const partitions = [{ topicPartition, fetchOffset: result.offset, partitionMaxBytes: 1 }];
        tally.expect(`${door.name}: read of a ${what}`, await door.fetchCode({ partitions }), ['OK', ...overloaded]);
      }),
      paced({ perSecond: storesPerSecond, seconds }, async (index) => {
        const bomb = all[index % all.length] as Bomb;
        tally.act();
        // A connection with too many unread responses may not open more streams.
        tally.expect(`${door.name}: a ${bomb.what}`, await codeOf(store(bomb)), [...bomb.codes, 'LIMIT_EXCEEDED']);
      }),
    ]);
  });
  return tally;
}

/** The options of a consumer, with their defaults and bounds; checked once, when the consumer is made. */
import type { Codecs } from '@fleetmq/record';
import { type Checksum, DomainError } from '@fleetmq/shared';
import type { Metadata } from '../metadata.ts';
import { type Isolation, type PartitionRef, type Position, toStartPosition } from '../offsets.ts';
import type { ClientPorts } from '../ports.ts';
import { inRange, timerMsMax } from '../producer/options.ts';
import type { Serde } from '../serde.ts';
import type { FetcherOptions } from './fetcher.ts';
import { checkUntil, type Until } from './progress.ts';
import type { OnUnreadable } from './unreadable.ts';

/** How records are read, whoever chooses the partitions. */
export interface ReaderOptions<Key, Value> {
  /** Where to end: the end as of the start, an offset or time that is not read any more, or after so many records. Default: never. */
  readonly until?: Until;
  /** What is read of transactions. Default `committed`: whole ones, once they are; the consumer waits in front of open ones. */
  readonly isolation?: Isolation;
  /** Default: bytes as they are. */
  readonly key?: Serde<Key>;
  /** Default: bytes as they are. */
  readonly value?: Serde<Value>;
  /** Bytes that are received and not handed over, before inflation. Default 16 MiB; one answer per server and two inflated batches come on top. */
  readonly maxBytesInFlight?: number;
  /** Bytes of one answer. Default 1 MiB, at most 3 MiB. */
  readonly maxBytes?: number;
  /** When an offset is not in the log (any more). Default `error`. */
  readonly outOfRange?: 'earliest' | 'latest' | 'error';
  /**
   * What to do with a stored batch that cannot be decoded, because it is corrupt or exceeds the decompression limits.
   *
   * - `'fail'` (default) delivers the records before it, then throws an error with the properties `topic`, `partition`,
   *   `offset` and `resumeOffset`.
   * - `'skip'` reports the batch with `console.warn` and continues after it. A group commits past it.
   * - A function receives the error instead. It returns or resolves to skip the batch, and throws to fail.
   */
  readonly onUnreadable?: OnUnreadable;
  /** How often servers show that they live while there is no news. Default 2,000 ms, 100 to 30,000. */
  readonly heartbeatMs?: number;
  /**
   * How long a partition may have no leader that answers; through a gateway, which waits for leaders itself, how long there may be no gateway that
   * answers. Default 120,000 ms.
   */
  readonly unavailableTimeoutMs?: number;
  /** One look-up of offsets, with retries. Default 30,000 ms. */
  readonly requestTimeoutMs?: number;
  /** Compares the checksum of each batch. Default true. */
  readonly verify?: boolean;
  /** Ends the iteration with CANCELLED. */
  readonly signal?: AbortSignal;
}

export interface ConsumerOptions<Key, Value> extends ReaderOptions<Key, Value> {
  /** One topic, all its partitions. Exactly one of `topic`, `topics` and `assignment`. */
  readonly topic?: string;
  /** Several topics, all their partitions. */
  readonly topics?: readonly string[];
  /** These partitions; each may have a start of its own. */
  readonly assignment?: readonly (PartitionRef & { readonly from?: Position })[];
  /** Where to begin. Default `latest`. A Date: the first record at or after it. */
  readonly from?: Position;
  /** How often new partitions of the topics are looked for. Default 30,000 ms. */
  readonly discoverMs?: number;
}

export interface ConsumerDeps {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly ports: ClientPorts;
  /** Runs when the consumer has been closed. */
  readonly onClosed?: () => void;
}

/** After this time a server ends a subscription; it is opened again where it ended. */
const maxAgeMs = 30 * 60_000;

/** INVALID_REQUEST unless it is clear what is to be read, and from where. */
export function checkTargets({ topic, topics, assignment, from }: ConsumerOptions<never, never>): void {
  if (typeof topics === 'string') throw oneTopicAsList(topics);
  const targets = [topic, topics, assignment].filter((target) => target !== undefined);
  if (targets.length !== 1 || topics?.length === 0 || assignment?.length === 0) {
    throw new DomainError('INVALID_REQUEST', 'a consumer needs exactly one of topic, topics and assignment, not empty');
  }
  for (const position of [from, ...(assignment ?? []).map((entry) => entry.from)]) {
    if (position !== undefined) toStartPosition(position);
  }
}

/** In JavaScript a text is a list of its letters, too. */
export function oneTopicAsList(topics: string): DomainError {
  return new DomainError('INVALID_REQUEST', `topics is "${topics}", expected a list: use topic for one`);
}

/** What comes from JavaScript may be a word of another product, which must not mean the default's opposite. */
function oneOf<Word extends string>(name: string, value: Word, words: readonly Word[]): Word {
  if (words.includes(value)) return value;
  throw new DomainError('INVALID_REQUEST', `${name} is "${value}", expected ${words.join(' or ')}`);
}

/** INVALID_REQUEST for what makes no sense, INVALID_CONFIG for what is out of range. */
export function checkReaderOptions(
  options: ReaderOptions<never, never>,
  deps: Pick<ConsumerDeps, 'clientId' | 'codecs'>,
): { readonly maxBytesInFlight: number; readonly fetcher: FetcherOptions } {
  checkUntil(options.until);
  return {
    maxBytesInFlight: inRange('maxBytesInFlight', options.maxBytesInFlight ?? 16 * 1024 * 1024, 1, 2 ** 40),
    fetcher: {
      clientId: deps.clientId,
      maxBytes: inRange('maxBytes', options.maxBytes ?? 1024 * 1024, 1, 3 * 1024 * 1024),
      heartbeatMs: inRange('heartbeatMs', options.heartbeatMs ?? 2000, 100, 30_000),
      maxAgeMs,
      acceptedCodecs: [...deps.codecs.keys()],
      isolation: oneOf('isolation', options.isolation ?? 'committed', ['committed', 'uncommitted']),
      outOfRange: oneOf('outOfRange', options.outOfRange ?? 'error', ['earliest', 'latest', 'error']),
      unavailableTimeoutMs: inRange('unavailableTimeoutMs', options.unavailableTimeoutMs ?? 120_000, 1, timerMsMax),
      requestTimeoutMs: inRange('requestTimeoutMs', options.requestTimeoutMs ?? 30_000, 1, timerMsMax),
    },
  };
}

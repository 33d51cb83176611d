/**
 * A driver is the client side of a target. It runs in the client process and maps the benchmark's operations to one
 * system's Node client. It follows that client's documentation on batches, pipelines and windows, and chooses how much
 * to keep in flight. It must never count a record that was not acknowledged or delivered.
 */
import type { Workload } from '../workload.ts';

/** The options of `connect` for a cluster with TLS or logins. */
export interface Credentials {
  readonly tls?: { readonly ca: string };
  readonly auth?: { readonly username: string; readonly password: string };
}

/** How a client finds its servers: plain JSON, since it crosses to another process. */
export type DriverSpec =
  | { readonly kind: 'bare-loop'; readonly port: number }
  | {
      readonly kind: 'fleetmq';
      readonly gateway: string;
      /** If empty, the client connects through the gateway. */
      readonly brokers: readonly string[];
      readonly topicConfig: Readonly<Record<string, string>>;
      readonly credentials?: Credentials;
    }
  | PeerSpec;

/** Describes a client that is not part of this workspace. */
export type PeerSpec =
  | { readonly kind: 'redis' | 'ioredis'; readonly modules: string; readonly port: number }
  | { readonly kind: 'nats' | 'nats-batch'; readonly modules: string; readonly port: number }
  | {
      readonly kind: 'platformatic-kafka' | 'confluent-kafka';
      readonly modules: string;
      readonly brokers: readonly string[];
      readonly topicConfig: Readonly<Record<string, string>>;
    };

export interface Job {
  readonly topic: string;
  readonly workload: Workload;
  readonly count: number;
  /** Starts the clock. Call it once everything is connected, just before the first record. */
  readonly begin: () => void;
  /** Stops the clock of a write. Call it after the last acknowledgment, if the driver then has a producer to close. */
  readonly end?: () => void;
}

/** Called with each value that is read. */
export type See = (value: Uint8Array) => void;

/** Sends each record immediately, without lingering to fill a batch. */
export interface Publisher {
  send(value: Buffer): void;
  /** Resolves when all records are acknowledged, and rejects if one fails. */
  close(): Promise<void>;
}

/** A client with a connection of its own, which callers share. It batches the records of concurrent callers. */
export interface Sender extends AsyncDisposable {
  /** Writes one record to the partition that `key` selects, and resolves when it is acknowledged. */
  send(topic: string, key: Key, value: Buffer): Promise<unknown>;
}

/** A producer of keyed records, and the only member of a group that reads them and commits its offsets. */
export interface Pipeline extends AsyncDisposable {
  /** Queues the record, however many are waiting. */
  send(key: string, value: Buffer): void;
  /** Resolves when all records are acknowledged. */
  flush(): Promise<void>;
}

/** Called if a record cannot be written, or if reading fails. */
export type Fail = (error: unknown) => void;

export interface Key {
  readonly text: string;
  /** Selects the stream or subject in systems whose clients have no partitioner. */
  readonly partition: number;
}

export interface Driver extends AsyncDisposable {
  createTopic(topic: string, workload: Workload): Promise<void>;
  deleteTopic(topic: string, workload: Workload): Promise<void>;
  /** Writes `job.count` records and resolves when the last one is acknowledged. */
  produce(job: Job): Promise<void>;
  /** Reads `job.count` records from the beginning of the topic. */
  consume(job: Job, see: See): Promise<void>;
  publish(topic: string, workload: Workload): Promise<Publisher>;
  /** Reads new records until it is disposed of. Resolves once no later write can be missed. */
  subscribe(topic: string, workload: Workload, see: See): Promise<AsyncDisposable>;
  openSender(workload: Workload): Promise<Sender>;
  /** Without this, the `steady` suite uses `publish` and `subscribe`. */
  openPipeline?(topic: string, workload: Workload, see: See, fail: Fail): Promise<Pipeline>;
}

/**
 * Sends a Kafka client's requests with the versions and retries of librdkafka. Each new connection goes to a random
 * gateway, as it would through a load balancer.
 */
import { type Api, errorCodes, type Init } from '@fleetmq/kafka';
import type { SimGateway } from '../gateway.ts';
import { type KafkaClient, SimConnection } from './connection.ts';

/** DISCONNECTED means that there was no response. */
export type Outcome = keyof typeof errorCodes | 'DISCONNECTED';

export interface CallOptions<Response> {
  /** Finds the error code. By default it is the response's `errorCode`. */
  readonly codeOf?: (response: Response) => number | undefined;
  /** The errors that the caller handles. Any other that is not retriable fails the run. */
  readonly expected?: readonly Outcome[];
  readonly timeoutMs?: number;
}

/** Other APIs use the latest version. */
const versions: Readonly<Record<string, number>> = {
  Produce: 7,
  Fetch: 11,
  JoinGroup: 5,
  SyncGroup: 3,
  LeaveGroup: 1,
  OffsetFetch: 7,
  InitProducerId: 4,
  AddPartitionsToTxn: 0,
  AddOffsetsToTxn: 0,
  TxnOffsetCommit: 3,
  EndTxn: 1,
};

const retriable: readonly Outcome[] = [
  'DISCONNECTED',
  'REQUEST_TIMED_OUT',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'UNSTABLE_OFFSET_COMMIT',
];

const outcomes = new Map(Object.entries(errorCodes).map(([name, code]) => [code as number, name as Outcome]));
const requestTimeoutMs = 3_000;
const retryMs = 200;

export class Channel {
  readonly #client: KafkaClient;
  #connection: SimConnection | undefined;

  constructor(client: KafkaClient) {
    this.#client = client;
  }

  get isOpen(): boolean {
    return this.#connection?.isOpen === true;
  }

  /** Retries until the request succeeds or fails permanently. */
  async call<Request, Response>(
    api: Api<Request, Response>,
    body: Init<Request>,
    options: CallOptions<Response> = {},
  ): Promise<{ readonly outcome: Outcome; readonly response: Response }> {
    for (;;) {
      const { outcome, response } = await this.attempt(api, body, options);
      if (!(await this.shouldRetry(api, outcome, options.expected))) return { outcome, response: response as Response };
    }
  }

  /** Sends the request once. Concurrent attempts are pipelined. */
  async attempt<Request, Response>(
    api: Api<Request, Response>,
    body: Init<Request>,
    {
      codeOf = (each) => (each as { errorCode: number }).errorCode,
      timeoutMs = requestTimeoutMs,
    }: CallOptions<Response>,
  ): Promise<{ readonly outcome: Outcome; readonly response: Response | undefined }> {
    const { world, process } = this.#client;
    const response = await this.#connect(api)?.request(api, versions[api.name] ?? api.maxVersion, body, timeoutMs);
    const outcome = response === undefined ? 'DISCONNECTED' : (outcomes.get(codeOf(response) ?? 0) as Outcome);
    world.trace.note(`${process.name}: ${api.name} ${outcome}`);
    if (outcome !== 'NONE' && !retriable.includes(outcome)) world.counts.add(`kafka: ${api.name} ${outcome}`);
    return { outcome, response };
  }

  /** If the outcome is retriable, resolves with true after a backoff. */
  async shouldRetry({ name }: Api, outcome: Outcome, expected: readonly Outcome[] = []): Promise<boolean> {
    const { world, process } = this.#client;
    if (outcome === 'NONE' || expected.includes(outcome)) return false;
    if (!retriable.includes(outcome)) {
      world.fail('safety', 'a Kafka client gets no fatal error', `${process.name}: ${name} returned ${outcome}`);
    }
    await sleep(this.#client, retryMs);
    return true;
  }

  close(): void {
    this.#connection?.close();
  }

  #connect({ name }: Api): SimConnection | undefined {
    const { gatewaysFor, random } = this.#client;
    const gateways = gatewaysFor(name);
    const current = this.#connection;
    if (current?.isOpen && gateways.some(({ address }) => address === current.gatewayAddress)) return current;
    current?.close();
    const { address, kafka } = gateways[Math.floor(random.next() * gateways.length)] as SimGateway;
    this.#connection = kafka && new SimConnection(this.#client, address, kafka);
    return this.#connection;
  }
}

export function sleep({ process }: KafkaClient, ms: number): Promise<void> {
  return new Promise((resolve) => process.after(ms, resolve));
}

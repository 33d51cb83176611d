/**
 * The client: one set of connections and one metadata cache, shared by any number of producers and consumers. `connect`
 * in `node.ts` and `web.ts` creates it. Closing it closes everything that it created.
 */

import { AuthService } from '@fleetmq/gen/client/auth';
import type { Codecs } from '@fleetmq/record';
import {
  type Checksum,
  type Clock,
  DomainError,
  olderReleaseError,
  previousRelease,
  type Timers,
} from '@fleetmq/shared';
import { Admin } from './admin/admin.ts';
import { authentication } from './auth/authentication.ts';
import type {
  AccessToken,
  AuthCalls,
  Identity,
  LoginMethods,
  PermissionCheck,
  RevokeTokensOptions,
} from './auth/calls.ts';
import { denialRetries } from './auth/denial-retries.ts';
import { assertEncrypted } from './auth/encryption.ts';
import { authPart } from './auth/on-demand.ts';
import { checkAuth, type PasswordAuth } from './auth/options.ts';
import { Session } from './auth/session.ts';
import type { CreateTokenOptions } from './auth/token-scope.ts';
import { type Child, type ChildKind, Children } from './children.ts';
import type { ClientOptions } from './client-options.ts';
import { type Consumer, createConsumer } from './consumer/consumer.ts';
import { GroupConsumer } from './consumer/groups/group-consumer.ts';
import type { GroupConsumerOptions } from './consumer/groups/options.ts';
import type { ConsumerOptions } from './consumer/options.ts';
import { historyPart } from './history/on-demand.ts';
import type { HistoryOptions, HistoryPage } from './history/options.ts';
import { livePart } from './live/on-demand.ts';
import { Presence } from './live/presence.ts';
import type { PresenceOptions } from './live/presence-types.ts';
import type { LiveDeps } from './live/runners.ts';
import { View } from './live/view.ts';
import type { ViewOptions } from './live/view-types.ts';
import { loadPart } from './load/on-demand.ts';
import type { LoadOptions, LoadProgress } from './load/options.ts';
import type { LoadSource } from './load/source.ts';
import { type CallBounds, checkArgument, checkBounds, checkCloseBounds } from './options/call-bounds.ts';
import { is, show } from './options/check-options.ts';
import { createAdvice, isInteractiveClient } from './options/defaults.ts';
import { type AppendOptions, type AppendRecord, checkAppend } from './producer/append.ts';
import type { AppendReceipt } from './producer/append-sender.ts';
import { Appender } from './producer/appender.ts';
import type { Later } from './producer/budget.ts';
import type { ProducerDeps, ProducerPorts } from './producer/deps.ts';
import type { ProducerOptions } from './producer/options.ts';
import { Producer } from './producer/producer.ts';
import { EventFeed } from './query/events.ts';
import { queryPart } from './query/on-demand.ts';
import type { EventsOptions, NoRowOptions, QueryOptions, RowOptions } from './query/options.ts';
import { Query } from './query/query.ts';
import type { QueryRecord } from './query/record.ts';
import type { QueryRow } from './query/row.ts';
import type { QueryValidation } from './query/validate.ts';
import { JobOrder } from './queues/job-order.ts';
import type { PrefixJob, QueuePrefixOptions } from './queues/prefix/options.ts';
import { Queue, type QueueOptions } from './queues/queue.ts';
import { Worker, type WorkOptions } from './queues/worker.ts';
import { type ChannelPool, createChannelPool } from './rpc/channel.ts';
import { Connection, type ConnectionState } from './rpc/connection.ts';
import { GatewayClock } from './rpc/gateway-clock.ts';
import { intercept } from './rpc/interceptor.ts';
import { type Entrance, Metadata } from './rpc/metadata.ts';
import { Network } from './rpc/network.ts';
import { type LoadedParts, Parts } from './rpc/parts.ts';
import { ambientPorts } from './rpc/ports.ts';
import { ReportedState } from './rpc/reported-state.ts';
import { tablePart } from './tables/on-demand.ts';
import type { TableOptions } from './tables/options.ts';
import type { Table } from './tables/table.ts';
import type { TransactionalOptions } from './transactions/options.ts';
import { TransactionalProducer } from './transactions/transactional.ts';
import type { Plain, Serde } from './values/serde.ts';

/** The platform's parts of a client, which `connect` supplies. */
export interface ClientDeps {
  readonly entrance: Entrance;
  readonly pool: ChannelPool;
  /** Receives the channels that add the client's credentials to those of `pool`. */
  readonly onPool?: ((pool: ChannelPool) => void) | undefined;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  /** Runs a function after pending I/O has been started. */
  readonly later: Later;
  /** The code that the client would otherwise load on demand. */
  readonly parts?: LoadedParts | undefined;
  /** Whether an unreachable gateway means that this device is offline. */
  readonly canGoOffline?: boolean | undefined;
  /** Whether this is a page, whose calls a navigation aborts. */
  readonly canNavigate?: boolean | undefined;
  /** Each port defaults to the platform's. */
  readonly ports?: Partial<ProducerPorts> | undefined;
}

const probeTimeoutMs = 10_000;

/** A connection to a cluster. Create one with `connect`, share it within the process, and close it before exiting. */
export class Client implements AsyncDisposable {
  /** Manages topics, groups, users, ACLs, brokers and controllers. */
  readonly admin: Admin;
  readonly #deps: ClientDeps;
  readonly #metadata: Metadata;
  readonly #session: Session;
  readonly #ports: ProducerPorts;
  readonly #parts: Parts;
  readonly #childDeps: ProducerDeps;
  readonly #timeoutMs: number;
  readonly #ownTimeoutMs: number | undefined;
  readonly #connection: Connection;
  readonly #reported: ReportedState;
  readonly #children = new Children();
  readonly #disconnecting = new AbortController();
  /** Shared by all queues, and created for the first job. */
  readonly #jobOrder: JobOrder;
  #jobProducer: Producer | undefined;
  #appender: Appender | undefined;
  #closed: Promise<void> | undefined;

  /** `connect` has checked the options. */
  constructor(options: ClientOptions, deps: ClientDeps) {
    const { clientId = 'fleetmq', timeoutMs = 30_000, clock = ambientPorts.clock } = options;
    this.#timeoutMs = timeoutMs;
    this.#ownTimeoutMs = options.timeoutMs;
    this.#deps = deps;
    this.#connection = new Connection(deps.entrance.urls);
    const timers = hasTimers(clock) ? clock : ambientPorts.timers;
    const tracing = options.tracing?.hooks;
    const platform = { ...ambientPorts, clock, timers, tracing, ...deps.ports };
    const watched = createChannelPool((url) => intercept(deps.pool.channel(url), this.#connection.watch(url)));
    const probe = () => this.#probe(watched);
    this.#reported = new ReportedState(this.#connection, platform, deps.canNavigate ? probe : undefined);
    const network = {
      ports: platform,
      connection: this.#connection,
      probe,
      hasOwnTimeout: options.timeoutMs !== undefined,
    };
    const ports = {
      ...platform,
      network: deps.canGoOffline ? new Network(network) : undefined,
      gatewayClock: platform.clock === ambientPorts.clock ? new GatewayClock(clock) : undefined,
    };
    const { auth, allowPlaintextAuth = false } = options;
    this.#session = new Session(auth && checkAuth(auth), {
      ports,
      timeoutMs,
      parts: new Parts(ports, timeoutMs, deps.parts),
      call: (bounds, run) => this.#metadata.call(bounds, run),
    });
    const { denials } = this.#session;
    this.#ports = { ...ports, denials };
    if (auth !== undefined && !allowPlaintextAuth) deps.entrance.urls.forEach(assertEncrypted);
    const access = deps.canGoOffline ? this.#reported.access.watch(() => this.#session.hasCredentials) : undefined;
    const pool = createChannelPool((url) => {
      const retries = denials && denialRetries(denials, ports.clock);
      const channel = intercept(
        watched.channel(url),
        access,
        retries,
        authentication(url, this.#session, allowPlaintextAuth),
      );
      return tracing?.channel(channel) ?? channel;
    });
    deps.onPool?.(pool);
    this.#metadata = new Metadata({
      entrance: deps.entrance,
      pool,
      ports: this.#ports,
      clientId,
      timeoutMs,
      createAdvice: isInteractiveClient(options) ? '' : createAdvice,
      isEndUser: () => this.#session.isEndUser,
    });
    this.#parts = new Parts(this.#ports, timeoutMs, deps.parts, (bounds) =>
      this.admin.clusterMetadata(bounds).catch((error: DomainError) => {
        // A refusal is a response too, and `login` needs its code before there are credentials.
        if (error.retriable || error.code !== 'UNAUTHENTICATED') throw error;
      }),
    );
    this.#childDeps = {
      metadata: this.#metadata,
      clientId,
      codecs: deps.codecs,
      checksum: deps.checksum,
      later: deps.later,
      ports: this.#ports,
      parts: this.#parts,
      disconnecting: this.#disconnecting.signal,
    };
    this.#jobOrder = new JobOrder(this.#ports.timers);
    this.admin = new Admin({ ...this.#childDeps, timeoutMs });
  }

  /**
   * `connecting` until a server has responded, and `reconnecting` while none responds any more. The state follows the
   * client's calls and a browser's `offline` and `online` events, so an idle client does not notice a server's outage.
   */
  get connectionState(): ConnectionState {
    return this.#reported.state;
  }

  /**
   * Calls the listener with each new `connectionState`, and returns a function that removes it.
   *
   * @example
   * client.on('connection', (state) => (banner.hidden = state !== 'reconnecting'));
   */
  on(name: 'connection', listener: (state: ConnectionState) => unknown): () => void {
    checkArgument('event', name, is.oneOf('connection'));
    checkArgument('listener', listener, is.function);
    return this.#reported.onChange(async (state) => {
      try {
        await listener(state);
      } catch (error) {
        console.warn('fleetmq: a "connection" listener failed:', error);
      }
    });
  }

  /**
   * Calls the token function now, or logs in again, and uses the new token for later calls. Consumers and tables
   * continue with the new token. Queries and event feeds keep theirs until it expires. If the renewal fails, the old
   * token stays in use.
   *
   * @throws INVALID_REQUEST if the client has neither a token function nor a password.
   */
  async renewToken(bounds: CallBounds = {}): Promise<void> {
    await this.#session.renewNow(checkBounds('renewToken()', bounds));
  }

  /**
   * Checks that the cluster responds, and returns its ID and the server's version.
   *
   * @throws NOT_AVAILABLE or TIMEOUT if it does not.
   * @throws UNSUPPORTED_VERSION if the server is older than the release before this client's.
   */
  async ping(bounds: CallBounds = {}): Promise<{ readonly clusterId: string; readonly serverVersion: string }> {
    const { clusterId, serverVersion } = await this.admin.clusterMetadata(checkBounds('ping()', bounds));
    const [major = Number.NaN, minor = Number.NaN] = serverVersion.split('.').map(Number);
    if (major < previousRelease.major || (major === previousRelease.major && minor < previousRelease.minor))
      throw olderReleaseError(`the server (${serverVersion})`);
    return { clusterId, serverVersion };
  }

  /**
   * Returns this client's authenticated identity, and when its credentials expire.
   *
   * @throws UNAUTHENTICATED if the cluster is secured and the credentials are missing or invalid.
   */
  whoAmI(bounds: CallBounds = {}): Promise<Identity> {
    return this.#auth([bounds], (calls, args) => calls.whoAmI(...args));
  }

  /**
   * Returns whether this client has each permission, for example to disable a button. The `resourceName` `*` means
   * every resource of the type, and none means at least one. Unlike `admin.acls.check`, this needs no permission.
   *
   * @example
   * const [mayWrite] = await client.checkPermissions([{ operation: 'WRITE', resourceType: 'topic', resourceName: 'orders' }]);
   */
  checkPermissions(permissions: readonly PermissionCheck[], bounds: CallBounds = {}): Promise<boolean[]> {
    return this.#auth([permissions, bounds], (calls, args) => calls.checkPermissions(...args));
  }

  /**
   * Creates a short-lived token, typically in a backend for a browser. The token acts as this client's principal, and
   * allows only what both its scope and that principal's ACLs allow.
   *
   * @throws UNAUTHORIZED without CREATE on the `token` resource that has the user's name, or if this client itself uses
   * a scoped token.
   * @throws INVALID_REQUEST for an invalid scope or lifetime.
   * @example
   * const { token } = await client.createToken({
   *   scope: [{ operation: 'READ', resourceType: 'topic', resourceName: 'prices' }],
   *   lifetimeMs: 5 * 60_000,
   * });
   */
  createToken(options: CreateTokenOptions): Promise<AccessToken> {
    return this.#auth([options], (calls, args) => calls.createToken(...args));
  }

  /**
   * Ends every token that this client's principal has created for an end user so far, including their open streams. Tokens
   * that are created afterward work, so a page with a token function continues with whatever that function grants it.
   *
   * @throws UNAUTHORIZED like `createToken()`.
   * @example
   * await client.revokeTokens({ subject: 'ann' });
   */
  revokeTokens(options: RevokeTokensOptions): Promise<void> {
    return this.#auth([options], (calls, args) => calls.revokeTokens(...args));
  }

  /** Returns whether the cluster is secured and how clients can log in. The call needs no credentials. */
  loginMethods(bounds: CallBounds = {}): Promise<LoginMethods> {
    return this.#auth([bounds], (calls, args) => calls.loginMethods(...args));
  }

  /**
   * Logs in a client that was created without `auth`, and returns the session token, which a program can store instead
   * of the password. From then on the client behaves as if it had been given `auth`.
   *
   * @throws UNAUTHENTICATED for a wrong name or password. The client can then try again.
   * @throws INVALID_REQUEST if the client already has a password or a token.
   * @example
   * const client = await connect({ url, ping: false });
   * const { token, expiresAt } = await client.login({ username: 'alice', password });
   */
  login(auth: PasswordAuth, bounds: CallBounds = {}): Promise<AccessToken> {
    return this.#auth([auth, bounds], (calls, args) => calls.login(...args));
  }

  /**
   * Revokes this client's current token on every node, and makes the client forget its `auth`. Views and presences are
   * closed first, and the token's other feeds end. `close` does not log out.
   *
   * @throws UNAUTHENTICATED if the token has already expired or been revoked.
   * @throws INVALID_REQUEST for a certificate or an OIDC token, which the cluster cannot revoke.
   */
  async logout(bounds: CallBounds = {}): Promise<void> {
    const live = this.#children.of('live');
    if (live.length > 0) await Promise.all(live.map((child) => child.close()));
    await this.#auth([bounds], (calls, args) => calls.logout(...args));
  }

  /**
   * Creates a producer, which can write to any topic.
   *
   * @throws INVALID_CONFIG, INVALID_ACKS or UNSUPPORTED_CODEC for an invalid or misspelled option.
   * @example
   * const producer = client.producer({ value: codec.json<Order>(), compression: 'lz4' });
   * await producer.send('orders', { item: 'coffee' }, { key: 'alice' });
   */
  producer<Key = Plain, Value = Plain>(options: ProducerOptions<Key, Value> = {}): Producer<Key, Value> {
    return this.#own('producer', (deps) => new Producer<Key, Value>(options, deps));
  }

  /**
   * Creates a producer that writes records in atomic transactions.
   *
   * @throws INVALID_CONFIG or UNSUPPORTED_CODEC for an invalid or misspelled option.
   */
  transactionalProducer<Key = Plain, Value = Plain>(
    options: TransactionalOptions<Key, Value>,
  ): TransactionalProducer<Key, Value> {
    return this.#own('transactional', (deps) => new TransactionalProducer<Key, Value>(options, deps));
  }

  /**
   * Writes records as one atomic batch, only if the partition ends at `expectedOffset`, and waits for all in-sync
   * replicas. Retries never write them twice. One client's appends to a partition run in the order of the calls.
   *
   * After an error with `outcomeUnknown`, the records may have been written, or may still be. Repeating the call cannot
   * duplicate them, but it conflicts if they were written, so read the record at that offset to find out.
   *
   * @throws OffsetConflictError if another record has that offset. The records were not written, and never will be.
   * @throws OFFSET_OUT_OF_RANGE if the offset is past the end of the partition.
   * @throws Any error with `outcomeUnknown` if the records may have been written.
   * @example
   * const { nextOffset } = await client.append('ledger', 0, [{ value: 'opened' }], { expectedOffset: 0 });
   */
  async append<Key = Plain, Value = Plain>(
    topic: string,
    partition: number,
    records: readonly AppendRecord<NoInfer<Key>, NoInfer<Value>>[],
    options: AppendOptions<Key, Value>,
  ): Promise<AppendReceipt> {
    const defaults = { timeoutMs: this.#timeoutMs, nowMs: this.#ports.clock.wallMs() };
    const append = checkAppend({ topic, partition, records }, options, defaults);
    this.#children.assertOpen('producer');
    this.#appender ??= this.#own('producer', (deps) => new Appender(deps));
    return await this.#appender.append(append);
  }

  /**
   * Creates a member of a consumer group, which shares partitions with the other members and commits its offsets.
   * Kafka: `subscribe`.
   *
   * @throws INVALID_REQUEST or INVALID_CONFIG for an invalid or misspelled option.
   * @example
   * const consumer = client.consumer({ topic: 'orders', group: 'billing', value: codec.string });
   * for await (const record of consumer) console.log(record.value);
   */
  consumer<Key = Uint8Array, Value = Uint8Array>(options: GroupConsumerOptions<Key, Value>): GroupConsumer<Key, Value>;
  /**
   * Creates a consumer without a group, which reads the given topics or partitions and commits nothing. Kafka:
   * `assign`.
   *
   * @throws INVALID_REQUEST or INVALID_CONFIG for an invalid or misspelled option.
   */
  consumer<Key = Uint8Array, Value = Uint8Array>(options: ConsumerOptions<Key, Value>): Consumer<Key, Value>;
  /** Creates a consumer from options that are known only at run time. */
  // The compiler reports a mistake against the last overload, which therefore has to know the options of both kinds.
  consumer<Key = Uint8Array, Value = Uint8Array>(
    options: ConsumerOptions<Key, Value> | GroupConsumerOptions<Key, Value>,
  ): Consumer<Key, Value>;
  consumer<Key, Value>(options: ConsumerOptions<Key, Value> | GroupConsumerOptions<Key, Value>): Consumer<Key, Value> {
    if (typeof options !== 'object' || options === null) {
      throw new DomainError(
        'INVALID_REQUEST',
        `consumer() was given ${show(options)}, expected an object with a topic`,
      );
    }
    const requestTimeoutMs = options.requestTimeoutMs ?? this.#ownTimeoutMs;
    return this.#own<Consumer<Key, Value>>('consumer', (deps) =>
      isOfGroup(options)
        ? new GroupConsumer({ ...options, requestTimeoutMs }, deps)
        : createConsumer({ ...options, requestTimeoutMs }, deps),
    );
  }

  /**
   * Returns the newest records with these keys, or the page before an earlier one. It costs what it returns, however long the
   * topic is.
   *
   * @see docs/reference/end-users.md#history
   * @throws INVALID_REQUEST for an invalid or misspelled option.
   * @throws TOPIC_NOT_FOUND if `before` belongs to a topic that has since been deleted.
   * @example
   * const room = { topic: 'messages', onlyKeys: ['lobby'], value: codec.string };
   * const { records, older, newer } = await client.history(room);
   * if (older) await client.history({ ...room, before: older });
   * for await (const record of client.consumer({ ...room, from: newer })) console.log(record.value);
   */
  history<Key = Uint8Array, Value = Uint8Array>(options: HistoryOptions<Key, Value>): Promise<HistoryPage<Key, Value>> {
    return this.#parts.call(historyPart, [options], ({ readHistory }, [given]) => readHistory(given, this.#childDeps));
  }

  /**
   * Returns a live list of the newest records with these keys, without those that are erased. It runs while it has subscribers, and
   * reports any error, including an invalid option, in its snapshot.
   *
   * @example
   * const view = client.view({ topic: 'messages', onlyKeys: ['lobby'], value: codec.string });
   * view.subscribe(({ records }) => console.log(records.map(({ value }) => value)));
   */
  view<Value = Uint8Array>(options: ViewOptions<Value>): View<Value> {
    return new View(options, this.#liveDeps);
  }

  /**
   * Returns a live list of the users in a room, which this client enters with `set`. The room is a key in a topic that has no other use.
   *
   * A presence needs READ on the key `room`, and `set` also needs WRITE. The topic must keep records for at least 150
   * s, and must not be compacted, because all users of a room share the key.
   *
   * @see docs/reference/views.md#presence
   * @example
   * const presence = client.presence('presence', 'lobby');
   * presence.subscribe(({ members }) => console.log(members));
   * presence.set('typing', { forMs: 5000 });
   */
  presence<State = unknown>(topic: string, room: string, options: PresenceOptions = {}): Presence<State> {
    return new Presence({ topic, room, options }, this.#liveDeps);
  }

  /**
   * Returns a job queue, to add jobs and to run workers. The queue must exist: see `admin.queues.create`.
   *
   * @throws INVALID_REQUEST or INVALID_CONFIG for an invalid name, or an invalid or misspelled option.
   * @example
   * const emails = client.queue('emails', { value: codec.json<Email>() });
   * await emails.add({ to: 'a@example.com' }, { delayMs: 60_000 });
   * await using worker = emails.work((job) => send(job.value), { concurrency: 64 });
   */
  queue<Key = string, Value = unknown, Result = unknown, Chunk = string>(
    name: string,
    options: QueueOptions<Key, Value, Result, Chunk> & { readonly value: Serde<Value> },
  ): Queue<Key, Value, Value, Result, Chunk>;
  /** Returns a job queue without a codec for values: `add` takes strings or bytes, and handlers get bytes. */
  queue<Key = string, Result = unknown, Chunk = string>(
    name: string,
    options?: QueueOptions<Key, Uint8Array, Result, Chunk>,
  ): Queue<Key, Uint8Array, Plain, Result, Chunk>;
  /** Returns a job queue with a codec for values. */
  // The compiler reports a mistake against the last overload with two arguments, which therefore has to accept any codec.
  queue<Key = string, Value = unknown, Result = unknown, Chunk = string>(
    name: string,
    options: QueueOptions<Key, Value, Result, Chunk> & { readonly value: Serde<Value> },
  ): Queue<Key, Value, Value, Result, Chunk>;
  /** Returns a job queue without options. */
  // `ReturnType` takes the last overload, and programs rely on its having no codec.
  queue<Key = string, Result = unknown, Chunk = string>(name: string): Queue<Key, Uint8Array, Plain, Result, Chunk>;
  queue(name: string, options: QueueOptions<unknown, unknown> = {}): Queue<unknown, unknown> {
    return new Queue(name, options, {
      ...this.#childDeps,
      order: this.#jobOrder,
      producer: () => (this.#jobProducer ??= this.producer()),
      own: (create) => this.#own('consumer', create),
    });
  }

  /**
   * Starts a worker for all queues whose names start with a prefix, including those that are created later. They share its
   * `concurrency`: a free slot goes to the queue that is running the fewest jobs here, so one queue's backlog does not delay the
   * others. The handler and the options are those of `queue.work()`, without `prefetch`.
   *
   * @see docs/using/queues.md#fairness-between-tenants
   * @throws INVALID_CONFIG for an invalid or misspelled option. In a browser, `worker.done` may report that instead.
   * @example
   * await using worker = client.work({ queuePrefix: 'exports.' }, (job) => run(job.queue, job.value), { concurrency: 16 });
   */
  work<Key = string, Value = Uint8Array, Result = unknown, Chunk = string>(
    source: QueuePrefixOptions<Key, Value, Result, Chunk>,
    handler: (job: PrefixJob<Key, Value, Chunk | (string extends Chunk ? Uint8Array : never)>) => unknown,
    options: Omit<WorkOptions, 'prefetch'> = {},
  ): Worker<Key, Value> {
    const task = { queue: `${source?.queuePrefix}*`, source: { ...source }, handler };
    return this.#own('consumer', (deps) => new Worker(task, options, deps));
  }

  /**
   * Loads a compacted topic into a map that follows the topic until it is closed.
   *
   * @throws INVALID_CONFIG if the topic is not compacted, or for an invalid or misspelled option.
   * @throws InvalidRecordError if the codecs fit none of the records, and LIMIT_EXCEEDED above `maxBytes`.
   * @example
   * await using stock = await client.table('stock', { value: codec.json<number>() });
   * await stock.update('coffee', (count = 0) => count + 1);
   */
  async table<Key = string, Value = Uint8Array>(
    topic: string,
    options: TableOptions<Key, Value> = {},
  ): Promise<Table<Key, Value>> {
    return await this.#parts.call(tablePart, [options], ({ checkTableOptions, Table }, [given]) => {
      const settings = checkTableOptions(topic, given, this.#timeoutMs);
      // It closes with the producers, so that a consumer's last handlers can still use it.
      return Table.open(this.#own('producer', (deps) => new Table(settings, deps)));
    });
  }

  /**
   * Creates a query that returns rows: a projection of each matching record, or aggregates. A gateway runs it, so only
   * the results cross the network. `Values` describes the columns, and is not checked.
   *
   * @throws INVALID_REQUEST for an invalid or misspelled option. Mistakes in expressions are thrown by the loop.
   * @example
   * const query = client.query({ topic: 'flights', groupBy: ['value.origin as origin'], select: ['avg(value.delay) as delay'] });
   * for await (const { values } of query) console.log(values.origin, values.delay);
   */
  query<Values = Record<string, unknown>>(options: QueryOptions & RowOptions): Query<QueryRow<Values>>;
  /**
   * Creates a query that returns the records that match a filter. A gateway runs it, so only the matches cross the
   * network.
   *
   * @throws INVALID_REQUEST for an invalid or misspelled option. Mistakes in expressions are thrown by the loop.
   * @example
   * const query = client.query({ topic: 'logs', where: 'value.level == "error"', newestFirst: true, limit: 50 });
   * for await (const record of query) console.log(record.offset, record.value);
   */
  query<Key = Uint8Array, Value = Uint8Array>(
    options: QueryOptions<Key, Value> & NoRowOptions,
  ): Query<QueryRecord<Key, Value>>;
  /** Creates a query from options that are known only at run time. Rows have `cells`, and records do not. */
  query<Key = Uint8Array, Value = Uint8Array>(
    options: QueryOptions<Key, Value>,
  ): Query<QueryRecord<Key, Value> | QueryRow>;
  query(options: QueryOptions<unknown, unknown>): Query<unknown> {
    const query = (next: QueryOptions<unknown, unknown>): Query<unknown> => this.query(next);
    return this.#own('consumer', (deps) => new Query(options, { ...deps, timeoutMs: this.#timeoutMs, query }));
  }

  /**
   * Checks a query without reading any record, for example while it is being typed. Returns its columns, or its
   * mistake. The topics may be omitted.
   *
   * @throws Any other failure, such as UNAUTHORIZED, NOT_AVAILABLE or CANCELLED.
   * @example
   * const result = await client.validateQuery({ where: input.value });
   * if (!result.isValid && result.error instanceof InvalidExpressionError) underline(result.error.start, result.error.end);
   */
  validateQuery(options: QueryOptions<unknown, unknown>): Promise<QueryValidation> {
    const deps = { ...this.#childDeps, timeoutMs: this.#timeoutMs };
    return this.#parts.call(queryPart, [options], ({ validateQuery }, [given]) => validateQuery(given, deps));
  }

  /**
   * Creates a feed of new records that match a filter, and of changes in the cluster. It is meant for a display: above
   * its rate limit, it skips records and says how many. A query with `follow` never skips.
   *
   * @throws INVALID_REQUEST for an invalid or misspelled option.
   * @example
   * for await (const event of client.events({ topic: 'logs', cluster: ['leader'], value: codec.string })) {
   *   if (event.type === 'record') console.log(event.record.value);
   *   if (event.type === 'cluster') console.log(event.kind, event.detail);
   * }
   */
  events<Key = Uint8Array, Value = Uint8Array>(options: EventsOptions<Key, Value>): EventFeed<Key, Value> {
    return this.#own('consumer', (deps) => new EventFeed(options, { ...deps, timeoutMs: this.#timeoutMs }));
  }

  /**
   * Loads an NDJSON or CSV file, or record batches, into a topic through a gateway, and stores each record once. It
   * retries and fails over between gateways. After a crash, call it again with the same `loadId` and input to resume.
   *
   * @see docs/using/loading.md
   * @throws LoadError with the progress so far, and with the line number if a row is invalid. An error of the source
   *   itself is thrown unchanged.
   * @example
   * const { records } = await client.load('orders', file, { format: 'csv', loadId: file.name });
   */
  async load(topic: string, source: LoadSource, options: LoadOptions): Promise<LoadProgress> {
    // The signal is left to the load, which reports it as a LoadError.
    return await this.#parts.call(loadPart, [options, { timeoutMs: options?.timeoutMs }], ({ Load }, [given]) =>
      this.#own('consumer', (deps) => new Load(topic, source, given, deps)).run(),
    );
  }

  /**
   * Shuts down in order: closes the consumers and workers, waits for open transactions, flushes the producers, and
   * disconnects. Handlers that are still running can therefore send their results. The body of a `for await` loop is
   * awaited only with `timeoutMs`.
   *
   * By default each step has its own timeout: a consumer's or worker's `closeTimeoutMs`, `transactionTimeoutMs`, and
   * each record's `deliveryTimeoutMs`. `timeoutMs` replaces them with one total, of which the last 20% is reserved for
   * the flush.
   *
   * @throws The first failure of a step, such as an undelivered record or TIMEOUT. The client is closed regardless.
   * @example
   * process.once('SIGTERM', () => client.close({ timeoutMs: 25_000 }));
   */
  async close(bounds: CallBounds = {}): Promise<void> {
    const checked = checkCloseBounds(bounds);
    if (this.#closed === undefined) {
      if (this.#jobOrder.hasCancelled) this.#children.add('job calls', () => this.#jobOrder);
      this.#closed = this.#close(checked);
    } else if (Object.keys(checked).length > 0) {
      // A later call with its own limit cuts the first one short.
      await this.#close(checked);
    }
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #auth<const Args extends readonly unknown[], Result>(
    args: Args,
    run: (calls: AuthCalls, args: Args) => Promise<Result>,
  ): Promise<Result> {
    return this.#parts.call(authPart, args, (code, given) =>
      run(new code.AuthCalls(this.#metadata, this.#session, this.#childDeps.clientId), given),
    );
  }

  /** Makes a call that needs no credentials at every gateway. It never rejects. */
  #probe(pool: ChannelPool): Promise<unknown> {
    const call = { timeoutMs: probeTimeoutMs, signal: this.#disconnecting.signal };
    const probeOne = (url: string) => pool.channel(url).unary(AuthService.method.listLoginMethods, {}, call);
    return Promise.allSettled(this.#deps.entrance.urls.map(probeOne));
  }

  get #liveDeps(): LiveDeps {
    const own: LiveDeps['own'] = (close) => this.#children.add('live', (disown) => ({ close, disown })).disown;
    const load: LiveDeps['load'] = async (signal, onMissing) => {
      const { runnersOf } = await this.#parts.loadWhenOnline(livePart, signal, Number.POSITIVE_INFINITY, onMissing);
      return runnersOf(this.#childDeps);
    };
    return { ports: this.#ports, load, own };
  }

  /** Creates something that is closed with the client, unless it is closed earlier. */
  #own<Made extends Child>(kind: ChildKind, make: (deps: ProducerDeps) => Made): Made {
    return this.#children.add(kind, (onClosed) => make({ ...this.#childDeps, onClosed }));
  }

  async #close(bounds: CallBounds): Promise<void> {
    const results = await this.#children.close(bounds, this.#ports.clock);
    this.#connection.close();
    this.#disconnecting.abort();
    this.#session.close();
    await this.#deps.pool.close();
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }
}

/** Returns the client once the cluster has responded. If it does not, closes the client and throws. */
export async function whenReached(client: Client, bounds: CallBounds): Promise<Client> {
  try {
    await client.ping(bounds);
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}

function hasTimers(clock: Clock): clock is Clock & Timers {
  return 'after' in clock;
}

function isOfGroup<Key, Value>(
  options: ConsumerOptions<Key, Value> | GroupConsumerOptions<Key, Value>,
): options is GroupConsumerOptions<Key, Value> {
  return 'group' in options && options.group !== undefined;
}

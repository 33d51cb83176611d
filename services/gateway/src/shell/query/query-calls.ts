/**
 * OpenQuery and InteractiveQuery. A query's error is sent as one of its responses, and an error of the call itself as
 * the RPC status.
 */
import { create } from '@bufbuild/protobuf';
import {
  type OpenQueryRequest,
  QueryRequestSchema,
  type QuerySpec,
  QuerySpecSchema,
} from '@fleetmq/gen/streaming/stream';
import { ExpressionError } from '@fleetmq/query';
import { type RawContext, type RawMessage, toErrorResponse } from '@fleetmq/rpc';
import { DomainError, type ErrorName, isDomainError, randomId } from '@fleetmq/shared';
import { decodeRequest } from '../../wire/decode-request.ts';
import { encodeQueryResponse, openQueryResponse } from '../../wire/query.ts';
import { drained, type Queries } from './queries.ts';
import { QueryControl } from './query-control.ts';
import { QueryRun } from './query-run.ts';
import { budgetsOf, queryTextOf, selectionOf } from './query-spec.ts';
import { planQuery, Scanner } from './scanner.ts';
import { Selection } from './selection.ts';

interface Query {
  readonly spec: QuerySpec;
  readonly clientId: string;
  readonly control: QueryControl;
}

const callErrors: ReadonlySet<ErrorName> = new Set(['SHUTTING_DOWN', 'UNAUTHORIZED', 'UNAUTHENTICATED']);

export async function* openQuery(
  queries: Queries,
  { query: spec = create(QuerySpecSchema), clientId, keepOpen }: OpenQueryRequest,
  context: RawContext,
): AsyncGenerator<RawMessage> {
  const control = new QueryControl(randomId(queries.deps.random), keepOpen);
  for await (const response of responsesTo(queries, { spec, clientId, control }, context)) {
    yield openQueryResponse(response);
  }
}

export async function* interactiveQuery(
  queries: Queries,
  requests: AsyncIterable<Uint8Array>,
  context: RawContext,
): AsyncGenerator<RawMessage> {
  const input = new QueryInput(queries, requests);
  for (let query = await input.next(undefined, context); query; query = await input.next(query, context)) {
    for await (const response of responsesTo(queries, query, context)) {
      if (!input.isCurrent(query)) break;
      yield response;
    }
  }
}

/** Reads the requests of an InteractiveQuery as they arrive, and applies each to the query that was started last. */
class QueryInput {
  readonly #queries: Queries;
  /** The stream waits for a `start` request in the same way that a stopped query waits for `more`. */
  readonly #stream = new QueryControl('', true);
  #latest: Query | undefined;
  #failure: unknown;

  constructor(queries: Queries, requests: AsyncIterable<Uint8Array>) {
    this.#queries = queries;
    this.#read(requests).catch((error: unknown) => {
      this.#failure = error;
      this.#latest?.control.close();
      this.#stream.close();
    });
  }

  isCurrent(query: Query): boolean {
    return query === this.#latest && this.#failure === undefined;
  }

  /** Waits for a query other than `previous`. Returns undefined if the caller has closed its side or stays idle. */
  async next(previous: Query | undefined, context: RawContext): Promise<Query | undefined> {
    const isOver = (): boolean => this.#latest !== previous || !this.#stream.staysOpen;
    // Without a query, there is no progress to send as a heartbeat.
    for await (const _ of this.#stream.waitUntil(isOver, this.#queries.deps.upstreams, context));
    if (this.#failure !== undefined) throw this.#failure;
    if (context.draining.aborted) throw drained();
    return this.#latest === previous ? undefined : this.#latest;
  }

  async #read(requests: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const bytes of requests) {
      const { action, clientId } = decodeRequest(QueryRequestSchema, bytes);
      if (action.case === 'start') {
        this.#latest?.control.close();
        const control = new QueryControl(randomId(this.#queries.deps.random), true);
        this.#latest = { spec: action.value, clientId, control };
      } else if (this.#latest === undefined || action.case === undefined) {
        throw new DomainError('INVALID_REQUEST', 'each request needs start, more or pause, and the first needs start');
      } else {
        this.#latest.control.update(action.case === 'more' ? { more: action.value } : { isPaused: action.value });
      }
      this.#stream.update({});
    }
    this.#latest?.control.update({ staysOpen: false });
    this.#stream.update({ staysOpen: false });
  }
}

async function* responsesTo(queries: Queries, query: Query, context: RawContext): AsyncGenerator<Uint8Array> {
  try {
    yield* run(queries, query, context);
  } catch (error) {
    if (!isDomainError(error) || callErrors.has(error.code) || context.signal.aborted) throw error;
    yield encodeQueryResponse({
      queryId: query.control.id,
      part: { case: 'error', value: toErrorResponse(error) },
      ...(error instanceof ExpressionError && { expressionError: error.position }),
    });
  }
}

async function* run(queries: Queries, { spec, clientId, control }: Query, context: RawContext) {
  const { deps } = queries;
  const queryId = control.id;
  using call = queries.open(context, clientId, control);
  const text = queryTextOf(spec);
  const budgets = budgetsOf(spec, deps.config.query['scan-bytes']);
  const plan = await planQuery(deps, text, spec.topics);
  const params = selectionOf(spec, plan);
  const columns = plan.columns.map(({ name, isKey }) => ({ name, isKey }));
  const started = { case: 'started', value: { columns, aggregate: plan.isAggregate } } as const;
  if (spec.validateOnly) {
    (await Selection.of(deps, params, call.context)).addedPartitions();
    yield encodeQueryResponse({ queryId, part: started });
    yield encodeQueryResponse({ queryId, part: { case: 'done', value: { reason: 'validated', progress: {} } } });
    return;
  }
  const scanner = await Scanner.open(deps, call, text, params);
  yield encodeQueryResponse({ queryId, part: started });
  const { windowMs } = text;
  const options = { queries, context, call, control, scanner, plan, budgets, follows: spec.follow, windowMs };
  yield* new QueryRun(options).responses();
}

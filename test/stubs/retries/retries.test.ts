/**
 * Loses the first response of every client-facing unary RPC, on its way to the caller and on its way to the gateway. The
 * retry must leave the same state as one call, and let the caller continue in the same way.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import type { DescMethod } from '@bufbuild/protobuf';
import { MethodOptions_IdempotencyLevel } from '@bufbuild/protobuf/wkt';
import { traitsOf } from '../../../packages/rpc/src/call/method-table.ts';
import { methods } from '../../contract/testing/contract.ts';
import { fixtures, objectsIn } from '../../lifecycle/testing/probe.ts';
import { expectationsOf, requestsOf } from '../../lifecycle/testing/rpc-requests.ts';
import { definitions, protoDirectory } from '../testing/stubs.ts';
import { rows as admin } from './tables/admin.ts';
import { rows as backup } from './tables/backup.ts';
import { rows as groups } from './tables/groups.ts';
import { rows as queues } from './tables/queues.ts';
import { reads } from './tables/reads.ts';
import { rows as records } from './tables/records.ts';
import { rows as security } from './tables/security.ts';
import { startCluster } from './testing/cluster.ts';
import { LostResponses } from './testing/lost-responses.ts';
import { camelCase, comparable, isRetriable, type Outcome, observe, outcomeOf } from './testing/outcomes.ts';
import { offsetsOf, type Row, valuesOf } from './testing/rows.ts';

const rows = [...backup, ...records, ...groups, ...queues, ...security, ...admin];
/** This needs two real servers, so test/servers/events.test.ts retries it. */
const testedElsewhere = ['AdminService.RemoveServer'];

const unaryMethods = new Map<string, DescMethod>(
  methods
    .map((method) => [`${method.parent.name}.${method.name}`, method])
    .filter(([key, method]) => key in definitions && method.methodKind === 'unary'),
);

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const lostResponses = new LostResponses();
const cluster = await startCluster(stack);
let runCount = 0;

type Call = () => Promise<Outcome>;

interface Result {
  readonly error?: string;
  readonly response?: unknown;
  readonly state: unknown;
  readonly resumed?: unknown;
}

/** Prepares the row, lets `attempts` make its calls, and returns what the caller can then see. */
async function run(row: Row, attempts: (call: Call) => Promise<Outcome>, omittedField?: string): Promise<Result> {
  const name = `retried-${1_000 + runCount++}`;
  const { request, send = cluster.rpc[row.method], state, resume, cleanUp } = await row.prepare(cluster, name);
  if (omittedField !== undefined) for (const message of objectsIn(request)) delete message[camelCase(omittedField)];
  try {
    const { response, error } = await attempts(() => outcomeOf(send(request)));
    const observed = comparable(state && (await observe(state)), name);
    if (response === undefined) return { error, state: observed };
    const resumed = comparable(await resume?.(response), name);
    return { response: comparable(response, name, row.varying), state: observed, resumed };
  } finally {
    await cleanUp?.();
  }
}

/** To a server, a response that the caller never receives is the same as one that it ignores. */
async function twice(call: Call): Promise<Outcome> {
  await call();
  return await call();
}

async function checkRow(row: Row): Promise<void> {
  const method = unaryMethods.get(row.method);
  const single = await run(row, async (call) => {
    const outcome = await call();
    assert.equal(outcome.message, undefined);
    return outcome;
  });
  if (single.state !== null) {
    const untouched = await run(row, async () => ({}));
    assert.notDeepEqual(untouched.state, single.state, 'the row does not observe what the call changes');
  }
  const retried = row.doneCode === undefined ? single : { error: row.doneCode, state: single.state };
  if (!row.isUnsafe) assert.deepEqual(await run(row, twice), retried, 'after a retry by the caller');
  if (row.isUnsafe || row.needs !== undefined) {
    assert.notEqual(traitsOf(method).retry, 'safe');
    assert.notDeepEqual(await run(row, twice, row.needs), single, 'even a blind retry is safe');
  }
  for (const upstream of row.upstream ?? [method.name]) await checkLoss(row, upstream, single, retried);
}

/** The gateway either hides the loss, or reports a retriable error, after which the caller retries if it may. */
async function checkLoss(row: Row, upstream: string, single: Result, retried: Result): Promise<void> {
  const { retry, retryId } = traitsOf(unaryMethods.get(row.method));
  // The gateway does not forward a call of fleetmq.v1, but makes other calls for it.
  const isRetriedByGateway = (retry === 'safe' && !row.method.startsWith('MessageService.')) || retryId !== undefined;
  const when = `after the gateway has lost the response of ${upstream}`;
  let isReported = false;
  async function lose(call: Call): Promise<Outcome> {
    const outcome = await lostResponses.during(upstream, call);
    isReported = isRetriable(outcome);
    if (row.isLossReported) assert.ok(isReported, when);
    else if (isRetriedByGateway) assert.equal(outcome.message, undefined, when);
    return outcome;
  }
  if (!row.isUnsafe) {
    const result = await run(row, async (call) => {
      const outcome = await lose(call);
      return isReported ? await call() : outcome;
    });
    assert.deepEqual(result, isReported ? retried : single, when);
  }
  if (row.isUnsafe || row.needs !== undefined) {
    const result = await run(row, lose, row.needs);
    const expected = isReported ? { error: result.error, state: single.state } : single;
    assert.deepEqual(result, expected, `${when}, in a call without an ID`);
  }
}

async function fixtureState(): Promise<unknown> {
  const { rpc } = cluster;
  return [
    (await rpc.DescribeTopic({ name: fixtures.topic })).topic,
    await valuesOf(rpc, fixtures.topic),
    await offsetsOf(rpc, fixtures.group),
    await rpc.ListJobs({ queue: fixtures.queue }),
  ];
}

/** The gateway serves the other reads from its own metadata, or from whichever nodes respond. */
function forwardedAs(method: DescMethod): string | undefined {
  if (method.name === 'FetchBatch') return 'Fetch';
  const forwarded = [
    'AdminService',
    'BackupService',
    'ConsumerService',
    'ImportService',
    'ProducerService',
    'QueueService',
  ];
  return forwarded.includes(method.parent.name) ? method.name : undefined;
}

test('every client-facing unary RPC has a row', () => {
  const listed = new Set([...reads, ...rows.map(({ method }) => method), ...testedElsewhere]);
  assert.deepEqual([...listed].sort(), [...unaryMethods.keys()].sort());
});

test('the reads are declared free of side effects, in the contract or in the service config', () => {
  const { methodConfig } = JSON.parse(readFileSync(`${protoDirectory}/grpc-service-config.json`, 'utf8'));
  const retried = methodConfig.flatMap(({ name }) => name).map(({ service, method }) => `${service}/${method}`);
  const undeclared = reads.filter((key) => {
    const { idempotency, parent, name } = unaryMethods.get(key);
    return (
      idempotency !== MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS && !retried.includes(`${parent.typeName}/${name}`)
    );
  });
  assert.deepEqual(undeclared, []);
  for (const { method, needs, isUnsafe } of rows) {
    const { parent, name } = unaryMethods.get(method);
    // The second member of a retried Pull only delays messages, whereas a failed call would stop most programs.
    if (method === 'MessageService.Pull') continue;
    if (needs !== undefined || isUnsafe) assert.ok(!retried.includes(`${parent.typeName}/${name}`), method);
  }
});

/** Returns the comment of a method in proto/, as one line. */
function commentOf({ parent, name }: DescMethod): string {
  const source = readFileSync(`${protoDirectory}/${parent.file.proto.name}`, 'utf8');
  const [lines] = new RegExp(`(  //.*\n)+(?=  rpc ${name}\\()`).exec(source);
  return lines.replace(/\s*\/\/\s*/g, ' ');
}

test("a call's comment names every field that a retry needs, and every error that means success", () => {
  for (const { method, needs, doneCode, isUnsafe } of rows) {
    if (!needs && !doneCode && !isUnsafe) continue;
    const comment = commentOf(unaryMethods.get(method));
    for (const word of ['retry', needs ?? doneCode ?? []].flat())
      assert.ok(comment.includes(word), `${method}: ${word}`);
  }
});

for (const key of reads) {
  test(`${key} changes nothing, and can be retried`, async () => {
    const method = unaryMethods.get(key);
    const request = definitions[key].requestDeserialize(Buffer.from(requestsOf(method, cluster.facts)[0]));
    const call: Call = () => outcomeOf(cluster.rpc[key](request));
    const [expected] = expectationsOf(method, true).expectedCodes;
    const before = await fixtureState();
    assert.equal((await twice(call)).error, expected);
    const upstream = forwardedAs(method);
    if (upstream !== undefined) {
      const outcome = await lostResponses.during(upstream, call);
      assert.equal((isRetriable(outcome) ? await call() : outcome).error, expected);
    }
    assert.deepEqual(await fixtureState(), before);
  });
}

for (const row of rows) test([row.method, row.variant ?? []].flat().join(' '), () => checkRow(row));

/** The gate on virtual time and without TLS, around stub handlers. test/security runs it in a cluster. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { create, toBinary } from '@bufbuild/protobuf';
import { createContextValues } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { MetadataImage } from '@fleetmq/metadata';
import { checkAcl, decodeSubject, encodeSubject } from '@fleetmq/security';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import {
  AccessGate,
  admitCall,
  callerHeaders,
  ownCallValues,
  protectClientRoutes,
  protectInternalRoutes,
  rightsOf,
} from './index.ts';

const { produce, produceStream } = ProducerService.method;
const { fetch, subscribe, describeGroup } = ConsumerService.method;
const alice = { principal: 'User:alice', groups: [], host: '10.0.0.1', method: 'password', expiresAtMs: 1e9 };
const acl = (operation, resourceType, resourceName) => ({
  kind: 'acl',
  sequence: 0,
  ...checkAcl({ principal: 'User:*', host: '*', allow: true, prefixed: false, operation, resourceType, resourceName }),
});
const quota = (limits) => ({
  kind: 'quota',
  user: '',
  clientId: '',
  produceBytesPerSecond: 0,
  consumeBytesPerSecond: 0,
  requestMsPerSecond: 0,
  ...limits,
});
const bytesOf = (method, fields = {}) => toBinary(method.input, create(method.input, fields));

function start(mode, ...entries) {
  const time = new HandClock();
  const image = new MetadataImage();
  const lines = [];
  const log = (fields) => lines.push(fields);
  const logger = { ...silentLogger, info: log, warn: log };
  const gate = new AccessGate({ mode, metadata: () => image, clock: time.clock, timers: time.timers, logger });
  const put = (...added) => {
    image.apply(
      image.version + 1,
      added.map((entry) => ({ kind: 'security-changed', entry })),
    );
    gate.metadataChanged();
  };
  put(...entries);
  const credentials = { authenticate: () => alice, isValid: () => true };
  /** Calls a raw handler as the simulator does, with no listener in front of it. */
  const call = (method, handler, input, { node, headers = {}, deadlineMs } = {}) => {
    const routes = [{ service: method.parent, typed: {}, raw: [{ kind: method.methodKind, method, handler }] }];
    const [{ raw }] = node ? protectInternalRoutes(gate, routes) : protectClientRoutes(gate, credentials, routes);
    return raw[0].handler(input, {
      method,
      deadlineMs,
      signal: new AbortController().signal,
      draining: new AbortController().signal,
      header: (name) => headers[name],
      connection: { address: '10.0.0.9:4000', node },
      values: createContextValues(),
    });
  };
  /** Moves time forward in steps of 10 ms until the promise settles, and returns how far. */
  const elapsedMs = async (promise) => {
    const startMs = time.nowMs;
    let isSettled = false;
    const settled = promise.finally(() => {
      isSettled = true;
    });
    settled.catch(() => undefined);
    for (await nextTurn(); !isSettled; await nextTurn()) time.moveTo(time.nowMs + 10);
    await settled;
    return time.nowMs - startMs;
  };
  return { gate, time, lines, put, call, elapsedMs };
}

const empty = async () => new Uint8Array();
const gateway = { role: 'gateway' };

describe('forwarded callers', () => {
  const headers = (version) => ({ 'fleetmq-caller': encodeSubject(alice), 'fleetmq-acl-version': String(version) });
  const request = bytesOf(describeGroup, { groupId: 'billing' });

  test('a subject survives a header, whatever its characters', () => {
    const scope = [{ operation: 'READ', resourceType: 'group', resourceName: 'a"\n\\😀', prefixed: true }];
    const subject = { principal: 'User:zoë', groups: ['Group:東京'], host: '::1', scope };
    assert.match(encodeSubject(subject), /^[ -~]+$/);
    assert.deepEqual(decodeSubject(encodeSubject(subject)), subject);
    assert.deepEqual(decodeSubject(encodeSubject({ ...subject, scope: [] })).scope, []);
    for (const text of ['', '{}', '[1,2,[],null]', '["User:a","::1",[]]', 'null']) {
      assert.throws(() => decodeSubject(text), { code: 'INVALID_REQUEST' });
    }
  });

  test('a node that lacks the ACLs that the gateway has asks for a retry instead of denying', async () => {
    const { call, put, lines } = start('secured');
    await assert.rejects(call(describeGroup, empty, request, { node: gateway, headers: headers(2) }), {
      code: 'NOT_AVAILABLE',
    });
    assert.deepEqual(lines, []);
    put(acl('DESCRIBE', 'group', 'billing'));
    await call(describeGroup, empty, request, { node: gateway, headers: headers(3) });
  });

  test('a scoped token cannot invite a server, even if its scope has ALTER on the cluster', async () => {
    const { inviteServer } = AdminService.method;
    const { call } = start('secured', acl('ALTER', 'cluster', '*'));
    const invite = (subject) =>
      call(inviteServer, empty, bytesOf(inviteServer), {
        node: gateway,
        headers: { ...headers(1), 'fleetmq-caller': encodeSubject(subject) },
      });
    const scope = [{ operation: 'ALTER', resourceType: 'cluster', resourceName: '*', prefixed: false }];
    await invite(alice);
    await assert.rejects(invite({ ...alice, scope }), {
      code: 'UNAUTHORIZED',
      message: /a scoped token cannot invite/,
    });
  });

  test('a gateway forwards what a broker needs to reach the same decision', async () => {
    const { call } = start('secured');
    const forwarded = await call(fetch, async (_, context) => callerHeaders(rightsOf(context)), bytesOf(fetch));
    assert.deepEqual(forwarded, headers(1));
  });
});

describe('the audit log', () => {
  test('a flood of denials is counted in full, logged in part, and does not hide other addresses', async () => {
    const { gate, call, lines, time } = start('secured');
    const deny = (host) => {
      const headers = { 'fleetmq-caller': encodeSubject({ ...alice, host }) };
      return assert.rejects(call(describeGroup, empty, bytesOf(describeGroup), { node: gateway, headers }));
    };
    for (let count = 0; count < 300; count++) await deny('10.0.0.1');
    await deny('10.0.0.2');
    assert.deepEqual([lines.length, lines.at(-1).host], [201, '10.0.0.2']);
    for (let count = 0; count < 900; count++) await deny(`10.0.${count}.3`);
    time.moveTo(10_000);
    assert.deepEqual([lines.length, lines.at(-1)], [1_001, { audit: true, dropped: 201 }]);
    assert.equal(gate.counts.denials, 1_201);
    await deny('10.0.0.1');
    assert.equal(lines.length, 1_002);
  });

  test('a change is logged unless it certainly did not happen', async () => {
    const { call, lines } = start('secured');
    const { createTopic } = AdminService.method;
    const attempt = (fields, code) => {
      const handler = () => (code === undefined ? empty() : Promise.reject(new DomainError(code, 'no')));
      return call(createTopic, handler, bytesOf(createTopic, fields), { node: { role: 'broker', id: 2 } }).catch(empty);
    };
    await attempt({ name: 'done' });
    await attempt({ name: 'dry-run', validateOnly: true });
    await attempt({ name: 'refused' }, 'NOT_LEADER');
    await attempt({ name: 'late' }, 'TIMEOUT');
    assert.deepEqual(
      lines.map(({ principal, request, outcome }) => `${principal} ${request.name} ${outcome}`),
      ['Node:broker/2 done done', 'Node:broker/2 late unknown'],
    );
  });
});

describe('quotas', () => {
  /** A produce request of 1,000 bytes. */
  const kilobyte = (clientId = 'a') => bytesOf(produce, { clientId, idempotencyKey: 'k'.repeat(994) });

  test('produce requests are delayed after a burst of one second, also in open mode', async () => {
    const { gate, call, elapsedMs } = start('open', quota({ produceBytesPerSecond: 2_000 }));
    const delays = [];
    for (const clientId of 'abcd') delays.push(await elapsedMs(call(produce, empty, kilobyte(clientId))));
    assert.deepEqual(delays, [0, 0, 500, 500]);
    assert.equal(gate.counts.throttledMs, 1_000);
    assert.equal(await elapsedMs(call(fetch, empty, bytesOf(fetch))), 0);
  });

  test('each limit comes from the most specific quota that sets it', () => {
    const { gate } = start(
      'secured',
      quota({ produceBytesPerSecond: 1, consumeBytesPerSecond: 10 }),
      quota({ clientId: 'etl', produceBytesPerSecond: 2 }),
      quota({ user: 'alice', produceBytesPerSecond: 4 }),
      quota({ user: 'alice', clientId: 'web', produceBytesPerSecond: 5 }),
    );
    const rateOf = (user, clientId, limit = 'produceBytesPerSecond') => {
      const debtMs = gate.quotas.charge({ user, clientId }, limit, 100);
      return 100_000 / (debtMs + 1_000);
    };
    const rates = [rateOf('bob', 'x'), rateOf('carol', 'x'), rateOf('bob', 'etl'), rateOf('alice', 'etl')];
    assert.deepEqual([...rates, rateOf('alice', 'web')], [1, 1, 2, 4, 5]);
    assert.equal(rateOf('alice', 'web', 'consumeBytesPerSecond'), 10);
    for (let user = 0; user < 11_000; user++) rateOf(String(user), '');
    assert.equal(gate.quotas.bucketCount, 10_000);
  });

  test('a request that cannot wait long enough is refused unwritten and uncharged', async () => {
    const { call, elapsedMs, time } = start('secured', quota({ produceBytesPerSecond: 100 }));
    assert.equal(await elapsedMs(call(produce, empty, kilobyte(), { deadlineMs: 2_000 })), 1_000);
    for (let count = 0; count < 2; count++) {
      await assert.rejects(call(produce, assert.fail, kilobyte(), { deadlineMs: 2_000 }), {
        code: 'LIMIT_EXCEEDED',
        message: 'user alice is over its produce quota',
        retryAfterMs: 7_000,
      });
    }
    time.moveTo(8_000);
    await elapsedMs(call(produce, empty, kilobyte(), { deadlineMs: 2_000 }));
  });

  test('fetches and subscriptions share a quota, and raising it ends the wait', async () => {
    const { call, elapsedMs, put } = start('open', quota({ consumeBytesPerSecond: 1_000 }));
    const response = new Uint8Array(1_500);
    assert.equal(await elapsedMs(call(fetch, async () => response, bytesOf(fetch))), 0);
    async function* endless() {
      for (;;) yield response;
    }
    const stream = call(subscribe, endless, bytesOf(subscribe));
    assert.deepEqual([await elapsedMs(stream.next()), await elapsedMs(stream.next())], [500, 1_500]);
    const waiting = stream.next();
    put(quota({ consumeBytesPerSecond: 1e6 }));
    assert.equal(await elapsedMs(waiting), 0);
  });

  test('a quota applies to a ProduceStream that is already open', async () => {
    const { call, elapsedMs, put } = start('open');
    async function* requests() {
      for (;;) yield kilobyte();
    }
    const stream = call(produceStream, (echoed) => echoed, requests());
    assert.equal(await elapsedMs(stream.next()), 0);
    put(quota({ produceBytesPerSecond: 500 }));
    assert.deepEqual([await elapsedMs(stream.next()), await elapsedMs(stream.next())], [1_000, 2_000]);
  });

  test('request time is the duration of a call, but not the wait of a long poll', async () => {
    const { call, elapsedMs, time } = start('open', quota({ requestMsPerSecond: 100 }));
    const slow = () => new Promise((resolve) => time.timers.after(300, () => resolve(new Uint8Array())));
    assert.equal(await elapsedMs(call(fetch, slow, bytesOf(fetch))), 300);
    assert.equal(await elapsedMs(call(describeGroup, slow, bytesOf(describeGroup))), 300);
    assert.equal(await elapsedMs(call(fetch, empty, bytesOf(fetch))), 2_000);
  });
});

test('a stream that is throttled when its token expires takes no further request', async () => {
  const { call, elapsedMs, time } = start('secured', quota({ produceBytesPerSecond: 1 }));
  time.moveTo(alice.expiresAtMs - 100);
  async function* requests() {
    yield bytesOf(produce, { clientId: 'an application' });
  }
  const stream = call(produceStream, (echoed) => echoed, requests());
  await assert.rejects(elapsedMs(stream.next()), { code: 'UNAUTHENTICATED' });
  assert.deepEqual([time.nowMs, time.timerCount], [alice.expiresAtMs, 0]);
});

test('each request of a typed stream is checked, and its handler is aborted when it loses a permission', async () => {
  const { gate, put } = start('secured', acl('READ', 'topic', 'orders'));
  async function* interactiveQuery(requests, { signal }) {
    yield* requests;
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
  }
  const routes = [{ service: StreamingService, typed: { interactiveQuery }, raw: [] }];
  const [{ typed }] = protectClientRoutes(gate, { authenticate: () => alice, isValid: () => true }, routes);
  const query = (...topics) =>
    typed.interactiveQuery(
      ReadableStream.from(topics.map((topic) => ({ action: { case: 'start', value: { topics: [topic] } } }))),
      {
        signal: new AbortController().signal,
        requestHeader: new Headers(),
        values: createContextValues(),
      },
    );
  const denied = query('orders', 'payments');
  await denied.next();
  await assert.rejects(denied.next(), { message: 'User:alice may not READ topic "payments"' });

  const open = query('orders');
  await open.next();
  const ended = assert.rejects(open.next(), { message: 'User:alice may not READ topic "orders": a deny rule applies' });
  await nextTurn();
  put({ ...acl('READ', 'topic', '*'), allow: false });
  await ended;
});

test('a request that the gate has checked cannot be changed', async () => {
  const { gate } = start('secured', acl('READ', 'topic', 'orders'));
  const { openQuery } = StreamingService.method;
  const newRequest = () => create(openQuery.input, { query: { topics: ['orders'], pageToken: Uint8Array.of(1) } });
  const echo = (request) => ReadableStream.from([request]);
  const routes = [{ service: StreamingService, typed: { openQuery: echo }, raw: [] }];
  const [{ typed }] = protectClientRoutes(gate, { authenticate: () => alice, isValid: () => true }, routes);
  const { signal } = new AbortController();
  const context = { signal, requestHeader: new Headers(), values: createContextValues() };
  const [served] = await Array.fromAsync(typed.openQuery(newRequest(), context));

  const translated = newRequest();
  admitCall(gate, alice, { method: openQuery, connection: {}, values: createContextValues() }, translated);
  for (const request of [served, translated]) {
    assert.throws(() => request.query.topics.push('payments'), TypeError);
    assert.throws(() => Object.assign(request.query, { partitions: [1] }), TypeError);
    assert.throws(() => Object.assign(request, { query: undefined }), TypeError);
    assert.deepEqual(request, newRequest());
  }
});

test("a context without an admission has no rights, unlike a call in open mode and a node's own work", async () => {
  for (const values of [undefined, createContextValues()]) {
    const rights = rightsOf({ values });
    assert.equal(rights.allows('DESCRIBE', 'topic', 'orders'), false);
    assert.throws(() => rights.require('READ', 'topic', 'orders'), { code: 'UNAUTHORIZED' });
    assert.deepEqual(decodeSubject(callerHeaders(rights)['fleetmq-caller']).scope, []);
  }
  const mayRead = async (_request, context) => rightsOf(context).allows('READ', 'topic', 'orders');
  assert.equal(await mayRead(undefined, { values: ownCallValues() }), true);
  for (const node of [undefined, { role: 'gateway' }]) {
    assert.equal(await start('open').call(fetch, mayRead, bytesOf(fetch), { node }), true);
  }
});

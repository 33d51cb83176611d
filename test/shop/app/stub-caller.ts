/** Runs the test kit's stub caller, which has only generated gRPC clients, as it also does in the simulator's "stubs" scenario. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createGrpcTransport } from '@connectrpc/connect-node';
import { consume, type StubHistory, StubProducer, Stubs, Transformer, writeStyles } from '@fleetmq/faults/stub-caller';
import type { Login } from './work-caller.ts';

interface Context {
  readonly login: Login;
  readonly history: StubHistory;
  deliver(unit: number): void;
}

/** Copies `input` to `output` and reads that. Returns the function that produces a unit to a partition of `input`. */
export function runStubCaller({ login, history, deliver }: Context, input: string, output: string) {
  const logIn = (next) => (request) => {
    request.header.set('authorization', `Basic ${btoa(`${login.username}:${login.password()}`)}`);
    return next(request);
  };
  const transport = createGrpcTransport({ baseUrl: login.url, interceptors: [logIn] });
  const timers = { after: (delayMs, callback) => setTimeout(callback, delayMs) };
  const stubs = new Stubs({ transport, timers, history, timeoutMs: 20_000 });

  let transactions = 0;
  const transformer = new Transformer(stubs, {
    groupId: `${input}-transformers`,
    topic: input,
    output,
    transactionalId: `${input}-transformer`,
    newId: randomUUID,
    writesMax: 8,
    nextStyle: () => writeStyles[transactions++ % writeStyles.length],
  });
  const reading = consume(stubs, { groupId: `${output}-readers`, topic: output, commitEvery: 3 }, (records) => {
    for (const { value } of records) deliver(Number(value));
  });
  void Promise.race([transformer.run(), reading]).then(() => assert.fail('a loop of the stub caller has ended'));

  const producers = [false, true].map((isStreamed) => new StubProducer(stubs, { identity: 'key', isStreamed }));
  return (unit: number, partition: number) => {
    const producer = producers[Math.floor(unit / 2) % producers.length];
    return producer.send([{ topic: input, partition, values: [String(unit)] }]);
  };
}

/** A gateway whose streams a test writes by hand, on virtual time. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { Parts } from '../../rpc/parts.ts';
import { allParts } from '../../testing/all-parts.ts';
import { TestTime } from '../../testing/test-time.ts';
import { EventFeed } from '../events.ts';
import { Query } from '../query.ts';

export const lost = new DomainError('NOT_AVAILABLE', 'the connection was reset');

/**
 * `script(request, signal)` returns the messages of one stream: parts of a QueryResponse, or Events. An error among
 * them ends the stream.
 */
export function scriptedGateway(script) {
  const time = new TestTime();
  const requests = [];
  async function* rawServerStream({ name, input, output }, bytes, { signal }) {
    const request = fromBinary(input, bytes);
    requests.push(request.query ?? request);
    for await (const message of script(requests.at(-1), signal)) {
      if (message instanceof Error) throw message;
      yield toBinary(output, create(output, name === 'OpenQuery' ? { part: { part: message } } : message));
    }
  }
  const metadata = { anyChannel: () => ({ address: 'the gateway', rawServerStream }) };
  const query = (options) => new Query({ topic: 't', ...options }, deps);
  const deps = {
    metadata,
    clientId: 'test',
    ports: time,
    parts: new Parts(time, 30_000, allParts),
    timeoutMs: 30_000,
    query,
  };
  return {
    requests,
    query,
    events: (options) => new EventFeed({ topic: 't', ...options }, deps),
    /** Lets time pass until the promise has settled. */
    async settle(promise) {
      let isSettled = false;
      const settled = promise.finally(() => {
        isSettled = true;
      });
      settled.catch(() => undefined);
      while (!isSettled) await time.pass(1000);
      return await settled;
    },
  };
}

/** One script for each stream, in order. */
export function inOrder(...streams) {
  return () => streams.shift() ?? [new DomainError('UNKNOWN_ERROR', 'the client opened one stream too many')];
}

export function recordEvent(partition, offset) {
  const value = { topicPartition: { topic: 't', partition }, offset: BigInt(offset), record: {} };
  return { kind: { case: 'record', value } };
}

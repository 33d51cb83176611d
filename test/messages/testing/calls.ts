/** Publish and Pull through generated stubs. */
import { createClient } from '@connectrpc/connect';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';

export const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
export const textsOf = ({ messages }) => messages.map(({ text }) => text);
export const numbered = (length, fields = () => ({})) =>
  Array.from({ length }, (_, n) => ({ text: String(n), ...fields(n) }));

export function stubOf(baseUrl, tls = undefined) {
  const transport = createLaneTransport({ baseUrl, tls });
  return { ...createClient(MessageService, transport), [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose]() };
}

/** A consumer that sends each cursor back, and keeps what it got in `texts`. */
export function readerOf(stub, request) {
  const reader = {
    cursor: '',
    texts: [],
    async pull(more = {}) {
      const response = await stub.pull({ asText: true, wait: {}, ...request, cursor: reader.cursor, ...more });
      reader.cursor = response.cursor;
      reader.texts.push(...textsOf(response));
      return response;
    },
    async until(count) {
      await waitFor(`${count} messages`, async () => (await reader.pull()) && reader.texts.length >= count);
      return reader.texts;
    },
  };
  return reader;
}

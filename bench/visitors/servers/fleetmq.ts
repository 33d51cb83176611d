/** FleetMQ as a push server. A room is a key of one topic, and a streamed answer is the chunks of a job. */
import type { Endpoint } from '../clients/client.ts';
import { recentCount } from '../messages.ts';
import { type SecuredServer, tokenFor } from '../secured-server.ts';
import type { PushServer } from './push-server.ts';

const topic = 'messages';
const queueName = 'answers';
const streamTopic = 'chunks';

export async function serveWithFleetMq(
  stack: AsyncDisposableStack,
  server: SecuredServer,
  client: Endpoint['client'],
): Promise<PushServer> {
  const { backend, node, url } = server;
  await backend.admin.topics.create(topic);
  const producer = backend.producer();
  const refs = new Map<string, string>();
  const writers = new Map<string, (chunk: string) => Promise<unknown>>();
  return {
    pid: node.processes[0]?.pid as number,
    endpoint: { client, url, modules: '' },
    async ticketFor(user, room) {
      const ref = refs.get(room);
      const feed =
        ref === undefined
          ? { topic, keys: [room], last: recentCount }
          : { topic: queueName, job: { ref, chunks: true, compact: true } };
      return { token: await tokenFor(server, user, feed.topic, [room]), feed };
    },
    send: (room, message) => writers.get(room)?.(message) ?? producer.send(topic, message, { key: room }),
    async startAnswers(rooms) {
      const config = { 'retention.ms': '7200000', 'segment.ms': '3600000', erasable: 'true' };
      await backend.admin.topics.create(streamTopic, { config });
      await backend.admin.queues.create(queueName, { keepResultsMs: 3_600_000, streamTopic });
      const queue = backend.queue(queueName);
      for (const room of rooms) {
        const { partition, offset } = await queue.add(room, { key: room });
        refs.set(room, `${partition}:${offset}`);
      }
      const started = Promise.withResolvers<void>();
      const finished = Promise.withResolvers<void>();
      stack.defer(finished.resolve);
      queue.work(
        (job) => {
          writers.set(Buffer.from(job.value).toString(), (chunk) => job.write(chunk));
          if (writers.size === rooms.length) started.resolve();
          return finished.promise;
        },
        { concurrency: rooms.length },
      );
      await started.promise;
    },
  };
}

/** Runs the subjects against both servers, and reports the differences that no rule accepts. */
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { inspect } from 'node:util';
import { FindCoordinator, InitProducerId, OffsetFetch } from '@fleetmq/kafka/messages';
import { compare, type Difference } from './compare.ts';
import { errorsIn } from './normalize.ts';
import { type Server, Session } from './session.ts';
import { barrierTopic, createTopic, deleteOwnTopics } from './topics.ts';

/** Each file in `subjects/` exports functions that take a session. */
export const subjects = readdirSync(new URL('subjects', import.meta.url)).map((file) => basename(file, '.ts'));

export const kafkaSettings = [
  'auto.create.topics.enable=true',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
  'log.cleaner.backoff.ms=200',
  'log.cleaner.dedupe.buffer.size=4000000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=200',
  'group.consumer.assignment.interval.ms=0',
  'group.consumer.assignor.offload.enable=false',
];

/** Both servers create their coordinators on first use. */
export async function prepare(server: Server) {
  using s = new Session(server, '', 0);
  await createTopic(s, 1, {}, barrierTopic);
  for (const [api, request] of [
    [FindCoordinator, { keyType: 0, coordinatorKeys: ['first'] }],
    [FindCoordinator, { keyType: 1, coordinatorKeys: ['first'] }],
    [OffsetFetch, { groups: [{ groupId: 'first', topics: null }] }],
    [InitProducerId, { transactionalId: 'first', transactionTimeoutMs: 60_000 }],
  ]) {
    await s.until('the coordinators', async () => errorsIn(await s.send(api, request)).length === 0);
  }
}

export async function runSubject(servers: readonly [kafka: Server, fleetmq: Server], subject: string, seed: number) {
  const scenarios = await import(`./subjects/${subject}.ts`);
  const nowMs = Date.now();
  const [kafka, fleetmq] = await Promise.all(
    servers.map(async (server) => {
      using s = new Session(server, `${subject}-${seed}-`, nowMs);
      await s.each(scenarios, (scenario) => scenario(s));
      await deleteOwnTopics(s);
      return s.transcript;
    }),
  );
  return { differences: [...compare(kafka, fleetmq)], steps: [...kafka.cases.values()].flat().length };
}

function show(value: unknown): string {
  const text = inspect(value, {
    depth: 8,
    maxArrayLength: 4,
    maxStringLength: 60,
    breakLength: Infinity,
    compact: true,
  });
  return text.replace(/<Buffer[^>]{30,}>/g, '<bytes>');
}

/** Describes the first difference of each kind, with its request. */
export function report(differences: readonly Difference[]): string {
  const kinds = Map.groupBy(differences, (each) => `${each.case} ${each.api} ${each.path.replace(/\[.*?\]/g, '')}`);
  const lines = [...kinds.values()].map(([{ steps, api, path, kafka, fleetmq, case: name }, ...others]) => {
    const { version, request } = steps.at(-1) ?? {};
    return [
      `${name}, step ${steps.length}: ${api}${version === undefined ? '' : ` v${version}`} ${show(request)}`,
      `  ${path}: Kafka ${kafka}, FleetMQ ${fleetmq}${others.length > 0 ? ` (and ${others.length} more)` : ''}`,
    ];
  });
  return lines.flat().join('\n');
}

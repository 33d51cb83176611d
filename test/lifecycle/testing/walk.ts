/** Sends all probes to a cluster, and judges their outcomes by those of the running cluster. */
import { once, setMaxListeners } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { DescMethod } from '@bufbuild/protobuf';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectAdministrator } from '../../../packages/testkit/src/security.ts';
import type { HeldCluster } from './held-cluster.ts';
import { kafkaProbes } from './kafka-probes.ts';
import { fixtures, type Outcome, type Probe } from './probe.ts';
import { rpcProbes } from './rpc-probes.ts';
import type { ClusterFacts } from './rpc-requests.ts';

/**
 * A gateway retries for as long as a node is held, so the walk abandons the calls that still wait after this many pauses.
 * All nodes share the test's event loop, so unlike a deadline, that leaves them enough turns on a busy machine.
 * A node without metadata gets longer, because it first waits two seconds for the controllers.
 */
const pauses = { loaded: 20, unloaded: 90 };
const pauseMs = 25;
const stillWaiting: Outcome = { errors: [{ code: 'TIMEOUT', retriable: true }] };

/** These show why a node has no metadata, so they must succeed without it. */
const diagnosticMethods = new Set(['ReadConditions', 'GetHealth', 'GetMetrics', 'GetConfiguration']);

/** These leave out the partitions whose leader is unavailable. */
const partialListings = new Set(['Kafka.DescribeLogDirs']);

interface RunOptions {
  /** Whether the nodes have no metadata, and so cannot know that something is absent. */
  readonly isUnloaded?: boolean;
  /** Runs after the calls have reached the listeners, and before their requests are sent. */
  readonly onOpened?: () => Promise<void>;
}

export class Walk {
  readonly #probes: readonly Probe[];
  /** For each probe that its listener serves, the fixtures that the running cluster's response mentions. */
  readonly #served = new Map<Probe, string[]>();

  constructor(probes: readonly Probe[]) {
    this.#probes = probes;
  }

  covers(method: DescMethod): boolean {
    return this.#served.keys().some((probe) => probe.method === method);
  }

  /** Walks the running cluster, and returns the requests that it refuses. */
  async learn(): Promise<string[]> {
    const faults = this.#probes.map(async (probe) => {
      const outcome = await settledOutcomeOf(probe);
      if (outcome.errors[0]?.code === 'UNIMPLEMENTED') return [];
      this.#served.set(
        probe,
        Object.values(fixtures).filter((name) => outcome.errors.length === 0 && outcome.response?.includes(name)),
      );
      return this.#faultsOf(probe, outcome, false);
    });
    return (await Promise.all(faults)).flat();
  }

  /** Returns the calls that neither succeed nor are retriable. */
  async run(listeners: readonly string[], { isUnloaded = false, onOpened }: RunOptions = {}): Promise<string[]> {
    const probes = [...this.#served.keys()].filter(({ listener }) => listeners.includes(listener));
    const abandoning = new AbortController();
    setMaxListeners(0, abandoning.signal);
    const sends = await Promise.all(probes.map((probe) => probe.open(abandoning.signal)));
    await onOpened?.();
    const outcomes = await outcomesSoFar(
      sends.map((send) => send()),
      isUnloaded ? pauses.unloaded : pauses.loaded,
    );
    abandoning.abort();
    return probes.flatMap((probe, index) => this.#faultsOf(probe, outcomes[index], isUnloaded));
  }

  #faultsOf(probe: Probe, { errors, response }: Outcome, isUnloaded: boolean): string[] {
    const call = `${probe.name} on ${probe.listener}`;
    if (errors.length === 0 && response !== undefined && !partialListings.has(probe.name)) {
      const missing = this.#served.get(probe).filter((name) => !response.includes(name));
      return missing.map((name) => `${call} succeeds without ${name}: ${response}`);
    }
    const finalCodes = isUnloaded && !probe.needsNoMetadata ? [] : probe.expectedCodes;
    const mayBeRetried = !isUnloaded || !diagnosticMethods.has(probe.method?.name);
    const wrong = errors.filter(({ code, retriable }) => !(retriable && mayBeRetried) && !finalCodes.includes(code));
    return wrong.map(({ code, message }) => `${call}: ${code}: ${message}`);
  }
}

async function outcomesSoFar(calls: readonly Promise<Outcome>[], pausesMax: number): Promise<Outcome[]> {
  const ended = Promise.all(calls);
  for (let count = 0; count < pausesMax; count++) {
    if (await Promise.race([ended, delay(pauseMs)])) break;
  }
  return Promise.all(calls.map((call) => Promise.race([call, stillWaiting])));
}

/** A request that only ever gets a retriable error has not been shown to be valid. */
function settledOutcomeOf(probe: Probe): Promise<Outcome> {
  return waitFor(`a final response to ${probe.name} on ${probe.listener}`, async () => {
    const send = await probe.open(new AbortController().signal);
    const outcome = await send();
    return outcome.errors.every(({ code, retriable }) => !retriable || probe.expectedCodes.includes(code)) && outcome;
  });
}

/** Starts the cluster, and creates the fixtures. */
export async function prepareWalk(cluster: HeldCluster, stack: AsyncDisposableStack): Promise<Walk> {
  await cluster.controller.start();
  await cluster.broker.start();
  await cluster.gateway.start();
  await cluster.gateway.member.whenReady(new AbortController().signal);
  const facts = await createFixtures(cluster);
  return new Walk([...(await rpcProbes(cluster, facts, stack)), ...(await kafkaProbes(cluster, facts))]);
}

export async function createFixtures({ urls, security, controller }: HeldCluster): Promise<ClusterFacts> {
  const { topic, queue, group } = fixtures;
  await using client = await connectAdministrator({ url: urls.gateway }, security);
  await client.admin.topics.create(topic, { partitions: 1, config: { erasable: 'true' } });
  await client.admin.queues.create(queue, { partitions: 1, keepResultsMs: 3_600_000 });
  await client.producer().send(topic, '{}', { key: 'key' });
  await client.queue(queue).add('job');
  await client.admin.schemas.set(topic, { jsonSchema: { type: 'object' } });
  await client.admin.groups.reset(group, 'earliest', { partitions: [{ topic, partition: 0 }] });
  for (const resourceType of ['cluster', 'topic', 'group', 'transactional_id'])
    await client.admin.acls.create({ principal: 'User:CN=kafka', operation: 'ALL', resourceType, resourceName: '*' });
  await client.admin.backup.sync();
  const { image } = controller.member.node.loaded;
  return {
    clusterId: image.cluster.clusterId,
    topicId: image.topicByName(topic).topicId,
    queueId: image.topicByName(queue).topicId,
    controllerPort: controller.member.listeners.internal.port,
    login: `\0${security?.user}\0${security?.password}`,
  };
}

export async function untilListening(url: string, wanted: boolean): Promise<void> {
  const { hostname, port } = new URL(url);
  await waitFor(`${url} is ${wanted ? 'open' : 'closed'}`, async () => {
    const socket = connect(Number(port), hostname);
    const [{ status }] = await Promise.allSettled([once(socket, 'connect')]);
    socket.destroy();
    return (status === 'fulfilled') === wanted;
  });
}

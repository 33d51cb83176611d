/** A secured cluster in this process, with its log, and bare RPC clients for every kind of caller and listener. */

import { create, type DescMethod, toJson } from '@bufbuild/protobuf';
import { createClient, type Transport } from '@connectrpc/connect';
import { AuthService } from '@fleetmq/gen/client/auth';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { createLaneTransport, fromConnectError } from '@fleetmq/rpc';
import { deriveCredential } from '@fleetmq/security/scram';
import { createLogger } from '@fleetmq/shared/node';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

export const clientListeners = ['gateway', 'broker'] as const;

/** Parses `OPERATION TYPE NAME [PARTITION...]`, where a name that ends in `*` is a prefix. */
export function grantOf(text: string) {
  const [operation, resourceType, name = '*', ...numbers] = text.split(' ');
  const prefixed = name.length > 1 && name.endsWith('*');
  return {
    operation,
    resourceType,
    resourceName: prefixed ? name.slice(0, -1) : name,
    prefixed,
    ...(numbers.length > 0 && { partitions: numbers.map(Number) }),
  };
}

export function clientsOf(transport: Transport) {
  return {
    transport,
    auth: createClient(AuthService, transport),
    admin: createClient(AdminService, transport),
    metadata: createClient(MetadataService, transport),
    producer: createClient(ProducerService, withInlineErrors(transport)),
    consumer: createClient(ConsumerService, withInlineErrors(transport)),
  };
}

export type AccessCluster = Awaited<ReturnType<typeof startAccessCluster>>;

export type User = Awaited<ReturnType<AccessCluster['user']>>;

export async function startAccessCluster({ nodes = 1, gateway = {}, broker = {} } = {}) {
  await using stack = new AsyncDisposableStack();
  const output: string[] = [];
  const secrets: string[] = [];
  const logger = createLogger({ level: 'debug', destination: { write: (line) => void output.push(line) } });
  const settings = { gateway, broker: { 'groups.partitions': 2, 'transactions.partitions': 1, ...broker } };
  const fleet = stack.use(await startFleet({ secure: true, controllers: nodes, brokers: nodes, logger, settings }));
  const transports = stack.use(new AsyncDisposableStack());
  const { ca } = fleet.security;
  const urls: Record<string, string> = {
    gateway: fleet.url,
    broker: `https://${fleet.brokers[0]}`,
    controller: `https://${fleet.controller(1).address}`,
  };

  function dial(listener: string, { token = undefined, certificate = {}, headers = {} } = {}) {
    const all = token === undefined ? headers : { ...headers, authorization: `Bearer ${token}` };
    const options = { baseUrl: urls[listener], tls: { ca, ...certificate }, headers: () => all };
    return clientsOf(transports.use(createLaneTransport(options)));
  }

  const anonymous = dial('gateway');
  async function login(name: string, password: string): Promise<string> {
    const authData = Buffer.from(`\0${name}\0${password}`);
    const { sessionToken } = await anonymous.auth.authenticate({ mechanism: 'PLAIN', authData });
    secrets.push(password, Buffer.from(sessionToken).toString('base64url'));
    return secrets.at(-1);
  }

  const rootToken = await waitFor('the first login', () => login(fleet.security.user, fleet.security.password), {
    retryErrors: true,
  });
  const root = dial('gateway', { token: rootToken });
  const rootAtBroker = dial('broker', { token: rootToken });
  const { internal } = output.map((line) => JSON.parse(line)).find((line) => line.broker === 1 && line.internal);
  urls['broker-internal'] = `https://127.0.0.1:${internal.port}`;

  /** Waits until the first broker also has a change that the gateway has made. */
  const spread = ({ metadataVersion }) =>
    waitFor('the broker has the change', async () => {
      return (await rootAtBroker.metadata.getBrokerList({})).metadataVersion >= metadataVersion;
    });
  const aclsOf = (name: string, grants: string[]) =>
    grants.map((text) => ({ principal: `User:${name}`, allow: true, ...grantOf(text) }));
  const grant = (name: string, ...grants: string[]) =>
    root.admin.createAcls({ acls: aclsOf(name, grants) }).then(spread);
  const revoke = (name: string, ...grants: string[]) =>
    root.admin.deleteAcls({ acls: aclsOf(name, grants) }).then(spread);

  /** Creates a user with these ACLs, and logs it in at both client listeners. */
  async function user(name: string, ...grants: string[]) {
    const password = `the password of ${name}`;
    const credential = await deriveCredential(password, { iterations: 4_096 });
    for (const key of [credential.storedKey, credential.serverKey]) {
      secrets.push(...['base64', 'hex'].map((encoding) => Buffer.from(key).toString(encoding)));
    }
    await root.admin.upsertScramUser({ name, ...credential }).then(spread);
    if (grants.length > 0) await grant(name, ...grants);
    const token = await login(name, password);
    return { name, password, token, gateway: dial('gateway', { token }), broker: dial('broker', { token }) };
  }

  async function createTopics(...names: string[]): Promise<void> {
    for (const name of names) {
      await root.admin.createTopic({ name, partitionCount: 1, replicationFactor: 1 }).then(spread);
      await fleet.waitForLeader(name, 0);
    }
  }

  const owned = stack.move();
  return {
    fleet,
    urls,
    root,
    rootToken,
    output,
    secrets,
    dial,
    login,
    user,
    grant,
    revoke,
    createTopics,
    /** The audit lines that have all of these fields. */
    audit: (fields = {}) =>
      output
        .map((line) => JSON.parse(line))
        .filter((line) => 'audit' in line && Object.entries(fields).every(([name, value]) => line[name] === value)),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

/** Makes a call of any kind with one request. Returns its error as `CODE: message`, or else its first response as JSON. */
export async function outcomeOf(transport: Transport, method: DescMethod, request = {}): Promise<string> {
  const ending = new AbortController();
  const print = (message) => JSON.stringify(toJson(method.output, message));
  try {
    if (method.methodKind === 'unary') {
      return print((await transport.unary(method, ending.signal, 120_000, undefined, request)).message);
    }
    const requests = ReadableStream.from([create(method.input, request)]);
    const { message: responses } = await transport.stream(method, ending.signal, 120_000, undefined, requests);
    // Watch begins with a heartbeat.
    for await (const response of responses) if (response.updates?.length !== 0) return print(response);
    return '{}';
  } catch (error) {
    const { code, message } = error.name === 'ConnectError' ? fromConnectError(error) : error;
    return `${code}: ${message}`;
  } finally {
    ending.abort();
  }
}

export const partitionOf = (topic: string) => ({ topic, partition: 0 });

/** A ProduceRequest of one record, acknowledged by all replicas. */
export const recordFor = (topic: string, value = 'x') => ({
  topicPartition: partitionOf(topic),
  records: [{ value: Buffer.from(value) }],
  acks: AcknowledgmentLevel.ACK_ALL,
});

/** Sets every field that can name a resource. A method takes those that its request has. */
export function requestFor(method, name: string) {
  const entry = { ...partitionOf(name), topicPartition: partitionOf(name) };
  const header = { topic: name };
  const tab = { id: 'tab', subject: 'ann' };
  return {
    ...entry,
    name,
    header,
    validateOnly: true,
    groupId: method === ConsumerService.method.subscribe ? '' : name,
    group: name,
    queue: name,
    messages: [{}],
    wait: {},
    transactionalId: name,
    topics: [name],
    partitions: method.input.field.partitions?.listKind === 'scalar' ? [] : [entry],
    offsets: method.input.field.offsets?.fieldKind === 'message' ? {} : [entry],
    selector: { subjects: ['secret'] },
    back: { seconds: 1n },
    clusterEvents: ['topic'],
    heartbeatInterval: { nanos: 1e8 },
    query: { topics: [name] },
    action: { case: 'start', value: { topics: [name] } },
    part: { case: 'header', value: header },
    condition: { case: 'anyOffset', value: true },
    ...(method.parent.typeName === 'fleetmq.v1.MessageService' && {
      feeds: [{ topic: name, room: { name: 'secret', enter: tab } }],
      keys: ['secret'],
      ref: '0:0',
      room: 'secret',
      tab,
    }),
  };
}

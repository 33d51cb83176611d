/** The deployment guide's nginx blocks, in a real nginx in front of an open and a secured gateway. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { createAuthority, issueCertificate } from '@fleetmq/certificates';
import { connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { needsNginx, startNginx } from '../../examples/testing/nginx.ts';
import { blocksToRun } from '../testing/guide.ts';
import { needsLinux } from './testing/machines.ts';

const [server, grpcLocation] = blocksToRun('docs/operating/deployment.md')
  .filter(({ language }) => language === 'nginx')
  .map((block) => block.text);
const servers = { proxy_pass: server, grpc_pass: server.replace(/location .*?\}/s, () => grpcLocation) };
/** The largest value that a client sends by default. */
const large = new Uint8Array(randomBytes(3 * 2 ** 20 - 1_024));
const authority = await createAuthority();
const certificate = await issueCertificate(authority, { node: { role: 'gateway' }, hosts: ['127.0.0.1'] });
setDefaultCACertificates([authority.cert]);

for (const secure of [false, true]) {
  describe(`nginx in front of ${secure ? 'a secured' : 'an open'} gateway`, {
    skip: needsNginx.skip || needsLinux.skip,
  }, () => {
    const stack = new AsyncDisposableStack();
    const urls: Record<string, string> = {};
    const proxies: Record<string, { log: string }> = {};
    let fleet: Fleet;
    let login: object;

    before(async () => {
      const settings = {
        gateway: { 'listen.client.trusted-proxies': '127.0.0.1' },
        broker: { 'groups.partitions': 1 },
      };
      fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure, settings }));
      login = secure ? { auth: { username: fleet.security.user, password: fleet.security.password } } : {};
      for (const [name, block] of Object.entries(servers)) {
        const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-proxy-')));
        const [port] = await freePorts(1);
        writeFileSync(join(path, 'mq.pem'), `${certificate.cert}\n${certificate.key}`);
        const adapted = block
          .replace('listen 443', `listen 127.0.0.1:${port}`)
          .replaceAll(/\/etc\/ssl\/mq\.\w+/g, join(path, 'mq.pem'))
          .replace('://', secure ? 's://' : '://')
          .replace('10.0.0.1:7600', new URL(fleet.url).host);
        proxies[name] = stack.use(await startNginx(path, adapted));
        urls[name] = `https://127.0.0.1:${port}`;
      }
    });
    after(() => stack.disposeAsync());

    /** Sends each value once a consumer has received the one before. */
    async function assertFollows(client, topic: string, values: Uint8Array[]) {
      await fleet.client.admin.topics.create(topic, { partitions: 1, config: { 'max.message.bytes': '4000000' } });
      await using producer = client.producer({ compression: 'none' });
      await using consumer = client.consumer({ topic, from: 'earliest' });
      const records = consumer[Symbol.asyncIterator]();
      for (const value of values) {
        const [next] = await Promise.all([records.next(), producer.send(topic, value)]);
        assert.equal(Buffer.compare(next.value.value, value), 0);
      }
    }

    for (const [name, protocol] of [
      ['proxy_pass', 'connect'],
      ['proxy_pass', 'grpc-web'],
      ['grpc_pass', 'connect'],
    ]) {
      test(`${protocol} through ${name} carries small records and one of 3 MiB, on a stream that stays open`, async () => {
        const paths: string[] = [];
        const counting = (url, init) => {
          paths.push(String(url));
          return fetch(url, init);
        };
        await using client = await connectWeb({ url: urls[name], protocol, fetch: counting, ...login });
        await assertFollows(client, `${name}.${protocol}`, [Uint8Array.of(1), large, Uint8Array.of(2)]);
        assert.equal(paths.filter((path) => /Subscribe|OpenFeeds|Fetch/.test(path)).length, 1, String(paths));
      });
    }

    test('gRPC carries a record of 3 MiB, and more on one stream than a request may have', async () => {
      await using client = await connect({ url: urls.grpc_pass, tls: { ca: authority.cert }, ...login });
      await assertFollows(client, 'grpc', [large, ...Array(350).fill(large.subarray(0, 16_000))]);
      // The producer would hide a refusal by retrying on another stream.
      assert.doesNotMatch(proxies.grpc_pass.log, /too large/);
    });

    for (const name of Object.keys(servers)) {
      test(`behind ${name}, the gateway sees a client's own address, whatever the client claims`, async () => {
        await fleet.client.admin.topics.create(name);
        const headers = { 'content-type': 'application/json', 'x-forwarded-for': '192.0.2.1' };
        const auth = secure ? `${fleet.security.user}:${fleet.security.password}` : undefined;
        const options = { method: 'POST', localAddress: '127.0.0.2', headers, auth };
        const pull = request(`${urls[name]}/fleetmq.v1.MessageService/Pull`, options);
        const [response] = await once(pull.end(JSON.stringify({ topic: name, group: name, wait: '0.2s' })), 'response');
        assert.equal(response.statusCode, 200, await text(response));
        const { members } = await fleet.client.admin.groups.describe(name);
        assert.equal(members[0].clientHost, '127.0.0.2');
      });
    }
  });
}

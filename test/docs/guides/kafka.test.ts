/** Follows docs/using/kafka.md with kcat. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { Guide } from '../testing/guide.ts';

const needsKcat = { skip: spawnSync('kcat', ['-V']).error !== undefined && 'needs kcat' };

test("kcat works with the Kafka guide's commands", needsKcat, async () => {
  await using guide = new Guide('docs/using/kafka.md', { env: { FLEETMQ_LISTEN_CLIENT_PORT: '0' } });
  const [serve, ...commands] = guide.take('kcat').split('\n');
  const [, address] = await guide.start(serve).prints(/"kafka":"([^"]+)"/);
  assert.equal(await guide.run(commands.join('\n').replaceAll('localhost:7600', address)), 'hello\n');

  await using fleet = await startFleet({ controllers: 1, brokers: 1, secure: true, topics: { greetings: {} } });
  const { caFile, password } = fleet.security;
  Object.assign(guide.replace, { 'localhost:7600': new URL(fleet.url).host, 'ca.crt': caFile, alice: 'admin' });
  await guide.run(`PASSWORD=${password}`);
  assert.match(await guide.sh('SASL_SSL'), /topic "greetings"/);
  guide.end();
});

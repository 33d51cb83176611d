/** The SCRAM libraries of other languages log in, also with names that need escaping and passwords that need SASLprep. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { startFleet } from '@fleetmq/testkit';
import { goScramClient, needsGo, needsPython, pythonScramClient } from './toolchains.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1, secure: true });
after(() => fleet[Symbol.asyncDispose]());
const brokerUrl = `https://${fleet.brokers[0]}`;

for (const [name, needs, client] of [
  ['scramp', needsPython, pythonScramClient],
  ['xdg-go/scram', needsGo, goScramClient],
]) {
  test(`${name} logs in at the gateway and at a broker`, needs, async () => {
    const { command, args } = client();
    const user = `${name},=é`;
    await fleet.client.admin.users.set(user, 'caf\u00E9 IX');
    const login = (url, PASSWORD) =>
      promisify(execFile)(command, [...args, url, fleet.security.caFile, user], {
        env: { PASSWORD },
        timeout: 120_000,
      });
    assert.equal(JSON.parse((await login(fleet.url, 'cafe\u0301\u00A0\u2168')).stdout), `User:${user}`);
    assert.equal(JSON.parse((await login(brokerUrl, 'caf\u00E9 I\u00ADX')).stdout), `User:${user}`);
    await assert.rejects(login(fleet.url, 'cafe IX'), { stderr: /401/ });
  });
}

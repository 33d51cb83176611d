import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { emptyCluster, MetadataImage } from '@fleetmq/metadata';
import { readPasswordFile } from '@fleetmq/security/login';
import { deriveCredential } from '@fleetmq/security/scram';
import { DomainError, seededRandom, silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { applyAlterSecurity } from '../../domain/apply/apply-security.ts';
import { SecurityMaintenance } from './security-maintenance.ts';

const dayMs = 86_400_000;

/** A leader whose proposals commit at once. `tick` runs one round. */
function start({ level = 24, isSecured = true, administrator = undefined, resetsAdministrator = false } = {}) {
  const image = new MetadataImage();
  const cluster = { ...emptyCluster, clusterId: 'c', features: new Map([['metadata.version', level]]) };
  image.apply(1, [{ kind: 'cluster-changed', cluster }]);
  const leader = { nowMs: 0, isReady: true, failure: undefined, commands: [], logs: [], addListener: () => undefined };
  const log = (_fields, message) => leader.logs.push(message);
  const propose = async (command) => {
    leader.commands.push(command);
    if (leader.failure !== undefined) throw leader.failure;
    const index = image.version + 1;
    image.apply(index, applyAlterSecurity(image, command, { index, timestampMs: leader.nowMs }).events);
  };
  const { task } = new SecurityMaintenance({
    stateMachine: { image, addListener: () => undefined },
    leadership: leader,
    proposals: { propose },
    isSecured,
    administrator,
    resetsAdministrator,
    clock: { wallMs: () => leader.nowMs, monotonicMs: () => 0 },
    timers: new HandClock().timers,
    random: seededRandom(1),
    logger: { ...silentLogger, warn: log, error: log },
  });
  const tick = () => task.run();
  const keyIds = () =>
    image.security
      .list('token-key')
      .map(({ keyId }) => keyId)
      .sort((left, right) => left - right);
  return { leader, security: image.security, tick, keyIds };
}

test('the leader rotates the signing key daily, keeps it for 8 more days, and never replaces key 0', async () => {
  const { leader, security, tick, keyIds } = start();
  leader.isReady = false;
  await tick();
  assert.deepEqual(keyIds(), []);
  leader.isReady = true;
  await tick();
  assert.deepEqual(keyIds(), [0, 1]);
  const saltKey = security.get({ kind: 'token-key', keyId: 0 });
  for (; leader.nowMs < 9 * dayMs; leader.nowMs += dayMs / 4) await tick();
  assert.deepEqual(keyIds(), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  await tick();
  assert.deepEqual(keyIds(), [0, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  assert.equal(security.get({ kind: 'token-key', keyId: 0 }), saltKey);
});

test('a proposal with an unknown outcome is retried with the same secrets, and logged once', async () => {
  const { leader, tick, keyIds } = start();
  leader.failure = new DomainError('TIMEOUT', 'no response');
  await tick();
  await tick();
  leader.failure = undefined;
  await tick();
  assert.deepEqual(keyIds(), [0, 1]);
  assert.deepEqual(leader.commands[2], leader.commands[0]);
  assert.deepEqual(leader.logs, [
    'the cluster has no users and no ACLs: set security.bootstrap.password-file',
    'cannot rotate the token keys: no response',
  ]);
});

test('the first administrator is created once the password file can be read, and only while no user exists', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-password-'));
  const file = join(directory.path, 'password');
  const { leader, security, tick } = start({
    administrator: { name: 'root', password: () => readPasswordFile(file) },
  });
  await tick();
  assert.match(leader.logs[0], /cannot create the first administrator: cannot read security.bootstrap.password-file/);

  writeFileSync(file, 'open sesame\r\n');
  await tick();
  const [user] = security.list('user');
  assert.deepEqual([user.name, user.storedKey], ['root', (await deriveCredential('open sesame', user)).storedKey]);
  assert.deepEqual(
    security.list('acl').map((acl) => `${acl.principal} ${acl.operation} ${acl.resourceType} ${acl.resourceName}`),
    ['topic', 'group', 'transactional_id', 'cluster', 'user', 'token'].map((type) => `User:root ALL ${type} *`),
  );
  assert.equal(leader.commands.at(-1).onlyIfNoUsers, true);
  await tick();
  assert.equal(leader.commands.length, 2);
});

test('an open cluster gets no keys, and an empty password is refused', async () => {
  const { leader, tick } = start({ isSecured: false, administrator: { name: 'admin', password: async () => '' } });
  await tick();
  assert.deepEqual(
    [leader.commands, leader.logs],
    [[], ['cannot create the first administrator: the password is empty']],
  );
});

test('nothing is proposed before the migration', async () => {
  const { leader, tick } = start({ level: 5 });
  await tick();
  await tick();
  assert.deepEqual([leader.commands, leader.logs.length], [[], 0]);
});

test('a reset is retried until it commits, and then never repeated', async () => {
  const administrator = { name: 'root', password: async () => 'new' };
  const { leader, tick } = start({ isSecured: false, administrator, resetsAdministrator: true });
  leader.failure = new DomainError('TIMEOUT', 'no response');
  await tick();
  leader.failure = undefined;
  await tick();
  assert.match(leader.logs.join('|'), /^cannot reset the administrator: no response\|administrator reset/);
  administrator.password = () => assert.fail('the password was read again');
  await tick();
  assert.deepEqual([leader.logs.length, leader.commands.map((each) => each.onlyIfNoUsers)], [2, [false, false]]);
});

test("the leader removes a subject's revocation once it has expired", async () => {
  const { leader, security, tick } = start({ level: 21 });
  security.put({ kind: 'subject-revocation', principal: 'User:a', subject: 'ann', version: 1, expiresAtMs: dayMs });
  for (const [nowMs, count] of [
    [dayMs, 1],
    [2 * dayMs, 0],
  ]) {
    leader.nowMs = nowMs;
    await tick();
    assert.equal(security.revokedSubjects.size, count);
  }
});

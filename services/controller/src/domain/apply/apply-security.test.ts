import assert from 'node:assert/strict';
import { test } from 'node:test';
import { securityKey } from '@fleetmq/metadata';
import { Machine } from '../../testing/machine.ts';

const bytes = new Uint8Array(32).fill(7);
const user = (name) => ({
  kind: 'user',
  name,
  iterations: 4096,
  salt: bytes,
  storedKey: bytes,
  serverKey: bytes,
  version: 0,
});
const acl = (resourceName) => ({
  kind: 'acl',
  principal: 'User:a',
  host: '*',
  operation: 'READ',
  allow: true,
  resourceType: 'topic',
  resourceName,
  prefixed: false,
  sequence: 0,
});
const revocation = (sessionId, principal, expiresAtMs) => ({ kind: 'revocation', sessionId, principal, expiresAtMs });
const alter = (fields) => ({ kind: 'alter-security', put: [], remove: [], onlyIfNoUsers: false, ...fields });

function machineAt(level) {
  const machine = new Machine();
  machine.do({ kind: 'set-features', levels: new Map([['metadata.version', level]]) });
  return machine;
}

test('a replay rejects what release 0.2.0 logged below metadata.version 6', () => {
  assert.equal(machineAt(5).try(alter({ put: [user('a')] })), 'NOT_AVAILABLE');
});

test('each new password gets a new version', () => {
  const machine = machineAt(6);
  for (let round = 0; round < 2; round++) {
    machine.do(alter({ put: [user('a')] }));
    assert.deepEqual(machine.image.security.list('user'), [{ ...user('a'), version: machine.index }]);
  }
});

test('the first administrator is created only while no user exists', () => {
  const machine = machineAt(6);
  for (const name of ['first', 'second']) machine.do(alter({ put: [user(name), acl(name)], onlyIfNoUsers: true }));
  assert.deepEqual(
    machine.image.security.all().map((entry) => entry.name ?? entry.resourceName),
    ['first', 'first'],
  );
});

test('ACLs keep their order of creation, and a duplicate changes nothing', () => {
  const machine = machineAt(6);
  machine.do(alter({ put: [acl('z'), acl('m'), acl('z')] }));
  machine.do(alter({ put: [acl('a'), acl('z')] }));
  assert.equal(machine.do(alter({ remove: [acl('m'), acl('m'), acl('x')].map(securityKey) })), 1);
  assert.deepEqual(
    machine.image.security.list('acl').map((entry) => entry.resourceName),
    ['z', 'a'],
  );
});

test('revocations are limited per principal, and dropped an hour after they expire', () => {
  const machine = machineAt(6);
  machine.do(alter({ put: Array.from({ length: 1_000 }, (_, id) => revocation(`s${id}`, 'User:a', 100)) }));
  assert.equal(machine.try(alter({ put: [revocation('more', 'User:a', 1e12)] })), 'LIMIT_EXCEEDED');
  machine.do(alter({ put: [revocation('other', 'User:b', 1e12)] }));
  machine.index += 3_600_100;
  machine.do(alter({ put: [revocation('more', 'User:a', 1e12)] }));
  assert.deepEqual(
    machine.image.security.list('revocation').map((entry) => entry.sessionId),
    ['more', 'other'],
  );
});

test('revoked subjects pass the limits of logouts, and cannot be removed while they are in force', () => {
  const revoked = (subject) => ({
    kind: 'subject-revocation',
    principal: 'User:a',
    subject,
    version: 0,
    expiresAtMs: 0,
  });
  const machine = machineAt(21);
  const { security } = machine.image;
  const { revision } = security;
  machine.do(alter({ put: Array.from({ length: 21_000 }, (_, id) => revoked(`u${id}`)) }));
  machine.index += 9 * 86_400_000;
  machine.do(alter({ put: [revoked('u0')] }));
  machine.do(alter({ remove: [revoked('u0'), revoked('u1')].map(securityKey) }));
  assert.deepEqual([security.get(revoked('u0'))?.version > 0, security.get(revoked('u1'))], [true, undefined]);
  assert.deepEqual([security.revokedSubjects.countOf('User:a'), security.revision], [20_999, revision]);
});

const sha512 = { storedKey: new Uint8Array(64).fill(1), serverKey: new Uint8Array(64).fill(2) };

test('adding keys for SCRAM-SHA-512 keeps the version, and undoes no concurrent change', () => {
  const machine = machineAt(22);
  machine.do(alter({ put: [user('a')] }));
  const stored = machine.image.security.get(user('a'));
  const former = [{ storedKey: bytes, serverKey: bytes, version: 1, expiresAtMs: 0 }];
  for (const change of [{ former }, { sha512 }, { former }]) machine.do(alter({ put: [{ ...stored, ...change }] }));
  assert.deepEqual(machine.image.security.list('user'), [{ ...stored, former, sha512 }]);
  machine.do(alter({ put: [user('a')] }));
  assert.equal(machine.try(alter({ put: [{ ...stored, sha512 }] })), 'NOT_AVAILABLE');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { supportedFeatures } from '@fleetmq/metadata';
import { ServerModel } from '../../testing/servers.ts';
import { decodeImage, encodeImage } from '../../wire/snapshot.ts';
import { planAdmission, planInvitation } from './registry.ts';

function invited() {
  const model = new ServerModel();
  model.admit(2);
  model.invite('fresh');
  return model;
}

function admission({ machine: { image } }, { nowMs = 0, ending, ...change }) {
  const applicant = {
    secretHash: 'fresh',
    machineHash: 'new',
    host: 'new',
    port: 7600,
    features: supportedFeatures,
  };
  return planAdmission(image, { ...applicant, ...change }, { nowMs, whyEnded: () => ending });
}

for (const [name, change, expected] of [
  ['a new machine', {}, 3],
  ['a retry from a corrected address', { secretHash: 'secret-2', machineHash: 'machine-2' }, 2],
  ['a known machine with a new invitation', { machineHash: 'machine-2' }, 2],
  ['an unknown secret', { secretHash: 'other', host: 'host-1' }, 'UNAUTHENTICATED'],
  ['an expired secret', { nowMs: 10 }, 'UNAUTHENTICATED'],
  ['a secret that has ended', { ending: 'of its creator' }, 'UNAUTHENTICATED'],
  ["another machine's secret", { secretHash: 'secret-2' }, 'UNAUTHENTICATED'],
  ["another server's address", { host: 'host-1' }, 'INVALID_REQUEST'],
  ['a port without room for the other listeners', { port: 65_530 }, 'INVALID_REQUEST'],
  ['a release before the previous one', { features: new Map([['metadata.version', 23]]) }, 'UNSUPPORTED_VERSION'],
]) {
  test(`admitting ${name} gives ${expected}`, () => {
    const admit = () => admission(invited(), change).servers.find(({ host }) => host === 'new').serverId;
    if (typeof expected === 'number') assert.equal(admit(), expected);
    else assert.throws(admit, { code: expected });
  });
}

test('of two machines that use an invitation at once, one is admitted', () => {
  const model = invited();
  const planned = ['a', 'b'].map((machineHash) => admission(model, { machineHash }));
  assert.deepEqual(
    planned.map((registry) => model.machine.try({ kind: 'alter-servers', registry })),
    ['ok', 'STALE_EPOCH'],
  );
});

test('a removed server can use neither its ID nor its invitation again', () => {
  const model = invited();
  model.remove(2).settle();
  assert.equal(model.machine.try(model.machine.registration(2, {})), 'INVALID_CONFIG');
  assert.throws(() => admission(model, { secretHash: 'secret-2', machineHash: 'machine-2' }), {
    code: 'UNAUTHENTICATED',
  });
  assert.equal(admission(model, { machineHash: 'machine-2' }).servers.at(-1).serverId, 3);
});

test('invitations are limited, and make room when they expire', () => {
  const model = new ServerModel();
  for (let count = 0; count < 64; count++) model.invite(`${count}`);
  assert.throws(() => model.invite('more'), { code: 'LIMIT_EXCEEDED' });
  assert.equal(planInvitation(model.machine.image, {}, {}, 10).invitations.length, 1);
});

test('a snapshot keeps all that the planner reads', () => {
  const model = new ServerModel().create('t').create('placed', { assignments: [[1]] });
  model.join(2, 3).settle({ copies: false });
  const { image } = model.machine;
  assert.deepEqual(decodeImage(encodeImage(image)).snapshot(), image.snapshot());
});

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { oldNodeMessage } from '@fleetmq/shared/supported-node';

function messageFor(node) {
  Object.defineProperty(process.versions, 'node', { value: node });
  return oldNodeMessage();
}

test('accepts Node 26.8 and later', () => {
  // The binary of 26.8.0 in the npm registry reports itself as an alpha version.
  const supported = ['26.8.0', '26.8.0-alpha.0.0.0', '26.15.1', '27.0.0', '100.0.0'];
  const old = ['8.17.0', '20.20.2', '24.24.1', '25.9.0', '26.0.0', '26.7.9'];
  assert.deepEqual(
    [...supported, ...old].filter((node) => messageFor(node) === undefined),
    supported,
  );
});

test('names the version that the archives require in `engines`', () => {
  const { engines } = JSON.parse(readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8'));
  const required = engines.node.replace('>=', '');
  assert.equal(messageFor('24.1.0'), `FleetMQ needs Node ${required} or later, but this is Node 24.1.0.`);
});

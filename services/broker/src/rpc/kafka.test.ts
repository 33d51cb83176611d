import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kafkaGroupRoutes, kafkaTransactionRoutes } from './kafka.ts';

test('a broker that has no metadata yet lets the gateway retry', async () => {
  const context = { image: { cluster: { features: new Map() } } };
  const handlers = [
    kafkaGroupRoutes(context).typed.heartbeatClassicGroup,
    kafkaTransactionRoutes(context).typed.resolveTransaction,
  ];
  for (const handler of handlers) {
    await assert.rejects(async () => handler({}, {}), { code: 'NOT_AVAILABLE', retriable: true });
  }
});

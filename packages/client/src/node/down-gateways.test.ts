import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { DownGateways } from './down-gateways.ts';

const active = (host: string) => ({ endpoints: [{ host }], state: BrokerState.ACTIVE });
const fenced = (host: string) => ({ endpoints: [{ host }], state: BrokerState.FENCED });

for (const [name, brokers, isDown] of [
  ['is down if its broker is fenced', [fenced('one'), active('two')], true],
  ['is recognized by its IP address too', [fenced('10.0.0.1'), active('two')], true],
  ['is kept while any broker on its machine is in service', [fenced('one'), active('one')], false],
  ['is kept if its machine has no broker', [fenced('two')], false],
  ['is kept if no other responds', undefined, false],
]) {
  test(`a silent gateway ${name}`, async () => {
    const asked: string[] = [];
    const unary = () => (brokers ? Promise.resolve({ brokers }) : Promise.reject(new Error('no response')));
    const gateways = new DownGateways({ urls: ['http://one:1', 'http://two:1', 'http://three:1'] });
    gateways.use({ channel: (url) => asked.push(url) && { unary } });
    assert.equal(await gateways.isDown(['one', '10.0.0.1']), isDown);
    assert.equal(await gateways.isDown(['one', '10.0.0.1']), isDown);
    assert.deepEqual(asked, ['http://two:1', 'http://three:1']);
  });
}

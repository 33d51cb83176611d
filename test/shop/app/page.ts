/** The shop's web page. It has no recovery code either. The backend supplies `show` and `hide`, in place of a screen. */
import { codec, connect } from '@fleetmq/client/web';
import { report } from './outage.ts';

const { user, url } = Object.fromEntries(new URLSearchParams(location.search));
const token = async () => (await fetch(`/token?user=${user}`, { method: 'POST' })).text();
const client = await connect({ url, auth: { token } });
const json = { key: codec.string, value: codec.json() };
const producer = client.producer(json);
const labels = client.queue('labels', json);

globalThis.shop = {
  async orderLabel(unit) {
    const job = await labels.add(unit, { key: user }).catch(report);
    void labels.result(job).then(show);
  },

  async watchCarts() {
    const carts = await client.table('carts', { onlyKeys: { prefix: `${user}/` }, ...json });
    carts.on('error', reportError);
    carts.on('change', ({ value, previous = [] }) => {
      for (const item of value.slice(previous.length)) show(item);
    });
  },

  async follow(topic, room) {
    const messages = { topic, onlyKeys: [room], ...json };
    const { newer } = await client.history(messages);
    const onErase = ({ partition, fromOffset }) => hide(partition, fromOffset);
    void showAll(client.consumer({ ...messages, from: newer, onErase }));
  },

  post: (topic, room, unit) => producer.send(topic, unit, { key: room }).catch(report),
};

async function showAll(feed) {
  for await (const { value } of feed) show(value);
  throw new Error('a feed has ended');
}

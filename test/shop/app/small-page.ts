/** The shop's web page on the small client. Like page.ts, it has no recovery code, and the backend supplies `show`. */
import { codec, connect } from '@fleetmq/client/page';
import { isOutage, report } from './outage.ts';

const { user, url } = Object.fromEntries(new URLSearchParams(location.search));
const token = async () => (await fetch(`/token?user=${user}`, { method: 'POST' })).text();
const client = await connect({ url, auth: { token } });
const json = { value: codec.json() };
const producer = client.producer(json);
const answers = client.queue('answers', json);

globalThis.shop = {
  async ask(unit) {
    const job = await answers.add(unit, { key: `${user}/${unit}` }).catch(report);
    void showAnswer(job);
  },

  async follow(topic, room) {
    const view = client.view({ topic, onlyKeys: [room], limit: 1_000, ...json });
    const shown = new Set((await view.load()).records.map(({ id }) => id));
    view.subscribe(({ records, error }) => {
      if (error !== undefined && !isOutage(error)) report(error);
      for (const { id, value } of records) {
        if (!shown.has(id)) show(value);
        shown.add(id);
      }
    });
  },

  post: (topic, room, unit) => producer.send(topic, unit, { key: room }).catch(report),
};

async function showAnswer(job) {
  let text = '';
  for await (const event of answers.stream(job)) {
    if (event.type === 'chunk') text += event.chunk;
    if (event.type === 'restart') text = '';
    if (event.type === 'result') await show(event.result, text);
  }
}

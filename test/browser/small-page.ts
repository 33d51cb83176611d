/** The counterpart of live-page.ts for the small client, which follows topics with views. */
import { codec, connect } from '@fleetmq/client/page';

const seen = {};
const errors = [];
addEventListener('error', ({ message }) => errors.push(message));

function followAll(client, topic, suffix = '') {
  const selections = {
    keys: { onlyKeys: ['k'] },
    prefix: { onlyKeys: { prefix: 'k' } },
    perKey: { onlyKeys: ['k', 'other'], perKey: true },
  };
  for (const [name, selection] of Object.entries(selections)) {
    client.view({ topic, value: codec.string, ...selection }).subscribe(({ records, error }) => {
      seen[name + suffix] = records.map(({ value }) => value);
      // A view that cannot load reports that too, but keeps trying.
      if (error?.retriable === false) errors.push(`${name}${suffix}: ${error.message}`);
    });
  }
}

Object.assign(window, { codec, connect, seen, errors, followAll });

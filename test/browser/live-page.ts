/** A page that follows topics in every way, and records what it receives. */
import { codec, connect } from '@fleetmq/client/web';

const seen = {};
const errors = [];

function follow(name, source, pick) {
  seen[name] = [];
  (async () => {
    for await (const item of source) if (pick(item)) seen[name].push(pick(item));
  })().catch((error) => errors.push(`${name}: ${error.message}`));
}

function followAll(client, topic, suffix = '') {
  const options = { topic, from: 'earliest', value: codec.string };
  follow(`consumer${suffix}`, client.consumer(options), ({ value }) => value);
  follow(`keys${suffix}`, client.consumer({ ...options, onlyKeys: ['k'] }), ({ value }) => value);
  follow(`events${suffix}`, client.events(options), ({ record }) => record?.value);
}

Object.assign(window, { codec, connect, seen, errors, follow, followAll });

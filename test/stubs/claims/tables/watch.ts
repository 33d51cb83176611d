/** The claims of Watch, UpdateWatch, History, GetJob, CancelJob and SetPresence in fleetmq/v1/fleetmq.proto. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  atGateway,
  duration,
  ending,
  first,
  gives,
  kib,
  limits,
  patiently,
  text,
  times,
  unique,
  waits,
} from '../testing/rows.ts';

const feed = { topic: 'log', keys: ['k'] };
const hasUpdates = ({ updates }) => updates.length > 0;
const update = async (rpc, fields, request) =>
  (await first(rpc.Watch({ feeds: [{ ...feed, ...fields }], ...request }), hasUpdates)).updates[0];
const history = (rpc, fields) => rpc['MessageService.History']({ ...feed, ...fields });
const getJob = (rpc, fields) => rpc['MessageService.GetJob']({ queue: 'jobs', ref: '0:0', ...fields }, patiently());
const setPresence = (rpc, tab, fields) =>
  rpc.SetPresence({ topic: 'presence', room: 'r', tab: { id: 'tab', subject: 'ann', ...tab }, ...fields });
const names = (count, length = 0) => times(count, (index) => String(index).padEnd(length, 'x'));

/** Returns the heartbeats with which tabs enter a new room. */
async function entries(rpc, tabs) {
  const name = unique();
  for (const tab of tabs)
    await update(rpc, { topic: 'presence', keys: [], room: { name, enter: { subject: 'ann', ...tab } } });
  const { messages } = await history(rpc, { topic: 'presence', keys: [name], asText: true });
  return messages.map((message) => JSON.parse(message.text)).filter(({ ttlMs }) => ttlMs > 0);
}

/** Opens a Watch with one feed, and makes these updates. With `waits`, each waits for the end of the feeds that it has added. */
async function updateWatch(rpc, updates, waits = false) {
  const stream = rpc.Watch({ feeds: [feed], continueOnError: true }).on('error', () => undefined);
  const [{ watchId }] = await once(stream, 'data');
  let failedCount = 0;
  stream.on('data', ({ updates }) => {
    failedCount += updates.filter(({ error }) => error).length;
  });
  try {
    let firstIndex = 1;
    for (const fields of updates) {
      await rpc.UpdateWatch({ watchId, firstIndex, ...fields });
      firstIndex += fields.add?.length ?? 0;
      while (waits && failedCount < firstIndex - 1) await once(stream, 'data');
    }
  } finally {
    stream.cancel();
  }
}

export const options = { topics: { log: { partitions: 1 }, presence: { partitions: 1 } } };

export async function prepare(rpc, { fleet }) {
  await fleet.client.admin.queues.create('jobs', { partitions: 1, keepResultsMs: 86_400_000 });
  await rpc.Publish({ topic: 'jobs', messages: [{}] });
  await rpc.Publish({ topic: 'log', messages: times(60, () => ({ key: 'k' })) });
  await getJob(rpc);
}

export const rows = [
  ...Object.entries({
    WatchRequest: (rpc, fields) => update(rpc, {}, fields),
    UpdateWatchRequest: (rpc, fields) => updateWatch(rpc, [fields]),
    HistoryRequest: history,
    GetJobRequest: getJob,
    CancelJobRequest: (rpc, fields) => rpc.CancelJob({ queue: 'jobs', ref: '0:999', ...fields }),
    SetPresenceRequest: (rpc, fields) => setPresence(rpc, {}, fields),
  }).map(([name, call]) =>
    atGateway(
      `v1.${name}.client_id`,
      'at most 249 bytes',
      limits({ max: 249 }, (rpc, n) => call(rpc, { clientId: `é${text(n - 2)}` })),
    ),
  ),
  atGateway(
    'v1.WatchRequest.feeds',
    'At most 1,000 feeds.',
    limits({ max: 1_000 }, (rpc, n) => first(rpc.Watch({ feeds: times(n, () => feed) }))),
  ),
  atGateway('v1.WatchRequest.continue_on_error', 'By default, either one fails the call.', (rpc) =>
    assert.rejects(ending(rpc.Watch({ feeds: [feed, { ...feed, topic: 'missing' }] })), /NOT_FOUND/),
  ),
  atGateway(
    'v1.WatchRequest.wait',
    'It is reduced to 30 s.',
    waits([[120_000, 30_000]], (rpc, wait) => ending(rpc.Watch({ wait }))),
  ),
  atGateway('v1.WatchRequest.wait', 'Default: no long poll.', async (rpc, { fleet }) => {
    let heartbeats = 0;
    await first(rpc.Watch({ feeds: [feed] }), ({ updates }) => {
      fleet.clock.advance(40_000);
      return updates.length === 0 && ++heartbeats === 3;
    });
  }),
  atGateway(
    'v1.UpdateWatchRequest.add',
    '1,000 feeds at a time',
    limits({ max: 1_000 }, (rpc, n) => updateWatch(rpc, [{ add: times(n - 1, () => feed) }])),
  ),
  atGateway(
    'v1.UpdateWatchRequest.add',
    '2,000 in its lifetime',
    limits({ max: 2_000 }, (rpc, n) => {
      const invalidFeeds = [700, 700, n - 1_401].map((count) => ({ add: times(count, () => ({})) }));
      return updateWatch(rpc, invalidFeeds, true);
    }),
  ),
  atGateway('v1.UpdateWatchRequest.add', 'must fit in limits.message-bytes', (rpc) => {
    const large = { add: [{ topic: text(1_024 * kib) }] };
    return assert.rejects(updateWatch(rpc, Array(64).fill(large)), /limits.message-bytes/);
  }),
  atGateway(
    'v1.Feed.keys',
    'at most 5,000',
    limits({ max: 5_000 }, (rpc, n) => update(rpc, { keys: names(n) })),
  ),
  atGateway(
    'v1.Feed.keys',
    '1 to 1,024 bytes',
    limits({ min: 1, max: 1_024 }, (rpc, n) => update(rpc, { keys: [text(n)] })),
  ),
  atGateway(
    'v1.Feed.keys',
    '256 KiB in total',
    limits({ max: 256 }, (rpc, n) => update(rpc, { keys: names(n, kib) })),
  ),
  atGateway(
    'v1.Feed.key_prefixes',
    'At most 32.',
    limits({ max: 32 }, (rpc, n) => update(rpc, { keyPrefixes: names(n) })),
  ),
  atGateway(
    'v1.Feed.last',
    'At most 10,000.',
    limits({ max: 10_000 }, (rpc, last) => update(rpc, { last })),
  ),
  atGateway('v1.Feed.cursor', 'Default: at the next message', async (rpc) => {
    const { messages, cursor } = await update(rpc);
    assert.deepEqual([messages, cursor], [[], (await history(rpc)).newer]);
  }),
  atGateway(
    'v1.Tab.id',
    'at most 64 bytes',
    limits({ max: 64 }, (rpc, n) => setPresence(rpc, { id: text(n) })),
  ),
  atGateway(
    'v1.Tab.id',
    'Default: a new one.',
    gives(2, async (rpc) => new Set((await entries(rpc, [{}, {}])).map(({ tab }) => tab)).size),
  ),
  atGateway(
    'v1.Tab.state',
    'Up to 1,000 characters',
    limits({ max: 1_000 }, (rpc, n) => setPresence(rpc, { state: `"${text(n - 2)}"` })),
  ),
  atGateway(
    'v1.Tab.state',
    'Default: no state.',
    gives(undefined, async (rpc) => (await entries(rpc, [{}]))[0].state),
  ),
  atGateway('v1.Tab.state_lifetime', 'Default: until it is changed.', async (rpc) => {
    const [lasting, passing] = await entries(rpc, [{ state: '1' }, { state: '1', stateLifetime: duration(60_000) }]);
    assert.deepEqual([lasting.forMs, passing.forMs > 0], [undefined, true]);
  }),
  atGateway(
    'v1.Tab.subject',
    '1 to 256 characters',
    limits({ min: 1, max: 256 }, (rpc, n) => setPresence(rpc, { subject: text(n) })),
  ),
  atGateway(
    'v1.HistoryRequest.limit',
    'Default: 50.',
    gives(50, async (rpc) => (await history(rpc)).messages.length),
  ),
  atGateway(
    'v1.HistoryRequest.limit',
    'Maximum: 10,000.',
    limits({ max: 10_000 }, (rpc, limit) => history(rpc, { limit })),
  ),
  atGateway(
    'v1.HistoryRequest.before',
    'Default: the newest messages.',
    gives(59, async (rpc) => (await history(rpc)).messages.at(-1).offset),
  ),
  atGateway(
    'v1.GetJobRequest.wait',
    "It is reduced to 30 s, and to fit in the call's deadline. Default: 0.",
    waits(
      [
        [undefined, 0],
        [120_000, 30_000],
      ],
      (rpc, wait) => getJob(rpc, { wait }),
    ),
  ),
  atGateway('v1.HistoryRequest.keys', 'with the limits of a Feed', async (rpc) => {
    await limits({ max: 5_000 }, (_, n) => history(rpc, { keys: names(n) }))();
    await limits({ min: 1, max: 1_024 }, (_, n) => history(rpc, { keys: [text(n)] }))();
    await limits({ max: 256 }, (_, n) => history(rpc, { keys: names(n, kib) }))();
    await limits({ max: 32 }, (_, n) => history(rpc, { keyPrefixes: names(n) }))();
  }),
];

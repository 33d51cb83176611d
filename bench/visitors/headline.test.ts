import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatVisitorsHeadline } from './headline.ts';

const row = (title, unit, own, centrifugo, socketIo) => ({
  title,
  unit,
  values: { FleetMQ: own, Centrifugo: centrifugo, 'Socket.IO': socketIo, 'Bare server': 1 },
});

test('each cost is compared with the cheaper push server, whether FleetMQ wins or loses', () => {
  const rows = [row('Loss', 'µs per x', 60, 20, 30), row('Win', 'µs per x', 10, 40, 20), row('Delay', 'ms', 5, 5, 5)];
  const [, , ...lines] = formatVisitorsHeadline([{ rounds: [rows] }]).split('\n');
  assert.deepEqual(lines, [
    '| Loss, µs per x | 60 | Centrifugo: 20 | 3.0× as much |',
    '| Win, µs per x | 10 | Socket.IO: 20 | 0.50× as much |',
  ]);
});

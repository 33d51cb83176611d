import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawLineChart } from './line-chart.ts';

/** Each panel is a list of [x, y]. */
function draw(...panels) {
  const seriesOf = (pairs) => ({
    label: 'a',
    tone: 'ours',
    points: pairs.map(([x, solid]) => ({ x, solid, dashed: solid / 2 })),
  });
  const labels = { x: 'rate', yUnit: 'ms', solid: 'p99', dashed: 'p50' };
  const drawn = panels.map((pairs) => ({ title: '', series: [seriesOf(pairs)] }));
  return drawLineChart({ title: '', subtitle: '', labels, threshold: 100, panels: drawn }, '');
}

const dotsOf = (svg) => [...svg.matchAll(/cx="(.+?)" cy="(.+?)"/g)].map(([, x, y]) => ({ x: +x, y: +y }));

test('equal factors are equal distances on both axes, and the panels share the vertical one', () => {
  const [a, b, c, other] = dotsOf(
    draw(
      [
        [10, 3],
        [100, 30],
        [1000, 300],
      ],
      [[5, 30]],
    ),
  );
  assert.ok(a.x < b.x && a.y > b.y);
  for (const axis of ['x', 'y']) assert.ok(Math.abs(a[axis] + c[axis] - 2 * b[axis]) <= 0.2);
  assert.equal(other.y, b.y);
  assert.ok(other.x > c.x);
});

test('the vertical axis covers both lines and the threshold', () => {
  const ticks = [...draw([[1, 1.5]]).matchAll(/>([\d.,]+) ms</g)].map(([, value]) => value);
  assert.deepEqual(ticks, ['0.1', '1', '10', '100']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '../errors/errors.ts';
import { silentLogger } from '../ports/ports.ts';
import { HandClock } from '../testing/hand-clock.ts';
import { concernsNodes, conditionOf, nearCapacity } from './condition.ts';
import { Conditions } from './conditions.ts';
import { LimitExceeded } from './limit-exceeded.ts';
import { shortageFinding, shortages } from './shortages.ts';

function setUp() {
  const hand = new HandClock();
  const lines = [];
  const log = (level) => (fields) => lines.push(`${level} ${fields.condition}`);
  const logger = { ...silentLogger, warn: log('warn'), info: log('info') };
  const conditions = new Conditions('broker 1', { clock: hand.clock, logger });
  const state = { findings: [] };
  conditions.watch(() => state.findings);
  const periodic = [];
  conditions.sample({ every: (_ms, run) => periodic.push(run) });
  const at = (nowMs) => {
    hand.moveTo(nowMs);
    for (const run of periodic) run();
    return conditions.list();
  };
  return { conditions, state, lines, at, hand };
}

const codes = (conditions) => conditions.map(({ code }) => code);

test('a state keeps its start time while it lasts, ends with its cause, and is logged once if it lasts', () => {
  const { state, lines, at } = setUp();
  state.findings = [{ code: 'DISK_FULL', message: 'full' }];
  at(1_000);
  state.findings = [{ code: 'DISK_FULL', message: 'still full' }];
  assert.deepEqual(at(6_000), [
    {
      code: 'DISK_FULL',
      severity: 'error',
      subject: 'broker 1',
      source: 'broker 1',
      startTimeMs: 1_000,
      message: 'still full',
      remedy: 'enlarge the disk, or delete files or records',
      runbook: 'docs/operating/runbooks.md#free-disk-space',
      setting: '',
      unhealthy: true,
    },
  ]);
  assert.deepEqual(lines, []);
  at(11_000);
  at(16_000);
  state.findings = [];
  assert.deepEqual(at(17_000), []);
  assert.deepEqual(lines, ['warn DISK_FULL', 'info DISK_FULL']);
  state.findings = [{ code: 'DISK_FULL', message: 'full again' }];
  assert.equal(at(18_000)[0].startTimeMs, 18_000);
});

test('a state with a delay is reported only if it lasts that long without a break, and errors come first', () => {
  const { state, at } = setUp();
  const [stalled, fenced] = ['QUEUE_STALLED', 'BROKER_FENCED'].map((code) => ({ code, message: code }));
  state.findings = [stalled];
  at(0);
  state.findings = [];
  at(5_000);
  state.findings = [fenced, stalled];
  at(6_000);
  assert.deepEqual(codes(at(15_999)), ['BROKER_FENCED']);
  assert.deepEqual(codes(at(16_000)), ['QUEUE_STALLED', 'BROKER_FENCED']);
});

test("only this node's own limits raise a condition, until they have refused nobody for 30 s", () => {
  const { conditions, at } = setUp();
  const full = () => new LimitExceeded('too many', { setting: 'groups.members', isFull: true, subject: 'group a' });
  conditions.noteRefusal(new DomainError('LIMIT_EXCEEDED', "another node's"));
  conditions.noteRefusal(full());
  conditions.noteRefusal(new LimitExceeded('busy'), 'topic b');
  assert.deepEqual(
    at(20_000).map(({ code, subject, message, remedy }) => [code, subject, message, remedy]),
    [
      [
        'LIMIT_REACHED',
        'group a',
        'broker 1 is refusing calls for group a: too many',
        'free some of the capacity, or raise groups.members',
      ],
      ['CALLS_THROTTLED', 'topic b', 'broker 1 is refusing calls for topic b: busy', 'reduce the load'],
    ],
  );
  conditions.noteRefusal(full());
  assert.deepEqual(
    at(49_999).map(({ code, startTimeMs }) => [code, startTimeMs]),
    [['LIMIT_REACHED', 0]],
  );
  assert.deepEqual(at(50_000), []);
});

test('a flood of events displaces those that have not happened for longest', () => {
  const { conditions, at } = setUp();
  const note = (name) => conditions.note({ code: 'CALLS_THROTTLED', subject: `topic ${name}`, message: name });
  for (let index = 0; index < 3_000; index++) {
    if (index % 500 === 0) note('live');
    note(`once-${index}`);
  }
  const messages = at(1).map(({ message }) => message);
  assert.deepEqual([messages.length, messages.includes('live'), messages.includes('once-0')], [1_000, true, false]);
});

test('a capacity warns from 80% on', () => {
  const warns = (used) => nearCapacity('cluster', { used, max: 50, what: 'topics', setting: 'limits.topics' }).length;
  assert.deepEqual([39, 40, 51].map(warns), [0, 1, 1]);
});

test("a remedy's command names the subject, as one word of a shell", () => {
  const cases = [
    ['QUEUE_DEAD_JOBS', 'queue emails', 'queue retry emails --dead'],
    ['QUEUE_DEAD_JOBS', 'queue -x', 'queue retry --dead -- -x'],
    ['QUEUE_DEAD_JOBS', 'cluster', 'queue retry QUEUE --dead'],
    ['TOPIC_UNAVAILABLE', 'topic QUEUE', 'topic describe QUEUE'],
    ['CONTROLLER_UNREACHABLE', 'controller 2', 'controller replace 2 HOST:PORT'],
    ['TRANSACTION_OPEN', "transaction it's $& ID", "txn abort 'it'\\''s $& ID'"],
    ['TASK_FAILING', 'group -a b', "x --group '-a b' TOPIC", 'run "fleetmq x --group GROUP TOPIC"'],
  ];
  for (const [code, subject, command, remedy] of cases) {
    const condition = conditionOf({ code, subject, remedy, message: '' }, 'broker 1', 0);
    assert.equal(/"fleetmq (.*?)"/.exec(condition.remedy)[1], command);
  }
});

const corrupt = { code: 'BATCH_CORRUPT', subject: 'topic orders', message: 'corrupt' };
const noInodes = shortageFinding('broker 1', shortages.inodes);

for (const [name, findings, extent] of [
  ['a full disk', [{ code: 'DISK_FULL', subject: 'broker 1', message: 'full' }], 'node'],
  ['no inodes', [noInodes], 'node'],
  ['a read-only disk', [shortageFinding('broker 1', shortages.readOnly)], 'node'],
  ['a corrupt batch', [corrupt], 'replica'],
  ['a corrupt batch and no inodes', [corrupt, noInodes], 'node'],
  ['no free ports', [shortageFinding('broker 1', shortages.ports)], undefined],
  ["a limit of the node's callers", [{ code: 'LIMIT_REACHED', message: 'too many' }], undefined],
  ["another node's state", [{ code: 'BROKER_FENCED', subject: 'broker 2', message: 'fenced' }], undefined],
]) {
  test(`${name} impairs ${extent === undefined ? 'nothing' : `the ${extent}`}`, () => {
    const { conditions, state, hand } = setUp();
    state.findings = findings;
    assert.equal(conditions.impairment()?.extent, extent);
    assert.equal(conditions.nodeImpairment(), extent === 'node' ? findings.at(-1).message : undefined);
    state.findings = [];
    hand.moveTo(2_000);
    assert.equal(conditions.impairment(), undefined);
  });
}

test("a caller's refusal does not hide the shortage that caused it", () => {
  const { conditions, state } = setUp();
  state.findings = [shortageFinding('broker 1', shortages.openFiles)];
  conditions.noteRefusal(new LimitExceeded('cannot open a file', { setting: 'LimitNOFILE', isFull: true }));
  assert.equal(conditions.list().length, 1);
  assert.match(conditions.nodeImpairment(), /too many open files/);
});

test("a host's shortage concerns the nodes, and a limit of their callers does not", () => {
  assert.equal(concernsNodes(conditionOf(noInodes, 'broker 1', 0)), true);
  assert.equal(concernsNodes(conditionOf({ code: 'LIMIT_REACHED', message: 'too many' }, 'broker 1', 0)), false);
});

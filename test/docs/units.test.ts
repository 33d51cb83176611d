/** The manual's systemctl and journalctl commands name the units in deploy/systemd. */
import assert from 'node:assert/strict';
import { matchesGlob } from 'node:path';
import { test } from 'node:test';
import { pages, readPage } from './testing/markdown.ts';

const units = ['fleetmq', 'fleetmq@controller', 'fleetmq@broker', 'fleetmq@gateway'];
const commands = pages.flatMap((page) => readPage(page).match(/\b(systemctl|journalctl) [^`|\n]+/g) ?? []);
const patternsOf = (command: string) => command.match(/\bfleetmq[^\s']*/g) ?? [];

test('every unit that a command names exists', () => {
  assert.ok(commands.length > 5);
  for (const pattern of commands.flatMap(patternsOf)) {
    assert.ok(
      units.some((unit) => matchesGlob(unit, pattern)),
      pattern,
    );
  }
});

test('a journalctl command that names units reads the logs of all of them', () => {
  for (const command of commands.filter((each) => /^journalctl.*fleetmq/.test(each))) {
    const missed = units.filter((unit) => !patternsOf(command).some((pattern) => matchesGlob(unit, pattern)));
    assert.deepEqual(missed, [], command);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { createLogger } from '@fleetmq/shared/node';
import { formatLogLine, formatSummary } from './display.ts';

function shown(log, state = {}) {
  let text = '';
  const format = (line) => formatLogLine(line, { isVerbose: false, isReady: true, ...state });
  log(
    createLogger({ fields: { service: 'server', pid: 1 }, format, destination: { write: (line) => (text += line) } }),
  );
  return text.replace(/^\d\d:\d\d:\d\d /gm, '');
}

test('a warning keeps its fields, but no secret and no control character', () => {
  const fields = { role: 'broker', topic: 'a\u001b[2Jb', user: 'x y', password: 'hunter2', ids: [1] };
  assert.equal(
    shown((logger) => logger.warn(fields, 'one\ntwo')),
    'WARN  broker: one\\ntwo (topic=a\\x1b[2Jb user="x y" password=[secret] ids=[1])\n',
  );
});

test('an error shows its causes, and the stack of those without a code', () => {
  const error = new DomainError('DISK_FULL', 'no space', { cause: new TypeError('a bug') });
  assert.match(
    shown((logger) => logger.error({ error }, 'failed')),
    /^ERROR failed\n {2}error: DISK_FULL: no space\n {2}cause: TypeError: a bug\n( +at .*\n)+$/,
  );
});

test('routine lines appear only when a level was chosen', () => {
  const log = (logger) => {
    logger.info({ role: 'broker' }, 'routine');
    logger.info({ role: 'controller', audit: true }, 'audited');
    logger.info({}, 'stopped');
  };
  assert.equal(shown(log, { isReady: false }), '');
  assert.equal(shown(log), 'INFO  controller: audited (audit=true)\nINFO  stopped\n');
  assert.match(shown(log, { isVerbose: true, isReady: false }), /^INFO {2}broker: routine\n.*audited.*\n.*stopped\n$/);
});

test('the summary of a secured server says how to log in, and omits what is turned off', () => {
  const security = { caFile: '/d/ca.crt', user: 'admin', passwordFile: '/d/password' };
  const lines = formatSummary({ url: 'https://h:1', data: '/d', hasConsole: false, security }).trim().split('\n');
  assert.deepEqual(lines.slice(1), [
    '  Data     /d',
    '  Login    admin, with the password in /d/password',
    '  CA       /d/ca.crt',
    `  PID      ${process.pid}`,
  ]);
});

test('the summary shows where the backup goes', () => {
  assert.match(formatSummary({ url: 'http://h:1', data: '/d', backup: 's3://b/p' }), /^ {2}Backup {3}s3:\/\/b\/p$/m);
});

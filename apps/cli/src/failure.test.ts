import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionError, DomainError } from '@fleetmq/shared';
import { describeFailure, formatFailure, UsageError } from './failure.ts';

test('a failure prints its code, the leader and advice', () => {
  const failure = describeFailure(new DomainError('NOT_LEADER', 'broker 1 does not lead t-0', { leaderHint: '2@h:1' }));
  assert.match(formatFailure(failure, false), /^error NOT_LEADER: broker 1 .*\n {2}leader: 2@h:1\n {2}try: .*leader/);
  assert.equal(JSON.parse(formatFailure(failure, true)).error.leaderHint, '2@h:1');
  assert.match(
    formatFailure(describeFailure(new TypeError('a bug')), false),
    /TypeError: a bug\n +at .*failure\.test\.ts/,
  );
});

test("a server's text cannot add lines or escape sequences", () => {
  const failure = describeFailure(new DomainError('NOT_LEADER', 'a\n  try: b\x1b[2J', { leaderHint: '\x9b\u202e' }));
  assert.deepEqual(formatFailure(failure, false).split('\n').slice(0, 2), [
    'error NOT_LEADER: a\\n  try: b\\x1b[2J',
    '  leader: \\x9b\\u202e',
  ]);
  assert.match(formatFailure(failure, true), /^[ -~]+\n$/);
});

test('the error code decides the exit code', () => {
  const codes = ['NOT_LEADER', 'TIMEOUT', 'UNAUTHORIZED', 'UNAUTHENTICATED', 'TOPIC_NOT_FOUND', 'INVALID_CONFIG'];
  const errors = [...codes.map((code) => new DomainError(code, 'x')), new UsageError('x')];
  assert.deepEqual(
    errors.map((error) => describeFailure(error).exitCode),
    [3, 3, 4, 4, 1, 2, 2],
  );
});

test('advice names commands, not client options', () => {
  const adviceOf = (code, text) => describeFailure(new DomainError(code, text)).advice;
  const cause = new ConnectionError('NOT_AVAILABLE', 'unreachable', 'x');
  assert.match(describeFailure(new DomainError('TIMEOUT', 'x', { cause })).advice, /fleetmq server/);
  // This is a gateway's report about a broker, so the CLI's own connection is not at fault.
  assert.doesNotMatch(adviceOf('NOT_AVAILABLE', 'cannot reach broker:7601: not signed by a trusted CA'), /server|tls/);
  assert.doesNotMatch(
    adviceOf('NOT_AVAILABLE', "cannot fetch the OIDC provider's signing keys"),
    /election|retry_after/,
  );
  assert.match(adviceOf('TIMEOUT', 'no response'), /--timeout/);
  assert.match(adviceOf('UNKNOWN_PRODUCER', 'there is no transactional id "x"'), /fleetmq txn list/);
});

test('the grant that a denial suggests is safe to paste into a shell', () => {
  const adviceOf = (text) => describeFailure(new DomainError('UNAUTHORIZED', text)).advice;
  assert.match(
    adviceOf(`join: User:CN=a b may not READ group "x,'$(y)"`),
    / acl grant 'User:CN=a b' --resource 'group:x,'\\''\$\(y\)' --operation read$/,
  );
  assert.match(adviceOf('User:a may not READ group "x": a deny rule applies; (overage)'), /^have the OIDC provider/);
  // A grant for this name would be a prefix.
  assert.match(adviceOf('User:a may not READ group "x*"'), /^fleetmq whoami/);
});

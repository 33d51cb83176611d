import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromJson } from '@bufbuild/protobuf';
import { ProduceRequestSchema } from '@fleetmq/gen/client/producer';
import { PublishRequestSchema, PullRequestSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { checkJson } from './json-check.ts';

const check = (schema, json) => checkJson(schema, JSON.stringify(json));
const withData = (data) => ({ messages: [{ text: 'first' }, { data }] });

test('base64 may be wrapped, grouped, unpadded, URL-safe or concatenated', () => {
  const bytes = Buffer.from('two teas?>>~~~');
  const plain = bytes.toString('base64');
  for (const data of [
    plain,
    bytes.toString('base64url'),
    ` ${bytes.toString('base64url')} \n`,
    plain.replace(/.{3}/g, '$&\r\n'),
    plain.replace(/.{4}/g, '$& '),
    plain.replace(/.{8}/g, '$&\n\t  '),
    `${bytes.subarray(0, 1).toString('base64')} ${bytes.subarray(1).toString('base64')}`,
  ]) {
    check(PublishRequestSchema, withData(data));
    assert.deepEqual(Buffer.from(fromJson(PublishRequestSchema, withData(data)).messages[1].data), bytes);
  }
});

test('text is not taken for base64, in any service', () => {
  for (const data of ['two teas', 'hello world', 'two\tteas', 'ab\n cd', 'tea!', 'hello', 5, {}]) {
    assert.throws(() => check(PublishRequestSchema, withData(data)), {
      code: 'INVALID_REQUEST',
      message: /^messages\[1\]\.data must be a string in base64 \(plain text belongs in "text"\), not /,
    });
  }
  assert.throws(() => check(ProduceRequestSchema, { records: [{ key: 'two teas' }] }), {
    message: 'records[0].key must be a string in base64, not "two teas"',
  });
});

test('an error names the field and its form', () => {
  for (const [schema, json, message] of [
    [PullRequestSchema, { wait: 5 }, /^wait must be .* such as "30s" or "0.5s", not 5$/],
    [PullRequestSchema, { processing_timeout: '5m' }, /^processing_timeout must be a string of seconds/],
    [PullRequestSchema, { startTime: '2025-01-31' }, /^startTime must be an RFC 3339 time/],
    [PullRequestSchema, { start: 'latest' }, /^start must be one of .*"START_LATEST", not "latest"$/],
    [PullRequestSchema, { maxMessages: -1 }, /^maxMessages must be an integer from 0/],
    [PullRequestSchema, { asText: 'true' }, /^asText must be true or false/],
    [PullRequestSchema, { groupId: 'g' }, /^the field "groupId" is unknown in the request: expected topic, group,/],
    [PullRequestSchema, [], /^the request must be an object, not an array$/],
    [PublishRequestSchema, { messages: {} }, /^messages must be an array/],
    [PublishRequestSchema, { messages: ['tea'] }, /^messages\[0\] must be an object/],
    [PublishRequestSchema, { messages: [{ text: {} }] }, /^messages\[0\]\.text must be a string, not an object$/],
    [PublishRequestSchema, { messages: [{ headers: { n: 1 } }] }, /^messages\[0\]\.headers\["n"\] must be a string/],
  ]) {
    assert.throws(() => fromJson(schema, json));
    assert.throws(() => check(schema, json), { message });
  }
});

test("the library's other spellings are accepted", () => {
  check(PullRequestSchema, {
    max_messages: '10',
    start: 2,
    wait: null,
    cursor: null,
    startTime: '2025-01-31T12:00:00+01:00',
  });
});

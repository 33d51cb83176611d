import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { PollJobsResponseSchema } from '@fleetmq/gen/client/queue';
import { pollResponse } from './queue.ts';

test('a response lists every refused report, including the first', () => {
  for (const refused of [[], [0], [1], [0, 2, 999]]) {
    assert.deepEqual(fromBinary(PollJobsResponseSchema, pollResponse([], 1_000, refused)).refusedReports, refused);
  }
});

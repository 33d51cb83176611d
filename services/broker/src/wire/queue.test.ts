import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { PollJobsResponseSchema } from '@fleetmq/gen/client/queue';
import { pollResponse, selectionFromProto } from './queue.ts';

test('a request to discard has exactly one selection', () => {
  const jobs = [{ partition: 0, offset: 1n }];
  for (const fields of [{}, { jobs, jobsUnlessRunning: jobs }, { allDead: true, jobsUnlessRunning: jobs }]) {
    const request = { jobs: [], jobsUnlessRunning: [], allDead: false, ...fields };
    assert.throws(() => selectionFromProto(request), { code: 'INVALID_REQUEST' });
  }
});

test('a response lists every refused report, including the first', () => {
  const empty = { jobs: [], leaseMs: 1_000, deadReports: [], cancelled: [], keepsResults: false };
  for (const refused of [[], [0], [1], [0, 2, 999]]) {
    assert.deepEqual(
      fromBinary(PollJobsResponseSchema, pollResponse({ ...empty, refusedReports: refused })).refusedReports,
      refused,
    );
  }
});

/** Waits for a cluster's conditions. */
import { waitFor } from '@fleetmq/shared/testing/wait';

/** These depend on the machine that runs the tests. */
const ofMachine = new Set(['DISK_LOW', 'DISK_SLOW']);

export async function conditionsOf({ admin }) {
  return (await admin.conditions()).filter(({ code, setting }) => !ofMachine.has(code) && setting !== 'MemoryMax');
}

/** Resolves with the first condition that has this code. With `clock`, each look advances it by 5 s. */
export async function raised(client, code, clock?) {
  let last = [];
  await waitFor(
    () => `${code} among ${JSON.stringify(last)}`,
    async () => {
      clock?.advance(5_000);
      last = await conditionsOf(client);
      return last.some((each) => each.code === code);
    },
    { intervalMs: 100 },
  );
  return last.find((each) => each.code === code);
}

/** Resolves when the cluster has no conditions, apart from those with the `remaining` codes. */
export async function cleared(client, clock?, remaining = []) {
  let last = [];
  await waitFor(
    () => `the end of ${JSON.stringify(last)}`,
    async () => {
      clock?.advance(5_000);
      last = await conditionsOf(client);
      return last.every(({ code }) => remaining.includes(code));
    },
    { intervalMs: 100 },
  );
}

export async function deleteAll({ admin }, topic) {
  const ends = await admin.listOffsets(topic, 'latest');
  await admin.deleteRecords(ends.map(({ partition, offset }) => ({ topic, partition, beforeOffset: offset })));
}

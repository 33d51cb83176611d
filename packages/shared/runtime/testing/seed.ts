/** The seed of all randomized tests. It is fixed, so a commit always gets the same verdict; FLEETMQ_TEST_SEED overrides it. */

const given = process.env['FLEETMQ_TEST_SEED'] ?? '1';
if (!/^\d{1,15}$/.test(given)) throw new Error(`invalid FLEETMQ_TEST_SEED "${given}": expected a non-negative integer`);

export const testSeed: number = Number(given);

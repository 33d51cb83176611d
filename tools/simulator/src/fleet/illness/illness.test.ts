import assert from 'node:assert/strict';
import { test } from 'node:test';
import { play } from '../../testing/play.ts';
import { cutBrokers, keepsLeader, replaceCutLeader } from './cuts.ts';
import { illnessTrials, trial } from './seed.ts';

for (const name of illnessTrials) {
  test(`the ${name} trial passes`, async () => {
    await play(undefined, trial(name));
  });
}

test('idle brokers do not make equally slow ones look slower', async () => {
  await play(undefined, { ...trial('all-slow'), brokers: 4, replicationFactor: 2 });
});

const cuts = { lagTimeMaxMs: 5_000, brokerHeartbeatMs: 500, sendEveryMs: 500 };

test('a cut-off leader is replaced even if its followers are not among the brokers that it usually pings', async () => {
  const script = async (stage) => {
    stage.operator.move(0, [1, 5, 9], false);
    await stage.until('broker 1 leads', () => stage.leader === 1 && `${stage.partition.inSyncReplicas}` === '1,5,9');
    await replaceCutLeader(stage);
  };
  await play(script, { ...cuts, brokers: 9 });
});

test('if every replica is needed, the one that reaches both others leads, and balancing does not undo that', async () => {
  const script = async (stage) => {
    const [far, near] = stage.followers;
    cutBrokers(stage, stage.leader, [far]);
    const hasRecovered = () => stage.leader === near && stage.partition.inSyncReplicas.length === 3;
    await stage.until('all replicas are in sync under the new leader', hasRecovered, 15_000);
    await keepsLeader(stage, 'balancing does not elect a broker that is cut off');
  };
  await play(script, { ...cuts, minInsyncReplicas: 3 });
});

test('a leader whose followers have stopped keeps leading, even if they leave the ISR before they are fenced', async () => {
  const script = async (stage) => {
    const { followers } = stage;
    await stage.pass(2_000);
    stage.kill(followers[0]);
    stage.pause(followers[1]);
    await keepsLeader(stage, 'a dead follower is not elected');
    stage.start(followers[0]);
    stage.resume(followers[1]);
    await keepsLeader(stage, 'a follower that returns is not elected');
  };
  await play(script, { ...cuts, lagTimeMaxMs: 1_000 });
});

test('the random faults demote a broker, let it return, and get a live one fenced', async () => {
  const faults = { slowDisks: 'one', hasWrongSuspicions: true, fleetFaults: ['transfer'], faultEveryMs: 3_000 };
  const counts = await play(undefined, { ...faults, faultsMs: 40_000, sendEveryMs: 500 });
  for (const name of ['brokers demoted: disk', 'demoted brokers returned', 'live brokers fenced while suspected']) {
    assert.ok(counts.get(name) > 0, name);
  }
});

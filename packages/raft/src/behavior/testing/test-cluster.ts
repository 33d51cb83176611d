/** Test nodes on a network that delivers messages in order, and loses only those that the test tells it to lose. */
import assert from 'node:assert/strict';
import type { Message } from '../../index.ts';
import { type NodeSetup, TestNode } from './test-node.ts';
import { bytes } from './values.ts';

export class TestCluster {
  /** Every message that has reached its recipient. */
  readonly delivered: Message[] = [];
  /** The network loses the messages for which this returns true. */
  loses: (message: Message) => boolean = () => false;
  readonly #nodes = new Map<number, TestNode>();
  readonly #setup: NodeSetup;

  /** Starts every member, and makes node 1 the leader of term 2, with entry 11 applied everywhere. */
  constructor(setup: NodeSetup = {}) {
    const { voters = [1, 2, 3], learners = [] } = setup;
    this.#setup = setup;
    for (const id of [...voters, ...learners]) this.#nodes.set(id, new TestNode({ ...setup, id }));
    this.campaign(1);
    assert.deepEqual(this.leaders, [1]);
  }

  /** The nodes that consider themselves leader, in whatever term. */
  get leaders(): number[] {
    return [...this.#nodes.keys()].filter((id) => this.node(id).status.role === 'StateLeader');
  }

  node(id: number): TestNode {
    const node = this.#nodes.get(id);
    assert.ok(node, `node ${id} does not exist`);
    return node;
  }

  /** Starts a node with empty storage. */
  join(id: number): TestNode {
    this.#nodes.set(id, new TestNode({ ...this.#setup, id, isJoining: true }));
    return this.node(id);
  }

  /** Separates these nodes from the others, in place of any earlier fault. */
  isolate(...ids: number[]): void {
    this.loses = ({ from, to }) => ids.includes(from) !== ids.includes(to);
  }

  heal(): void {
    this.loses = () => false;
  }

  /** Delivers the given messages, and runs all nodes until none has anything left to send. */
  settle(inFlight: readonly Message[] = []): void {
    let messages = inFlight;
    for (let round = 0; round < 1000; round++) {
      for (const message of messages) this.#deliver(message);
      messages = [...this.#nodes.values()].flatMap((node) => node.drain());
      if (messages.length === 0) return;
    }
    assert.fail('the nodes never stop sending');
  }

  /** Ticks one node, and settles after each tick. */
  tick(id: number, count = 1): void {
    for (let done = 0; done < count; done++) this.settle(this.node(id).tick());
  }

  campaign(id: number): void {
    this.node(id).raft.campaign();
    this.settle();
  }

  /** Ends every follower's lease, and then lets this node campaign. */
  failOverTo(id: number): void {
    for (const node of this.#nodes.values()) node.raft.forgetLeader();
    this.campaign(id);
  }

  /** Proposes commands that the node must accept, and settles. */
  propose(id: number, ...commands: string[]): void {
    for (const command of commands) assert.equal(this.node(id).raft.propose(bytes(command)), undefined);
    this.settle();
  }

  #deliver(message: Message): void {
    const recipient = this.#nodes.get(message.to);
    if (recipient === undefined || this.loses(message)) return;
    this.delivered.push(message);
    recipient.raft.step(message);
  }
}

/** One server with its visitors. It numbers the messages, and counts how many deliveries they must cause. */
import { Semaphore } from '@fleetmq/shared';
import { residentMb } from '../processes.ts';
import { Child } from './child.ts';
import type { CrowdApi, Visitor } from './crowd.ts';
import { createMessage, recentCount } from './messages.ts';
import type { PushServer } from './servers/push-server.ts';

export class Site implements Disposable {
  readonly name: string;
  readonly server: PushServer;
  readonly #ca: string;
  readonly #emptyMb: number;
  readonly #crowd = new Child<CrowdApi>(new URL('./crowd.ts', import.meta.url));
  readonly #sentByRoom = new Map<string, number>();
  readonly #visitorsByRoom = new Map<string, number>();
  #users = 0;
  #deliveries = 0;

  constructor(name: string, server: PushServer, ca: string) {
    this.name = name;
    this.server = server;
    this.#ca = ca;
    this.#emptyMb = residentMb(server);
  }

  /** The number of deliveries so far, including those that are still due. */
  get deliveries(): number {
    return this.#deliveries;
  }

  /** Creates a user with a token for each entry of `rooms`. Nothing may be sent until they have been admitted. */
  invite(rooms: readonly string[]): Promise<Visitor[]> {
    const permits = new Semaphore(50);
    const inviteTo = async (room: string): Promise<Visitor> => {
      const ticket = await this.server.ticketFor(`user-${this.#users++}`, room);
      return { ...ticket, room, first: Math.max(0, this.#sentTo(room) - recentCount) };
    };
    return Promise.all(rooms.map((room) => permits.run(() => inviteTo(room))));
  }

  /** Resolves when they are online and have their rooms' recent messages. */
  async admit(visitors: readonly Visitor[]): Promise<void> {
    for (const { room, first } of visitors) {
      this.#visitorsByRoom.set(room, (this.#visitorsByRoom.get(room) ?? 0) + 1);
      this.#deliveries += this.#sentTo(room) - first;
    }
    await this.#crowd.call('arrive', { endpoint: this.server.endpoint, ca: this.#ca, visitors });
    await this.delivered();
  }

  send(room: string, bytes: number): Promise<unknown> {
    const number = this.#sentTo(room);
    this.#sentByRoom.set(room, number + 1);
    this.#deliveries += this.#visitorsByRoom.get(room) ?? 0;
    return this.server.send(room, createMessage(room, number, bytes));
  }

  /** Resolves when every visitor has all of its messages. */
  async delivered(): Promise<void> {
    await this.#crowd.call('receive', this.#deliveries);
  }

  /** Returns the median delay since the last call, in ms. */
  async takeDelay(): Promise<number> {
    return await this.#crowd.call('takeDelay', undefined);
  }

  /** The growth of the server's resident memory since it started. */
  kbPerVisitor(): number {
    return (1_000 * (residentMb(this.server) - this.#emptyMb)) / this.#users;
  }

  [Symbol.dispose](): void {
    this.#crowd[Symbol.dispose]();
  }

  #sentTo(room: string): number {
    return this.#sentByRoom.get(room) ?? 0;
  }
}

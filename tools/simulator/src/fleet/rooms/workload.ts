/**
 * What the "rooms" scenario adds to a secured fleet run: a chat application's backend, and its visitors' pages at two gateways.
 * They begin before the faults do, because the limits of 2 s hold only without faults. At the end, every subject tries every room.
 */
import { isDomainError, type Random } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import { AclOperator } from '../access/acl-operator.ts';
import type { Phase } from '../checks/convergence.ts';
import type { FleetFaultParts } from '../faults.ts';
import { SimGateway } from '../gateway.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import { callsLastMs, type FleetWorld, gatewayAddress, secondGatewayAddress } from '../world.ts';
import { RoomAccessLedger } from './access-ledger.ts';
import { RoomBackend, type RoomContext } from './backend.ts';
import { countCompacted, findOnDisks, indexFilesOn } from './disks.ts';
import { RoomFaults } from './faults.ts';
import { RoomLedger } from './ledger.ts';
import { Page } from './page.ts';
import { allRooms, type RoomSeed, staff, visitors } from './seed.ts';

type RoomParts = FleetFaultParts & { readonly reference: Reference };

const gateways = [gatewayAddress, secondGatewayAddress];
const calmMs = 10_000;
const auditedWithinMs = 60_000;
/** The topic's `max.compaction.lag.ms`, and one round of the compactor. */
const erasedWithinMs = 15_000;

export class RoomWorkload {
  readonly #world: FleetWorld;
  readonly #seed: RoomSeed;
  readonly #parts: RoomParts;
  readonly #context: RoomContext;
  readonly #random: Random;
  readonly #backend: RoomBackend;
  readonly #secondGateway: SimGateway;
  readonly #faults: RoomFaults;
  readonly #pages = new Set<Page>();
  #running: Promise<unknown> | undefined;
  #isResting = false;
  #wanted: string | undefined;

  constructor(world: FleetWorld, seed: RoomSeed, parts: RoomParts) {
    const access = new RoomAccessLedger(world, parts.invariants.lost);
    this.#world = world;
    this.#seed = seed;
    this.#parts = parts;
    this.#context = { world, access, ledger: new RoomLedger(access) };
    this.#random = world.random('pages');
    this.#backend = new RoomBackend(this.#context);
    this.#secondGateway = new SimGateway(world, parts.reference, secondGatewayAddress);
    this.#faults = new RoomFaults(world, seed, parts, this.#secondGateway);
  }

  /** Must finish before any other client calls. */
  async prepare(): Promise<void> {
    this.#secondGateway.start();
    await new AclOperator(this.#world).createRules();
    await this.#backend.prepare(this.#seed);
  }

  start(): void {
    const visits = visitors.flatMap((subject) => gateways.map((gateway) => this.#keepVisiting(subject, gateway)));
    this.#running = Promise.all([this.#backend.run((subject, room) => this.#greet(subject, room)), ...visits]);
  }

  async passCalmPeriod(): Promise<void> {
    await this.#world.scheduler.time.pass(calmMs);
    this.#context.access.isCalm = false;
    this.#faults.start();
  }

  rest(): void {
    this.#isResting = true;
    this.#backend.rest();
    this.#faults.end();
    for (const page of this.#pages) this.#close(page);
  }

  /** A generator, because the second deadline counts from the end of the audit. The faults ended at `healedMs`. */
  *phases(healedMs: number): Generator<Phase> {
    const { time } = this.#world.scheduler;
    const phase = (name: string, withinMs: number, work: () => Promise<void>): Phase => ({
      name,
      withinMs: time.nowMs - healedMs + withinMs,
      begin: () => void work(),
      wants: () => (this.#parts.invariants.lost.size > 0 ? undefined : this.#wanted),
    });
    yield phase('rooms recover within a bounded time', auditedWithinMs, () => this.#audit());
    yield phase('erased records leave every disk', erasedWithinMs, () => this.#awaitErasure());
  }

  /** Each page overlaps the next, so that old tokens and feeds stay in use. */
  async #keepVisiting(subject: string, gateway: number): Promise<void> {
    const visits: Promise<void>[] = [];
    while (!this.#isResting) {
      visits.push(attempt(this.#world, 'rooms: visits', () => this.#visit(subject, gateway)));
      await this.#passUpTo(4_000, 4_000);
    }
    await Promise.all(visits);
  }

  async #visit(subject: string, gateway: number): Promise<void> {
    const random = this.#random;
    const token = await this.#backend.createToken(subject);
    if (this.#isResting) return;
    const page = new Page(this.#context, token, gateway);
    this.#pages.add(page);
    this.#world.scheduler.time.after(oneOf(random, [6_000, 6_000, 20_000]), () => this.#close(page));
    const repeat = async (what: string, pauseMaxMs: number, work: (room: string) => Promise<void>): Promise<void> => {
      while (this.#pages.has(page)) {
        await attempt(this.#world, what, () => work(oneOf(random, allRooms)));
        await this.#passUpTo(pauseMaxMs);
      }
    };
    const read = (room: string, followMs: number): Promise<void> => {
      const rooms = [...new Set([room, oneOf(random, [room, oneOf(random, allRooms)])])];
      return page.read({ rooms, limit: oneOf(random, [1, 4, 15]), pagesMax: 4, followMs });
    };
    await Promise.all([
      repeat('rooms: posts', 2_000, (room) => page.post(room)),
      repeat('rooms: short feeds', 2_000, (room) => read(room, random.next() * 2_000)),
      repeat('rooms: long feeds', 2_000, (room) => read(room, 20_000)),
      repeat('rooms: tables', 4_000, (room) => this.#openTitle(page, room)),
    ]);
  }

  /** A new member posts at once, when the gateways may not have its row yet. */
  #greet(subject: string, room: string): void {
    for (const page of this.#pages) {
      if (page.subject === subject) void attempt(this.#world, 'rooms: greetings', () => page.post(room));
    }
  }

  #openTitle(page: Page, room: string): Promise<void> {
    return page.openTitle(room, this.#backend.titles.get(room) ?? 0);
  }

  #close(page: Page): void {
    if (this.#pages.delete(page)) void page.close();
  }

  async #audit(): Promise<void> {
    const { world, access, ledger } = this.#context;
    const { seats } = this.#parts.brokers;
    this.#wanted = 'the backend or a page has a call in flight';
    await this.#running;
    await world.scheduler.time.pass(callsLastMs);
    this.#wanted = 'the messages cannot be scanned';
    await insist(world, async () => ledger.scanned(await this.#backend.scan()));
    access.isCalm = true;
    this.#wanted = 'a page gets neither its room nor a denial';
    await Promise.all([staff, ...visitors].flatMap((subject) => gateways.map((each) => this.#tryRooms(subject, each))));
    ledger.judgeReadings();
    world.counts.add('rooms: index files', seats.flatMap(({ memory }) => indexFilesOn(memory)).length);
    world.counts.add('rooms: compacted rows and titles', countCompacted(seats));
    this.#wanted = undefined;
  }

  async #awaitErasure(): Promise<void> {
    const { world, ledger } = this.#context;
    for (;;) {
      this.#wanted = findOnDisks(this.#parts.brokers.seats, ledger.erased);
      if (this.#wanted === undefined) break;
      await world.scheduler.time.pass(1_000);
    }
    world.counts.add('rooms: records erased from all disks', ledger.erased.length);
  }

  async #tryRooms(subject: string, gateway: number): Promise<void> {
    const world = this.#world;
    await insist(world, async () => {
      const page = new Page(this.#context, await this.#backend.createToken(subject), gateway);
      for (const room of allRooms) {
        try {
          await page.read({ rooms: [room], limit: 20, pagesMax: Number.POSITIVE_INFINITY, followMs: 0 });
          await this.#openTitle(page, room);
        } catch (error) {
          // The ledger has judged the denial.
          if (!isDomainError(error) || error.code !== 'UNAUTHORIZED') throw error;
        }
      }
    });
  }

  #passUpTo(spreadMs: number, leastMs = 0): Promise<void> {
    return this.#world.scheduler.time.pass(leastMs + this.#random.next() * spreadMs);
  }
}

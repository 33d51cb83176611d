/** Chooses a random round: which brokers lose power, in what way, when and how often, and when the power returns. */
import type { Random } from '@fleetmq/shared';
import { between } from '../chaos/fault.ts';

export interface PowerCut {
  /** The IDs of the brokers that lose power simultaneously. */
  readonly victims: readonly number[];
  /** Whether their links are cut too, so that peers do not see their connections close. */
  readonly isSilent: boolean;
}

/** A power cut and its timing. */
export interface Blow extends PowerCut {
  /** The delay before the cut, from the start of the round or from the previous cut. */
  readonly afterMs: number;
  /** The time from the cut to each victim's restart. */
  readonly outagesMs: readonly number[];
}

/** One or two cuts. The second comes before all replicas are back in sync, or even before the first victims restart. */
export interface Round {
  readonly blows: readonly Blow[];
  readonly isOverlapping: boolean;
}

export const cutKinds = ['one', 'two', 'all'] as const;
export type CutKind = (typeof cutKinds)[number];

/** Half of the cuts hit one broker, a quarter hit two, and a quarter hit all. */
const drawnKinds: readonly CutKind[] = ['one', 'one', 'two', 'all'];
const silentShare = 0.25;
const longShare = 0.2;
const secondShare = 0.3;

/** If `kind` is given, the round has a single cut of that kind. */
export function drawRound(brokers: readonly number[], random: Random, kind?: CutKind): Round {
  const first = drawBlow(brokers, random, kind ?? chooseOne(drawnKinds, random));
  const unharmed = brokers.filter((id) => !first.victims.includes(id));
  const isOverlapping = random.next() < 0.5 && unharmed.length > 0;
  const targets = isOverlapping ? unharmed : brokers;
  const kinds = drawnKinds.filter((each) => countOf(each, brokers) <= targets.length);
  const second = drawBlow(targets, random, chooseOne(kinds, random));
  const isDouble = random.next() < secondShare && kind === undefined;
  return isDouble ? { blows: [first, second], isOverlapping } : { blows: [first], isOverlapping: false };
}

function drawBlow(targets: readonly number[], random: Random, kind: CutKind): Blow {
  const count = countOf(kind, targets);
  const isSilent = random.next() < silentShare;
  // The controllers notice a long outage, but a short one ends before they do.
  const outageMaxMs = random.next() < longShare ? 4_000 : 400;
  return {
    victims: chooseSome(targets, count, random),
    isSilent,
    afterMs: between(random, 100, 900),
    outagesMs: Array.from({ length: count }, () => between(random, 0, outageMaxMs)),
  };
}

function countOf(kind: CutKind, brokers: readonly number[]): number {
  return kind === 'all' ? brokers.length : cutKinds.indexOf(kind) + 1;
}

function chooseOne<Value>(values: readonly Value[], random: Random): Value {
  return values[Math.floor(random.next() * values.length)] as Value;
}

export function kindOf({ victims }: PowerCut): CutKind {
  return cutKinds[Math.min(victims.length, cutKinds.length) - 1] as CutKind;
}

export function describeCut({ victims, isSilent }: PowerCut): string {
  const who = victims.length === 1 ? `broker ${victims[0]} loses its` : `brokers ${victims.join(', ')} lose their`;
  return `${who} power${isSilent ? ', in silence' : ''}`;
}

function chooseSome(all: readonly number[], count: number, random: Random): readonly number[] {
  const left = [...all];
  return Array.from({ length: count }, () => left.splice(Math.floor(random.next() * left.length), 1)[0] as number);
}

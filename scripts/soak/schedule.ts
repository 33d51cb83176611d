/**
 * Shares a time budget among the stages of a soak. Each stage gets its share of the time that is left when it starts, so
 * time that one stage overruns or does not use is spread over the later ones. A stage ends at its first failure.
 */
import type { Command, Outcome } from './command.ts';
import type { Stage } from './stages.ts';

export interface SoakPorts {
  readonly nowMs: () => number;
  readonly freshSeed: () => number;
  readonly run: (stage: Stage, command: Command) => Promise<Outcome>;
  readonly onStageStart: (stage: Stage, shareMs: number) => void;
  /** Ends the soak early. The interrupted run counts as neither passed nor failed. */
  readonly signal: AbortSignal;
}

export interface StageResult {
  readonly stage: Stage;
  /** In the unit of the stage. */
  readonly passed: number;
  readonly tookMs: number;
  readonly failed: (Outcome & { readonly command: Command }) | undefined;
}

export async function* runStages(
  stages: readonly Stage[],
  budgetMs: number,
  ports: SoakPorts,
): AsyncGenerator<StageResult> {
  const endMs = ports.nowMs() + budgetMs;
  let weightLeft = stages.reduce((sum, { weight }) => sum + weight, 0);
  for (const stage of stages) {
    if (ports.signal.aborted) return;
    const shareMs = (Math.max(0, endMs - ports.nowMs()) * stage.weight) / weightLeft;
    weightLeft -= stage.weight;
    ports.onStageStart(stage, shareMs);
    yield await runStage(stage, shareMs, ports);
  }
}

async function runStage(stage: Stage, shareMs: number, ports: SoakPorts): Promise<StageResult> {
  const startMs = ports.nowMs();
  const leftMs = (): number => startMs + shareMs - ports.nowMs();
  let passed = 0;
  let failed: StageResult['failed'];
  do {
    const command = stage.command(ports.freshSeed(), leftMs());
    const outcome = await ports.run(stage, command);
    if (ports.signal.aborted) break;
    if (outcome.failure === undefined) passed += stage.count?.(command, outcome.output) ?? 1;
    else failed = { ...outcome, command };
  } while (failed === undefined && leftMs() >= stage.runMsMin);
  return { stage, passed, failed, tookMs: ports.nowMs() - startMs };
}

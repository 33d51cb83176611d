/** `fleetmq controller`. */
import type { Admin } from '@fleetmq/client';
import { type ControllerStatus, ControllerStatusSchema } from '@fleetmq/gen/controller/admin';
import { DomainError } from '@fleetmq/shared';
import type { Address } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Cancelled, Unhealthy } from '../failure.ts';
import { say } from '../output/notices.ts';
import { plainOf, printOne, printRows } from '../output/print.ts';
import { type CommonOptions, pause, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { limitWait, type Wait } from '../wait-limit.ts';
import { controllerDetailColumns, lagOf } from './node-tables.ts';

export async function listControllers(terminal: Terminal, options: CommonOptions): Promise<void> {
  const controllers = await withClient(terminal, options, ({ admin }) => admin.listControllers());
  await printRows(terminal, options.output, controllers, controllerDetailColumns, (each) =>
    plainOf(ControllerStatusSchema, each),
  );
}

interface JoinOptions extends CommonOptions {
  readonly id?: number;
  readonly diskId?: string;
  /** False with `--no-wait`. */
  readonly wait: boolean;
}

export async function addController(
  terminal: Terminal,
  address: Address,
  options: JoinOptions & { readonly learner?: boolean },
): Promise<void> {
  await withClient(terminal, options, async ({ admin }) => {
    const id = await admin.addController(address, { ...identityIn(options), learnerOnly: options.learner ?? false });
    await limitWait(terminal, options, (wait) => awaitPromotion(wait, options, admin, id));
  });
}

export async function replaceController(
  terminal: Terminal,
  replacedId: number,
  address: Address,
  options: JoinOptions & DestructiveOptions,
): Promise<void> {
  const action = `replace controller ${replacedId}, whose data directory can then never rejoin`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    if (options.dryRun === true) await assertMember(admin, replacedId);
    if (!(await confirm(terminal, options, { action, plain: { controllerId: replacedId } }))) return;
    const id = await admin.replaceController(replacedId, address, identityIn(options));
    await limitWait(terminal, options, (wait) => awaitPromotion(wait, options, admin, id, replacedId));
  });
}

function identityIn({ id, diskId }: JoinOptions): { readonly id?: number; readonly diskId?: string } {
  return { ...(id !== undefined && { id }), ...(diskId !== undefined && { diskId }) };
}

/** Reports progress until the new controller has its final role and the one that it replaces is gone, then prints its status. */
async function awaitPromotion(
  { terminal, noteProgress }: Wait,
  options: JoinOptions,
  admin: Admin,
  id: number,
  replacedId?: number,
): Promise<void> {
  await say(terminal, options, `controller ${id} is a learner`);
  let reported = '';
  do {
    const controllers = await admin.listControllers();
    const find = (wanted: number | undefined): ControllerStatus | undefined =>
      controllers.find(({ controllerId }) => controllerId === wanted);
    const status = find(id);
    if (status === undefined) throw new Unhealthy(`controller ${id} was removed before it became a voter`);
    if (!options.wait || ((status.voter || !status.promoting) && find(replacedId) === undefined)) {
      const text = `controller ${id} is a ${status.voter ? 'voter' : 'learner'}`;
      await printOne(terminal, options.output, plainOf(ControllerStatusSchema, status), () => [text]);
      return;
    }
    noteProgress(`${status.voter} ${status.matchIndex}`);
    const line = `controller ${id}: ${lagOf(status, controllers)} entries behind${status.active ? '' : ', unreachable'}`;
    if (line !== reported) await say(terminal, options, line);
    reported = line;
  } while (await pause(terminal, 200));
  throw new Cancelled(`stopped waiting, but controller ${id} continues to catch up`, 'fleetmq controller status');
}

export async function removeController(
  terminal: Terminal,
  id: number,
  options: DestructiveOptions & { readonly force?: boolean },
): Promise<void> {
  const action = `remove controller ${id}, whose data directory can then never rejoin`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    if (options.dryRun === true) await assertMember(admin, id);
    if (!(await confirm(terminal, options, { action, plain: { controllerId: id } }))) return;
    await admin.removeController(id, { force: options.force ?? false });
    await sayDone(terminal, options, `removed controller ${id}`, { controllerId: id });
  });
}

async function assertMember(admin: Admin, id: number): Promise<void> {
  if ((await admin.listControllers()).some(({ controllerId }) => controllerId === id)) return;
  throw new DomainError('INVALID_REQUEST', `controller ${id} is not in the quorum`);
}

export async function transferController(
  terminal: Terminal,
  id: number | undefined,
  options: CommonOptions,
): Promise<void> {
  const leaderId = await withClient(terminal, options, ({ admin }) => admin.transferController(id));
  await printOne(terminal, options.output, { leaderId }, () => [`controller ${leaderId} leads`]);
}

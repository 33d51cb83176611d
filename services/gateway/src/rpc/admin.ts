/** AdminService: forwards every call to the controllers' leader. */
import type { DescMethodUnary, Message } from '@bufbuild/protobuf';
import type { HandlerContext, ServiceImpl } from '@connectrpc/connect';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { assert } from '@fleetmq/shared';
import { type AdminDeps, callAdmin } from '../shell/routing/admin-calls.ts';

export function adminRoutes(deps: AdminDeps): ServiceRoutes {
  const handlers = AdminService.methods.map((method) => {
    assert(method.methodKind === 'unary', `${method.name} is not unary and needs its own handler`);
    const forward = (
      request: Message,
      { signal, values, requestHeader, timeoutMs }: HandlerContext,
    ): Promise<Message> => {
      const header = (name: string): string | undefined => requestHeader.get(name) ?? undefined;
      return callAdmin(deps, method as DescMethodUnary, request, { signal, values, header, deadlineMs: timeoutMs() });
    };
    return [method.localName, forward];
  });
  return typedRoutes(AdminService, Object.fromEntries(handlers) as ServiceImpl<typeof AdminService>);
}

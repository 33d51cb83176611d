/** A bundler such as Next's can load several copies of the client, which then pass each other their objects. */

/**
 * Makes `instanceof` accept the instances of every copy's class with this name, which must never change. A subclass that does not call
 * this itself keeps the ordinary check.
 */
export function recognizeAcrossCopies(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`fleetmq.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, instance: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, instance);
      return typeof instance === 'object' && instance !== null && brand in instance;
    },
  });
}

import { given } from '../../api/given.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { isFound } from '../../api/refusals.ts';
import { type Binding, type BindingEnds, bind, bindingsBetween, sameArguments, unbind } from '../../api/topology.ts';

/** Returns the wanted bindings that are not among the current ones. */
export function lacking(current: readonly Binding[], wanted: readonly Binding[]): readonly Binding[] {
  const keyOf = (binding: Binding) =>
    JSON.stringify([binding.source, binding.destination_type, binding.destination, binding.routing_key]);
  const present = Map.groupBy(current, keyOf);
  return wanted.filter(
    (binding) =>
      !present.get(keyOf(binding))?.some((other) => sameArguments({ ...other.arguments }, { ...binding.arguments })),
  );
}

export async function addBinding(
  { api }: { readonly api: ManagementApi },
  vhost: string,
  binding: Binding,
): Promise<void> {
  const { routing_key, arguments: args } = given('binding', binding);
  await bind(api, endsOf(vhost, binding), { routing_key, arguments: { ...args } });
}

/** Makes a binding again, which moves it to the end of its hash ring. The exchange needs another binding meanwhile. */
export async function bindAgain(run: { readonly api: ManagementApi }, vhost: string, binding: Binding): Promise<void> {
  const ends = endsOf(vhost, binding);
  for (const { properties_key = '' } of await bindingsBetween(run.api, ends))
    await isFound(unbind(run.api, ends, properties_key));
  await addBinding(run, vhost, binding);
}

function endsOf(vhost: string, binding: Binding): BindingEnds {
  const { source, destination, destination_type } = given('binding', binding);
  return { vhost, source, destination, destination_type: destination_type === 'queue' ? 'queue' : 'exchange' };
}

// What a finished way leaves to the operator.

import type { ManagementApi } from '../../api/management-api.ts';
import { defaultQueueTypeOf, listVhosts } from '../../api/vhosts.ts';
import { joinNames } from '../../checks/finding.ts';
import { asUnknown } from '../../errors.ts';
import { relaxCheck } from '../../runs/migration/plan/client-checks.ts';
import { remainsHeading } from '../../runs/progress/outage-text.ts';
import type { Plan } from '../../runs/records/plan.ts';
import type { PolicyId, WayStep } from '../../runs/records/way.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { joinFirst } from '../../text/first-few.ts';

/** The last lines of a run, or undefined if nothing remains. */
export async function whatRemains(api: ManagementApi, { way, options }: Plan): Promise<string | undefined> {
  const steps = way?.steps ?? [];
  const files = steps.flatMap((step) => (step.state === 'relaxed-check' ? step.files : []));
  const { classic, quorum } = await laterTypes(api, steps);
  // `health` recognises a converted virtual host by the policy that the conversion wrote.
  const marked = steps.flatMap((step) => (step.state === 'migrate' && step.policies?.length ? step.vhost : []));
  const isMarked = classic.every((vhost) => marked.includes(vhost));
  const tasks = [
    files.length > 0 &&
      `Add ${files.join(', ')} to your configuration management, and to nodes that join later. The setting in it is ${relaxCheck}`,
    steps.some(({ state }) => state === 'shovel-plugin') &&
      'The upgrade enabled rabbitmq_shovel. Add it to enabled_plugins in your configuration management, or disable it.',
    options.put !== undefined && `Add ${options.put} to your configuration management: the nodes now have it.`,
    steps.some(({ state }) => state === 'policies') &&
      `Update the policies in your definitions and scripts. The upgrade ${policyChanges(steps, ['deleted', 'replaced', 'added'])}. To list them: ${commandToType('list_policies', [], { 'all-vhosts': true })}`,
    quorum.length > 0 && `Keep the default queue type quorum in your definitions of ${joinNames(quorum)}.`,
    classic.length > 0 &&
      `Queues that are declared from now on without a type have no replicas in ${joinNames(classic)}. Let applications declare them with x-queue-type quorum, or look for them after each release: ${isMarked ? commandToType('health') : commandToType('list_queues', ['name', 'type'], { 'all-vhosts': true })}`,
  ].filter(Boolean);
  return tasks.length === 0 ? undefined : lines(remainsHeading, ...tasks.map((task) => `  - ${task}`));
}

/** The virtual hosts whose mirroring ends, by the type of the queues that clients declare afterwards. */
export type LaterTypes = Readonly<Record<'classic' | 'quorum', readonly string[]>>;

/** `planned` has the types that a run will set. A virtual host whose type cannot be read is not taken for replicated. */
export async function laterTypes(
  api: ManagementApi,
  steps: readonly WayStep[],
  planned?: ReadonlyMap<string, string>,
): Promise<LaterTypes> {
  const names = [
    ...new Set(steps.flatMap((step) => (step.state === 'policies' ? step.policies : []).map(({ vhost }) => vhost))),
  ];
  const vhosts = (names.length > 0 && (await listVhosts(api).catch(asUnknown))) || [];
  const present = new Map(vhosts.map((vhost) => [vhost.name, defaultQueueTypeOf(vhost)]));
  const typeOf = (name: string) => planned?.get(name) ?? present.get(name) ?? 'classic';
  const withType = (type: string) => names.filter((name) => typeOf(name) === type);
  return { classic: withType('classic'), quorum: withType('quorum') };
}

/** `deletes ha-all in billing, shop; replaces limits in shop`. */
export function policyChanges(steps: readonly WayStep[], verbs: readonly [string, string, string]): string {
  const old = steps.flatMap((step) => (step.state === 'policies' ? step.policies : []));
  const added = [
    ...steps.flatMap((step) => (step.state === 'migrate' && step.policies) || []),
    ...old.flatMap(({ replacements, ...one }) =>
      replacements.filter((name) => name !== one.name).map((name) => ({ ...one, name })),
    ),
  ];
  const deleted = old.filter(({ name, replacements }) => !replacements.includes(name));
  return [deleted, old.filter((one) => !deleted.includes(one)), added]
    .flatMap((policies, index) => (policies.length === 0 ? [] : `${verbs[index]} ${policiesText(policies)}`))
    .join('; ');
}

function policiesText(policies: readonly PolicyId[]): string {
  const nameOf = ({ kind, name }: PolicyId) => (kind === 'policies' ? name : `operator policy ${name}`);
  const vhostsOf = (name: string) => policies.filter((one) => nameOf(one) === name).map(({ vhost }) => vhost);
  return joinFirst(
    [...new Set(policies.map(nameOf))].map((name) => `${name} (in ${joinNames(vhostsOf(name))})`),
    10,
  );
}

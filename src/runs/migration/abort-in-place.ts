import { deletePolicy, listPolicies } from '../../api/policies.ts';
import { isFound } from '../../api/refusals.ts';
import { joinNames, messageOf } from '../../checks/finding.ts';
import { asUnknown } from '../../errors.ts';
import type { ClosingWords } from '../engine/procedure.ts';
import { cleanUp } from './in-place.ts';
import type { MigrationRun } from './migration-run.ts';
import type { MigrationRunOptions } from './options.ts';
import { refusalReminder } from './plan/client-checks.ts';
import { inForm, replacedQueues, typesOf } from './plan/targets.ts';
import { migrationCommandLine } from './plan/vhost-plan.ts';
import { reopen } from './reopen.ts';

/** Says what an abort will do, before its question. */
export async function abortLines(run: MigrationRun): Promise<readonly string[]> {
  const { vhost, defaultQueueType } = run.record;
  const queues = replacedQueues(run.record);
  const converted = await convertedNames(run, 'name');
  const isMixed = converted.length > 0 && converted.length < queues.length;
  return [
    `Held messages return to their queues in ${vhost}, and then clients can connect again.`,
    ...(converted.length === 0 ? [] : [`These queues stay ${newForm(run)}: ${joinNames(converted)}`]),
    ...(isMixed && defaultQueueType === 'quorum'
      ? [
          `Until all queues are converted, a client that declares a converted queue without x-queue-type may get error 406. To avoid that: ${run.command('resume')}`,
        ]
      : []),
    ...(converted.length > 0 &&
    run.record.done.at(-1) === 'move-out' &&
    queues.some((queue) => typesOf(queue).to === 'quorum')
      ? [
          `A new quorum queue without messages or bindings may be only half declared. Unless the node tool confirms its leader, it ${run.record.command === undefined ? 'becomes classic' : 'gets its old type and arguments'} again.`,
        ]
      : []),
    'If a queue was partly emptied, its oldest messages return behind the others, and some may be duplicated.',
  ];
}

const newForm = ({ record }: MigrationRun): string => (record.command === undefined ? 'quorum queues' : 'changed');

const convertedNames = async (run: MigrationRun, ifUnlisted: 'wait' | 'name'): Promise<readonly string[]> =>
  inForm('new', run.record.queues, await run.queues(run.record.vhost, ifUnlisted)).map(({ name }) => name);

/** Reopens the virtual host with the queues in their present form, and ends the run. */
export async function abortInPlace(run: MigrationRun): Promise<ClosingWords> {
  const { api, record } = run;
  const { vhost, copies } = record;
  const queues = replacedQueues(record);
  const counts = await reopen(run);
  const converted = await convertedNames(run, 'wait');
  await run.always('clean-up', async () => {
    for (const { name, kind } of converted.length === 0 ? copies : []) {
      // Where operator policies are read-only, even the deletion of a missing one is refused.
      if (kind === 'policies' || (await listPolicies(api, vhost, kind)).some((policy) => policy.name === name))
        await isFound(deletePolicy(api, vhost, name, kind));
    }
    await cleanUp(run);
  });
  const isChange = record.command !== undefined;
  const types =
    converted.length === 0
      ? `no queue was ${isChange ? 'changed' : 'converted'}`
      : `these stay ${newForm(run)}: ${joinNames(converted)}`;
  const hints = [
    ...counts,
    ...(converted.length === 0 || isChange ? [] : await refusals(run, converted.length < queues.length)),
  ];
  return {
    message: `clients may use ${vhost}, the messages are in their queues, and ${types}`,
    ...(hints.length > 0 && { hint: hints.join('\n') }),
  };
}

/** Names the declarations that the converted queues refuse, and the remedies. */
async function refusals({ engine, record }: MigrationRun, isPartial: boolean): Promise<readonly string[]> {
  const { vhost, defaultQueueType } = record;
  const unknown = [`It was not checked whether the quorum queues of ${vhost} accept a declaration without a type.`];
  const lines = (await refusalReminder(engine.cluster, [vhost]).catch(asUnknown))?.map(messageOf) ?? unknown;
  if (lines.length === 0 || !isPartial || defaultQueueType !== 'quorum') return lines;
  const { migration }: MigrationRunOptions = engine.plan.options;
  const again = migrationCommandLine({ ...migration, vhost });
  return [...lines, `Converting the remaining classic queues also ends the refusals: ${again}`];
}

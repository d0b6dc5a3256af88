import { path } from '../../api/management-api.ts';
import { listParameters, type Parameter } from '../../api/parameters.ts';
import { isFound } from '../../api/refusals.ts';
import { asRecord } from '../../api/shapes.ts';
import { CliError, Locked } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import type { MigrationRun } from './migration-run.ts';
import { isTemporary } from './plan/record.ts';

/** After Ctrl-C, shovels get this many ms to empty their queues, because deleting a busy one duplicates messages. */
const graceMs = 5000;
/** A shovel whose target does not answer can hang in its deletion, and then blocks that of all others. */
const deadline = 15_000;

/** Deletes the shovels of a run that stops, also after Ctrl-C. Warns of those that remain. Throws only Locked. */
export async function endShovels(run: MigrationRun): Promise<void> {
  const { api, engine, record } = run;
  let left: readonly Parameter[] | undefined;
  try {
    left = (await listParameters(api)).filter(
      (one) => one.component === 'shovel' && isTemporary(one) && [record.vhost, record.into].includes(one.vhost),
    );
    const [first] = left;
    if (first === undefined) return;
    const sources = left.map(({ value }) => String(asRecord(value)['src-queue']));
    const isBusy = async () => {
      const queues = await run.queues(first.vhost, 'name');
      return sources.some((name) => queues.get(name)?.messages !== 0);
    };
    const end = engine.clock.now() + (engine.signal.aborted ? graceMs : 0);
    while (engine.clock.now() < end && (await isBusy())) await engine.clock.sleep(250);
    if (await isBusy())
      run.warn('the run stops shovels that are still moving messages, so some messages may arrive twice');
    for (const { vhost = '', name = '' } of left) {
      await isFound(api.request('DELETE', path`parameters/shovel/${vhost}/${name}`, { deadline }));
      left = left.slice(1);
    }
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked) throw error;
    const commands = (left ?? []).map(
      ({ vhost, name = '' }) => `\n  ${commandToType('clear_parameter', ['shovel', name], { vhost })}`,
    );
    const advice = commands.length === 0 ? '' : `\nThe next resume or abort deletes them. To do it now:`;
    run.warn(
      `shovels of this run may still move messages, because they could not be deleted: ${error.message}${advice}${commands.join('')}`,
    );
  }
}

import type { ManagementApi } from '../api/management-api.ts';
import { getOverview, identityColumns } from '../api/overview.ts';
import { listPolicies, type PolicyDefinition } from '../api/policies.ts';
import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { allowsFallback } from '../cluster/fallback.ts';
import { DataError } from '../errors.ts';
import type { Term } from '../format/erlang/term.ts';
import { nothing, type Result } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { andMore } from '../text/first-few.ts';
import { findRefusals } from '../versions/refusals/refusals.ts';
import type { DefinedObject } from './defined-objects.ts';
import { differenceJson, fieldsText, objectText, removalJson } from './differences.ts';
import { vhostKinds } from './document.ts';
import { findObstacles, type Obstacle, type Obstacles, obstacleText, refusalsText } from './import-obstacles.ts';
import { fetchBroker, fetchImportTarget, type ImportPreview, previewImport } from './import-preview.ts';
import { jsonPieces, LazyList, writePieces } from './lazy-list.ts';
import { isOwnObject } from './own-objects.ts';
import type { PlacedDefinitions } from './placement.ts';
import { type PolicyContext, previewPolicy } from './single-policy.ts';
import type { StaleBindings } from './stale-bindings.ts';
import { scopeOfImport } from './vhost-scope.ts';

interface DryRunImportOptions {
  readonly signal: AbortSignal;
  readonly version: string;
  readonly json: boolean;
  /** Also exit with 69 if an object would be missing or differ from the file after the import. */
  readonly verify: boolean;
  /** The virtual host would keep another default queue type than the file has. */
  readonly keepsQueueType?: boolean;
  /** With --prune or --prune-bindings. */
  readonly findStale?: (() => Promise<StaleBindings>) | undefined;
}

interface Report extends ImportPreview, Obstacles {
  readonly stale?: StaleBindings | undefined;
  /** The virtual hosts in which `stays` were counted. Undefined for the whole cluster. */
  readonly scope?: readonly string[] | undefined;
}

/** A report with more lines is streamed instead of being built in memory for a formatter. */
const maxFormattedLines = 50_000;

/** Previews an import, changing nothing. Exits with 69 if it would fail. */
export async function dryRunImport(
  api: ManagementApi,
  { objects, vhost }: PlacedDefinitions,
  { signal, version, json, verify, keepsQueueType, findStale }: DryRunImportOptions,
): Promise<Result> {
  const scope = scopeOfImport({ objects, vhost });
  const [current, broker, stale] = await Promise.all([
    fetchImportTarget(api, objects, { signal, scope }),
    fetchBroker(api, version),
    findStale?.(),
  ]);
  const obstacles = findObstacles(current, objects, broker);
  const preview = previewImport(current, objects, obstacles.excludes);
  const pruned = new Set(stale?.removable.map(objectText));
  const inScope = new Set<string | undefined>(scope);
  const isCounted = (object: DefinedObject) =>
    !scope || (inScope.has(object.vhost) && vhostKinds.includes(object.kind));
  const stays = preview.stays.filter(
    (object) =>
      isCounted(object) &&
      !isOwnObject(object.kind, object.record) &&
      !(pruned.size > 0 && pruned.has(objectText(object))),
  );
  const report = { ...preview, ...obstacles, stale, scope, stays, left: stays.length };
  const fails =
    report.refused.length + (stale?.spared.length ?? 0) > 0 ||
    (verify && (keepsQueueType === true || report.kept.length + report.skipped.length > 0));
  if (!fails && objects.size - report.same <= maxFormattedLines) {
    if (!json) return { kind: 'value', value: [...dryRunLines(report)].join('').trimEnd() };
    const members = Object.entries(dryRunJson(report)).map(([key, member]) => [
      key,
      member instanceof LazyList ? [...member] : member,
    ]);
    return { kind: 'value', value: Object.fromEntries(members) as Term };
  }
  const exitCode = fails ? 69 : 0;
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      await writePieces(sink, json ? jsonPieces(dryRunJson(report)) : dryRunLines(report));
      return exitCode;
    },
    longReport: async () => ({ members: dryRunJson(report), exitCode }),
  };
}

/** Yields one line per object, then the totals. The obstacles come last, where the reader sees them. */
export function* dryRunLines(report: Report): Generator<string, void> {
  const { added, changed, kept, same, left, stays, refused, skipped, uncertain, stale, scope } = report;
  const line = (text: string) => `${visible(text)}\n`;
  for (const object of added) yield line(`+ ${objectText(object)}`);
  for (const { object, fields } of changed) yield line(`~ ${objectText(object)}: ${fieldsText(fields)}`);
  for (const object of stale?.removable ?? []) yield line(`- ${objectText(object)}`);
  const said = new Set(['']);
  for (const { object, harm } of stale?.spared ?? []) {
    const remedy = said.has(harm.remedy) ? '' : ` ${harm.remedy}`;
    said.add(harm.remedy);
    yield line(`! ${objectText(object)} would not be removed: ${harm.problem}.${remedy}`);
  }
  for (const { object, fields } of kept)
    yield line(`! ${objectText(object)} would not be changed: ${fieldsText(fields)}`);
  for (const obstacle of skipped) yield `! ${obstacleText(obstacle, 'would be skipped')}\n`;
  for (const obstacle of uncertain) yield `? ${obstacleText(obstacle, 'may not be imported')}\n`;
  for (const obstacle of refused) yield `x ${obstacleText(obstacle, 'would be refused')}\n`;
  const totals = [
    `${added.length} to add, ${changed.length} to change, ${same} unchanged`,
    ...(stale ? [`${stale.removable.length} to remove`] : []),
    ...(kept.length > 0 ? [`${kept.length} would still differ from the file`] : []),
    ...(skipped.length > 0 ? [`${skipped.length} would be skipped`] : []),
    ...(refused.length > 0 ? [`${refused.length} would be refused`] : []),
  ];
  if (left > 0) {
    const more = andMore(left - 5, ' ', ' (diff-definitions lists them)').join('');
    yield line(`Only in the cluster: ${stays.first(5).map(objectText).join(', ')}${more}.`);
  }
  const where = scope ? `In the virtual ${scope.length === 1 ? 'host' : 'hosts'} of the import, ` : '';
  yield `${totals.join('; ')}. ${where}${left} found only in the cluster would be kept.\n`;
  if (refused.length > 0) yield 'The import would fail at the first refused object and keep the objects before it.\n';
}

/** Returns the report for JSON output. Its lists are lazy. */
export function dryRunJson(report: Report): object {
  const { added, changed, kept, same, left, refused, skipped, uncertain, stale } = report;
  return {
    added: added.map((object) => differenceJson({ object, change: 'added', fields: [] })),
    changed: changed.map(differenceJson),
    kept: kept.map(differenceJson),
    same,
    left,
    refused: refused.map(obstacleJson),
    skipped: skipped.map(obstacleJson),
    uncertain: uncertain.map(obstacleJson),
    ...(stale && {
      pruned: stale.removable.map(removalJson),
      spared: stale.spared.map(sparedJson),
    }),
  };
}

export const sparedJson = ({ object: { kind, vhost, name }, harm }: StaleBindings['spared'][number]): object => ({
  kind,
  vhost,
  name,
  reasons: [harm],
});

const obstacleJson = ({ object: { kind, vhost, name }, refusals }: Obstacle): object => ({
  kind,
  ...(vhost !== undefined && { vhost }),
  name,
  reasons: refusals.map(({ rule, problem, remedy }) => ({ rule, problem, remedy })),
});

/** Checks a policy without setting it, and says what it would change. Throws DataError with the exit code that setting it would have. */
export async function dryRunPolicy(
  context: PolicyContext,
  kind: 'policies' | 'operator_policies',
  policy: PolicyDefinition,
): Promise<Result> {
  const {
    cluster: { api },
    args: { name },
    flags: { vhost },
    note,
  } = context;
  try {
    await mapNotFound(listPolicies(api, vhost), noSuchVhost(vhost));
    const doubt = await requireAcceptedPolicy(api, kind, { ...policy, name, vhost });
    if (doubt !== undefined) note(`Warning: ${doubt}`);
  } catch (error) {
    // The real run could still succeed through the node tool, whose dry run needs no broker.
    if (!allowsFallback(error)) throw error;
    note(`Warning: ${policySubject(kind, name)} was not checked: ${(error as Error).message}`);
    return nothing;
  }
  return previewPolicy(context, kind === 'policies' ? kind : 'operator-policies', policy);
}

const policySubject = (kind: string, name: string): string =>
  visible(`${kind === 'policies' ? 'policy' : 'operator policy'} ${name}`);

/** Throws DataError if the server would refuse the policy. Returns a sentence if it may. */
export async function requireAcceptedPolicy(
  api: ManagementApi,
  kind: 'policies' | 'operator_policies',
  policy: PolicyDefinition & { readonly name: string; readonly vhost: string },
): Promise<string | undefined> {
  const { rabbitmq_version: version = '' } = await getOverview(api, identityColumns);
  const refusals = findRefusals(kind, { ...policy }, await fetchBroker(api, version));
  const [subject, reasons] = [policySubject(kind, policy.name), visible(refusalsText(refusals))];
  if (refusals.some(({ effect }) => effect === 'refused'))
    throw new DataError(`RabbitMQ ${version} would refuse ${subject}`, { hint: reasons, exitCode: 69 });
  return refusals.length > 0 ? `RabbitMQ ${version} may refuse ${subject}: ${reasons}` : undefined;
}

import { exportDefinitions } from '../../api/definitions.ts';
import { parseJson, printJson } from '../../api/json.ts';
import type { RequestOptions } from '../../api/management-api.ts';
import { getFullOverview, putClusterName } from '../../api/overview.ts';
import { isFound } from '../../api/refusals.ts';
import { getCurrentUser, getUser, withPassword } from '../../api/users.ts';
import { joinNames } from '../../checks/finding.ts';
import { importedLinkVerdicts } from '../../checks/preflight/imported-links.ts';
import { importedPolicyVerdicts } from '../../checks/preflight/imported-policies.ts';
import { uncheckedBlocker, type Verdict, warning } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { importWithoutGrants } from '../../definitions/import.ts';
import { parseDefinitions, textSource } from '../../definitions/read-definitions.ts';
import { describeUnknownNames } from '../../definitions/unknown-names.ts';
import { CheckFailed, CliError, NotFound, Unavailable } from '../../errors.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { awaitSeenByAll } from '../../runs/membership/agreement.ts';
import { joiningNodeContext } from '../../runs/membership/rollback.ts';
import { applyOverrides } from '../../runs/planning/preflight.ts';
import { installsFirstNode, type Plan } from '../../runs/records/plan.ts';
import { recordMembershipSummary, release } from '../../runs/steps/after-nodes.ts';
import { verify } from '../../runs/steps/verify.ts';
import { commandToType } from '../../text/advice.ts';
import { addNode } from '../add-node/procedure.ts';
import {
  applyGuestAction,
  changesPassword,
  ensureAdministrator,
  findMissingDefinitions,
  guestNeedsChange,
  isAdministrator,
  type NewPasswords,
  newPasswords,
  readDefinitions,
} from './users-and-definitions.ts';

/** Joins all nodes to the first one, then applies the requested cluster setup. */
export const createCluster: Procedure<Plan> = {
  ...addNode,
  plan: async (cluster, runNodes, options) => {
    const { plan, verdicts } = await addNode.plan(cluster, runNodes, options);
    const [first] = runNodes.members;
    const toDo = first === undefined ? [] : await pendingSetupSteps(cluster, first, plan.options);
    const ofImport = toDo.includes('import') ? await checkImport(cluster, plan.options) : [];
    return { plan: { ...plan, toDo }, verdicts: [...verdicts, ...applyOverrides(ofImport, options)] };
  },
  before: async (engine) => {
    // Prompt for passwords now, not in the middle of the run.
    const { toDo = [], options } = engine.plan;
    const { admin } = options;
    const { api, awaitsInstall, nodes } = engine.cluster;
    const exists = async (name: string) =>
      awaitsInstall ? name === (await nodes[0]?.login?.username()) : isFound(getUser(api, name));
    if (admin !== undefined && !(await exists(admin))) await passwordsOf(engine).admin();
    if (toDo.includes('guest') && options.guest === 'change-password') await passwordsOf(engine).guest();
    if (!installsFirstNode(engine.plan)) await addNode.before(engine);
  },
  after: async (engine) => {
    const { clusterName, definitions, admin, guest = 'keep' } = engine.plan.options;
    const { api } = engine.cluster;
    if (clusterName !== undefined) await runClusterState(engine, 'name', () => putClusterName(api, clusterName));
    if (definitions !== undefined)
      await runClusterState(engine, 'import', (timeout) => importAndVerify(engine, definitions, timeout));
    if (admin !== undefined) {
      await runClusterState(engine, 'admin', () => ensureAdministrator(api, admin, passwordsOf(engine).admin));
    }
    await runClusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) await awaitSeenByAll(joiningNodeContext(engine, node), true);
      // A new first node has no previous state to compare with.
      if (!installsFirstNode(engine.plan)) await verify(engine, timeout);
      await recordMembershipSummary(engine);
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
    const [first] = engine.members;
    // Runs last and through the node tool, because rabbitctl may be logged in as guest.
    if (guest !== 'keep' && first !== undefined) {
      await runClusterState(engine, 'guest', () => applyGuestAction(first, guest, passwordsOf(engine).guest), false);
    }
  },
};

async function checkImport(cluster: Cluster, options: RunOptions): Promise<readonly Verdict[]> {
  const { definitions: file = '' } = options;
  const { objects, unknownNames = [] } = parseDefinitions(printJson(await readDefinitions(file)), file);
  const omitting = `To leave out shovels and upstreams, create the cluster without --definitions. Then: ${commandToType('import_definitions', [file], { 'omit-links': true })}`;
  return [
    ...describeUnknownNames(file, unknownNames).map(
      (problem): Verdict => ({ check: 'definitions', ...warning(problem) }),
    ),
    ...(await checkLockout(cluster, options)),
    // The first node keeps its queues.
    ...(cluster.awaitsInstall ? [] : await importedPolicyVerdicts(cluster, objects)),
    ...(await importedLinkVerdicts(cluster, objects, omitting)),
  ];
}

/** Blocks definitions that change the current user's password: the run could not release its lock. */
async function checkLockout(
  { api, awaitsInstall, nodes }: Cluster,
  { definitions = '' }: RunOptions,
): Promise<readonly Verdict[]> {
  try {
    const { name = '' } = awaitsInstall ? { name: await nodes[0]?.login?.username() } : await getCurrentUser(api);
    // A user that the run creates gets a new salt, so no file has its hash.
    const hash = awaitsInstall ? 'unknown' : (await withPassword(api, await getUser(api, name))).password_hash;
    if (!(await changesPassword(await readDefinitions(definitions), name, hash, nodes[0]?.login))) return [];
    const problem = `${definitions} changes the password of the logged-in user ${name}`;
    const advice = 'remove the user from the file, or log in as another administrator';
    return [{ check: 'definitions', level: 'blocker', problem, separator: ': ', advice }];
  } catch (error) {
    // A user from another auth backend has no password here.
    if (error instanceof NotFound) return [];
    if (error instanceof Unavailable) return [{ check: 'definitions', ...uncheckedBlocker(error) }];
    throw error;
  }
}

const passwords = new WeakMap<Engine, NewPasswords>();

function passwordsOf(engine: Engine): NewPasswords {
  return passwords.getOrInsertComputed(engine, () => newPasswords(engine));
}

/**
 * Imports the definitions and verifies them, because the server stops at an object that it rejects and skips existing
 * ones. Throws CheckFailed with the objects that differ from the file.
 */
async function importAndVerify({ cluster, emit, signal }: Engine, file: string, timeout: number): Promise<void> {
  const limits = { deadline: timeout * 1000, signal };
  const wanted = await readDefinitions(file);
  if (findMissingDefinitions(wanted, await fetchCurrentDefinitions(cluster, limits)).length === 0) return;
  const text = printJson(wanted);
  const { objects } = parseDefinitions(text, file);
  const warn = (message: string) => emit({ event: 'warning', message });
  await importWithoutGrants(cluster.api, { source: textSource(file, text), objects, warn, ...limits });
  const missing = findMissingDefinitions(wanted, await fetchCurrentDefinitions(cluster, limits));
  if (missing.length === 0) return;
  throw new CheckFailed(`definitions from ${file} are missing or different in the cluster: ${joinNames(missing)}`, {
    hint: 'The server does not change an existing object with different properties: delete it, or remove it from the file.',
  });
}

/**
 * Returns the setup steps still needed once all nodes have joined. Changes nothing. Throws DataError for an invalid
 * definitions file.
 */
async function pendingSetupSteps(
  cluster: Cluster,
  first: QueryableMember,
  options: RunOptions,
): Promise<readonly ClusterState[]> {
  const { clusterName, definitions, admin, guest = 'keep' } = options;
  const wanted = definitions === undefined ? undefined : await readDefinitions(definitions);
  const steps: readonly (readonly [ClusterState, boolean, () => Promise<boolean>])[] = [
    ['name', clusterName !== undefined, async () => (await getFullOverview(cluster.api)).cluster_name !== clusterName],
    [
      'import',
      wanted !== undefined,
      async () => findMissingDefinitions(wanted ?? {}, await fetchCurrentDefinitions(cluster)).length > 0,
    ],
    ['admin', admin !== undefined, async () => !(await isAdministrator(cluster.api, admin ?? ''))],
    ['guest', guest !== 'keep', () => guestNeedsChange(first, guest)],
  ];
  const found = await Promise.all(
    steps.map(async ([state, isRequested, isPending]) =>
      isRequested && (cluster.awaitsInstall || (await pendingOnError(isPending))) ? [state] : [],
    ),
  );
  return found.flat();
}

/** Returns the current definitions. Throws API errors. */
async function fetchCurrentDefinitions(
  { api }: Cluster,
  limits: RequestOptions = {},
): Promise<Readonly<Record<string, unknown>>> {
  const chunks = await Array.fromAsync(exportDefinitions(api, undefined, limits));
  return parseJson(Buffer.concat(chunks).toString(), true) as Readonly<Record<string, unknown>>;
}

/** Treats the step as pending if the query fails; the checks report the cause. */
async function pendingOnError(isPending: () => Promise<boolean>): Promise<boolean> {
  try {
    return await isPending();
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return true;
  }
}

import { CheckFailed, NotFound } from '../errors.ts';
import { ApiRefused, ApiUnavailable } from './errors.ts';
import type { Given } from './given.ts';
import { type JsonCommandArgument, parseObjectArgument } from './json.ts';
import { type ManagementApi, path } from './management-api.ts';
import { isFound } from './refusals.ts';
import { expectList, expectObject } from './shapes.ts';
import { getVhost } from './vhosts.ts';

/** User policies, or the operator policies that limit them. */
export type PolicyKind = 'policies' | 'operator-policies';

export interface Policy {
  readonly vhost?: string;
  readonly name?: string;
  readonly pattern?: string;
  /** `all`, `queues`, `exchanges`, `classic_queues`, `quorum_queues`, `streams`. */
  readonly 'apply-to'?: string;
  readonly priority?: number;
  readonly definition?: Readonly<Record<string, unknown>>;
}

/** The PUT body for a policy. The server would replace an omitted field with its default. */
export interface PolicyDefinition {
  readonly pattern: string;
  readonly definition: Readonly<Record<string, unknown>>;
  readonly priority: number;
  readonly 'apply-to': string;
}

export type WholePolicy = Given<'policy', Policy>;

export const policyBody = ({ pattern, definition, priority, 'apply-to': applyTo }: WholePolicy): PolicyDefinition => ({
  pattern,
  definition,
  priority,
  'apply-to': applyTo,
});

/**
 * Lists the policies of one virtual host, or of all visible to the user. Throws NotFound if the virtual host does not
 * exist.
 */
export async function listPolicies(
  api: ManagementApi,
  vhost?: string,
  kind: PolicyKind = 'policies',
): Promise<readonly Policy[]> {
  return expectList(api, await api.request('GET', vhost === undefined ? path`${kind}` : path`${kind}/${vhost}`));
}

/** Throws NotFound when there is no such policy or virtual host. */
export async function getPolicy(api: ManagementApi, vhost: string, name: string, kind: PolicyKind): Promise<Policy> {
  return expectObject(api, await api.request('GET', path`${kind}/${vhost}/${name}`));
}

/**
 * Creates or replaces a policy. Throws DataError with the server's reason for a rejected definition, or NotFound if the
 * virtual host does not exist.
 */
export async function putPolicy(
  api: ManagementApi,
  vhost: string,
  name: string,
  policy: PolicyDefinition,
  kind: PolicyKind = 'policies',
): Promise<void> {
  await explainPolicyError(api, vhost, api.request('PUT', path`${kind}/${vhost}/${name}`, { body: policy }), kind);
}

/** Throws NotFound when there is no such policy or virtual host. */
export async function deletePolicy(
  api: ManagementApi,
  vhost: string,
  name: string,
  kind: PolicyKind = 'policies',
): Promise<void> {
  await explainPolicyError(api, vhost, api.request('DELETE', path`${kind}/${vhost}/${name}`), kind);
}

/** Translates the errors that are specific to operator policies. */
async function explainPolicyError(
  api: ManagementApi,
  vhost: string,
  request: Promise<unknown>,
  kind: PolicyKind,
): Promise<void> {
  try {
    await request;
  } catch (cause) {
    if (kind === 'policies') throw cause;
    if (cause instanceof ApiRefused && cause.status === 405) {
      throw new CheckFailed(cause.message, {
        hint: 'If management.restrictions.operator_policy_changes.disabled is set on the server, only rabbitmqctl on the node can change operator policies.',
        cause,
      });
    }
    // 4.0.5 answers HTTP 500 for a missing virtual host.
    const crashed = cause instanceof ApiUnavailable && cause.why === 'server';
    if (!crashed || (await isFound(getVhost(api, vhost)))) throw cause;
    throw new NotFound(`Virtual host '${vhost}' does not exist`, { cause });
  }
}

interface PolicyCommandLine {
  readonly args: {
    readonly pattern: string;
    readonly definition: JsonCommandArgument;
  };
  readonly flags: { readonly priority: number; readonly 'apply-to': string | undefined };
}

/**
 * Builds the policy from the command line. Throws DataError (69) if the definition is not a JSON object; rabbitmqctl
 * crashes on other JSON.
 */
export function parsePolicy({ args: { pattern, definition }, flags }: PolicyCommandLine): PolicyDefinition {
  return {
    pattern,
    definition: parseObjectArgument(definition, 'definition'),
    priority: flags.priority,
    'apply-to': flags['apply-to'] ?? 'all',
  };
}

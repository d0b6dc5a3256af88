import { type Connection, connectionItems } from '../../api/connections.js';
import type { ManagementApi } from '../../api/management-api.js';
import { asRecord } from '../../api/shapes.js';
import { findMirroringPolicies, gainWarnings } from '../../definitions/mirroring-policies.js';
import { type CliError, TimedOut, Unavailable } from '../../errors.js';
import { compareVersions, type Feature, gainsFeature, hasFeature } from '../../versions/capabilities.js';
import { findNewRefusals } from '../../versions/refusals/refusals.js';
import { changedDefinitions } from '../changed-definitions.js';
import { joinNames } from '../finding.js';
import { judgeDefinitions, refusableKinds } from '../live-definitions.js';
import { askEach } from '../node-queries.js';
import { type MemberSurvey, sourceVersion, targetVersion } from '../survey/survey.js';
import { answeringMembers, type Check, type RunFinding, toVerdicts, uncheckedBlocker } from './verdict.js';

/** Blocks for connected clients that the target refuses, and warns about those that it treats differently. */
export const clients: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || to === undefined || via === undefined) return [];
  const changes = clientChangesBetween(from, to);
  if (changes.length === 0) return [];
  const { found } = await askEach([via], (member) => affectedClients(member, changes), unchecked);
  return toVerdicts('clients', found, `no connected client has a known problem with ${to}`);
};

/** Blocks for definitions that clients could not declare again, and warns about those that the target treats differently. */
export const declarations: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || to === undefined || via === undefined || from === to) return [];
  const ask = async ({ member }: MemberSurvey) => {
    const [refused, changed] = await Promise.all([
      judgeDefinitions(
        member.node.api,
        refusableKinds(from, to),
        // The check `deprecated-features` reports the refusals that a setting lifts.
        (kind, object) =>
          findNewRefusals(kind, object, { version: from }, { version: to }).filter(
            ({ feature }) => feature === undefined,
          ),
        survey.isGoneByThen,
      ),
      changedDefinitions(member.node.api, from, to),
    ]);
    const hasMirroring = refused.some(({ rule }) => rule === 'mirroring');
    const gains = hasMirroring ? gainWarnings(await findMirroringPolicies(member.node.api, from)) : [];
    const problems = refused.map(({ rule, effect, objects, problem, remedy }) => {
      const message = `${to} ${effect === 'uncertain' ? 'may refuse' : 'refuses'} to declare ${objects}: ${problem}. ${remedy}`;
      if (effect === 'uncertain') return warning(message);
      if (rule !== 'mirroring') return blocker(message);
      // The check `deprecated-features` blocks for mirroring where the broker can report it.
      return hasFeature(from, 'deprecated_features') ? warning(message) : blocker(message);
    });
    const changes = changed.map(({ problem, objects }) => `${problem}. Check ${objects}`);
    return [...problems, ...[...gains, ...changes].map(warning)];
  };
  const { found } = await askEach([via], ask, unchecked);
  return toVerdicts(
    'declarations',
    found,
    `no queue, policy or binding has a known problem with ${to}`,
    survey.queues !== undefined,
  );
};

/** A request that got no answer may hide a refusal. A server that refuses the request, as without statistics, always will. */
const unchecked = (_: MemberSurvey, error: CliError): RunFinding =>
  error instanceof Unavailable || error instanceof TimedOut
    ? { ...uncheckedBlocker(error), override: 'refused-clients' }
    : { ...uncheckedBlocker(error), level: 'warning' };

interface ClientChange {
  readonly comesWith: Feature;
  readonly affects: (connection: Connection) => boolean;
  readonly problem: string;
  /** The affected clients cannot connect. */
  readonly refuses?: true;
}

export const clientChangesBetween = (from: string, to: string): readonly ClientChange[] =>
  clientChanges.filter(({ comesWith }) => gainsFeature(from, to, comesWith));

const clientChanges: readonly ClientChange[] = [
  {
    comesWith: 'minimum_frame_of_8192',
    affects: hasSmallFrames,
    refuses: true,
    problem:
      'clients with a frame_max below 8192, the default of amqplib before 0.10.7, cannot connect any more: upgrade them or raise their frame_max (release notes 4.1.0)',
  },
  {
    comesWith: 'amqp10_transient_by_default',
    affects: speaksAmqp10,
    problem:
      'AMQP 1.0 messages without a header section are not durable any more: make sure that publishers set durable (release notes 4.2.0)',
  },
];

function speaksAmqp10({ protocol = '' }: Connection): boolean {
  return /AMQP 1[-.]0/.test(protocol);
}

export const oldAddressesText = 'RabbitMQ 3 has only the old AMQP 1.0 addresses, such as /queue/NAME';

/** Names the clients that certainly use amqp_address_v1. From 4.0 on, only the logs show its use. Throws API errors. */
export async function oldAddressClients(api: ManagementApi, version: string): Promise<readonly string[]> {
  if (hasFeature(version, 'native_amqp10')) return [];
  const { groups } = await findAffectedClients(api, [{ affects: speaksAmqp10 }]);
  return groups.flatMap(({ names }) => [...names]);
}

/** An old amqplib keeps working if the application has raised its frame_max. */
function hasSmallFrames({ protocol = '', frame_max: size, client_properties: properties }: Connection): boolean {
  if (!protocol.startsWith('AMQP 0')) return false;
  if (typeof size === 'number') return size > 0 && size < 8192;
  const { product, version } = asRecord(properties);
  return product === 'amqplib' && compareVersions(String(version), '0.10.7') < 0;
}

const columns = ['name', 'user', 'peer_host', 'protocol', 'frame_max', 'client_properties'];

async function affectedClients(
  { member }: MemberSurvey,
  changes: readonly ClientChange[],
): Promise<readonly RunFinding[]> {
  const { groups, undescribed } = await findAffectedClients(member.node.api, changes);
  return groups.flatMap(({ problem, refuses, names }) => {
    if (names.size > 0) return [(refuses ? blocker : warning)(`${problem}. Connected now: ${joinNames([...names])}`)];
    return undescribed === 0
      ? []
      : [warning(`${problem}. The server has no details on ${undescribed} of its connections`)];
  });
}

/** Returns each change with the names of its clients, and counts the connections without details. Throws API errors. */
export async function findAffectedClients<Change extends Pick<ClientChange, 'affects'>>(
  api: ManagementApi,
  changes: readonly Change[],
) {
  const groups = changes.map((change) => ({ ...change, names: new Set<string>() }));
  let undescribed = 0;
  for await (const connections of connectionItems(api, columns)) {
    for (const connection of connections) {
      if (connection.protocol === undefined) undescribed++;
      for (const { affects, names } of groups) if (affects(connection)) names.add(clientName(connection));
    }
  }
  return { groups, undescribed };
}

function clientName({ name, user, peer_host: host, client_properties: properties }: Connection): string {
  const { product, version } = asRecord(properties);
  const library = [product, version].filter((part) => typeof part === 'string').join(' ');
  return `${user} from ${host ?? name}${library && ` (${library.slice(0, 60)})`}`;
}

const warning = (message: string): RunFinding => ({ level: 'warning', message });

const blocker = (message: string): RunFinding => ({ level: 'blocker', override: 'refused-clients', message });

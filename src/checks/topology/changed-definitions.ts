import type { Fields } from '../../api/definitions.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { asRecord } from '../../api/shapes.ts';
import { type Feature, gainsFeature } from '../../versions/capabilities.ts';
import { judgeDefinitions, type LiveKind, queuesAndPolicies } from './live-definitions.ts';

/** Finds the objects that `to` still accepts, but treats differently than `from`. Throws API errors. */
export function changedDefinitions(api: ManagementApi, from: string, to: string) {
  const entered = definitionChanges.filter(({ comesWith }) => gainsFeature(from, to, comesWith));
  return judgeDefinitions(api, [...new Set(entered.flatMap(({ kinds }) => kinds))], (kind, object) =>
    entered.filter(({ kinds, affects }) => kinds.includes(kind) && affects(object)),
  );
}

interface Change {
  readonly comesWith: Feature;
  readonly kinds: readonly LiveKind[];
  readonly affects: (object: Fields) => boolean;
  readonly problem: string;
}

/** Source: release notes 4.0.1 and 4.3.0. */
export const definitionChanges: readonly Change[] = [
  {
    comesWith: 'links_verify_tls_peers',
    kinds: ['parameters'],
    affects: leavesVerificationOpen,
    problem:
      'with Erlang 26, shovels and federation verify TLS peers: amqps URIs need cacertfile or verify=verify_none',
  },
  {
    comesWith: 'ignores_published_x_death',
    kinds: queuesAndPolicies,
    affects: (object) =>
      'x-dead-letter-exchange' in asRecord(object.arguments) || 'dead-letter-exchange' in asRecord(object.definition),
    problem: 'republishing a message resets its x-death count, so a retry loop may never end',
  },
  {
    comesWith: 'consumer_timeout_only_of_quorum',
    kinds: ['policies'],
    affects: (policy) => 'consumer-timeout' in asRecord(policy.definition) && policy['apply-to'] !== 'quorum_queues',
    problem: 'consumer-timeout no longer applies to classic queues and streams',
  },
];

function leavesVerificationOpen({ value }: Fields): boolean {
  // The value of a set of upstreams is a list, and each key may have several URIs.
  const uris = [value].flat().flatMap((link) => ['uri', 'src-uri', 'dest-uri'].flatMap((key) => asRecord(link)[key]));
  return uris.some((uri) => /^amqps:/i.test(String(uri)) && !/[?&]verify=/.test(String(uri)));
}

import type { Fields } from '../api/definitions.js';
import type { ManagementApi } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import { entersSpan, type VersionSpan } from '../versions/upgrade-path.js';
import { judgeDefinitions, type LiveKind, queuesAndPolicies } from './live-definitions.js';

/** Finds the objects that `to` still accepts, but treats differently than `from`. Throws API errors. */
export function changedDefinitions(api: ManagementApi, from: string, to: string) {
  const entered = changes.filter((change) => entersSpan(change, from, to));
  return judgeDefinitions(api, [...new Set(entered.flatMap(({ kinds }) => kinds))], (kind, object) =>
    entered.filter(({ kinds, affects }) => kinds.includes(kind) && affects(object)),
  );
}

interface Change extends VersionSpan {
  readonly kinds: readonly LiveKind[];
  readonly affects: (object: Fields) => boolean;
  readonly problem: string;
}

/** Source: release notes 4.0.1 and 4.3.0. */
const changes: readonly Change[] = [
  {
    // The notes of 4.0 list this change, but it comes with Erlang 26, which 3.13 already needs.
    ...{ since: '3.13.0', kinds: ['parameters'], affects: leavesVerificationOpen },
    problem:
      'with Erlang 26, shovels and federation verify TLS peers: amqps URIs need cacertfile or verify=verify_none',
  },
  {
    ...{ since: '4.0.0', kinds: queuesAndPolicies },
    affects: (object) =>
      'x-dead-letter-exchange' in asRecord(object.arguments) || 'dead-letter-exchange' in asRecord(object.definition),
    problem: 'republishing a message resets its x-death count, so a retry loop may never end',
  },
  {
    ...{ since: '4.3.0', kinds: ['policies'] },
    affects: (policy) => 'consumer-timeout' in asRecord(policy.definition) && policy['apply-to'] !== 'quorum_queues',
    problem: 'consumer-timeout no longer applies to classic queues and streams',
  },
];

function leavesVerificationOpen({ value }: Fields): boolean {
  // The value of a set of upstreams is a list, and each key may have several URIs.
  const uris = [value].flat().flatMap((link) => ['uri', 'src-uri', 'dest-uri'].flatMap((key) => asRecord(link)[key]));
  return uris.some((uri) => /^amqps:/i.test(String(uri)) && !/[?&]verify=/.test(String(uri)));
}

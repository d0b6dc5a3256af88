import { get, put, type Row, remove } from '../row.ts';

const definitions = {
  'policies/%2F/only-mirrors': { 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' },
  'policies/%2F/mirrors-and-limit': { 'ha-mode': 'all', 'max-length': 5 },
  'policies/%2F/only-limit': { 'max-length': 5 },
  'operator-policies/%2F/mirrors': { 'ha-mode': 'all', 'max-length': 9 },
};

const withPolicies = (tool: NonNullable<Row['tool']>, ...argv: string[]): Row => ({
  ...{ tool, argv, name: `${argv.join(' ')} with mirroring policies`, since: '3.13.0', until: '4.0.0' },
  setup: Object.entries(definitions).map(([path, definition]) =>
    put(path, { pattern: '^mirror-', 'apply-to': 'queues', priority: 3, definition }),
  ),
  probes: [get('policies'), get('operator-policies'), ...Object.keys(definitions).map(remove)],
  unordered: true,
  ...(argv[0]?.startsWith('check_') && { code: 69 }),
});

/** The commands that work only on 3.13, where they have something to report. */
export const mirroringPolicyRows: readonly Row[] = [
  ...[
    'check_if_any_deprecated_features_are_used',
    'check_if_cluster_has_classic_queue_mirroring_policy',
    'list_policies_with_classic_queue_mirroring',
    'list_operator_policies_with_classic_queue_mirroring',
  ].flatMap((name) => [
    withPolicies('rabbitmq-diagnostics', name),
    withPolicies('rabbitmq-diagnostics', name, '--formatter', 'json'),
  ]),
  withPolicies('rabbitmqctl', 'list_deprecated_features', '--used', 'name'),
  { ...withPolicies('rabbitmqctl', 'remove_classic_queue_mirroring_from_policies'), code: 0 },
];

import { describe, expect, it } from 'vitest';
import { findCommand } from '../../src/cli/parsing/command-table.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { run, table } from './world.ts';

/** What people type out of habit, and what the refusal must name. */
const guesses: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  rabbitmqadmin: {
    'list queues': "'list_queues'",
    'list nodes': "'list_nodes'",
    'nodes list': "'list_nodes'",
    'list consumers': "'list_consumers'",
    'show overview': "'cluster_status'",
    'show queue orders': "'describe-queue'",
    'queues show --name orders': "'describe-queue'",
    'get queue=orders': "'get_messages'",
    'declare queue name=orders': "'declare_queue'",
    'purge queue name=orders': "'purge_queue'",
    'publish routing_key=orders payload=hi': "'publish_message'",
    'list_queues -V shop': '--vhost',
  },
  kubectl: {
    'get queues': "'list_queues'",
    'get queues -A': "'list_queues'",
    'get nodes': "'list_nodes'",
    'get pods': "'list_nodes'",
    'get namespaces': "'list_vhosts'",
    'get events': "'consume_event_stream'",
    'describe queue orders': "'describe-queue'",
    'describe orders': "'describe-queue'",
    'describe queue/orders': "'describe-queue'",
    'describe node rabbit@mq1': "'status'",
    'describe exchange events': "'describe-exchange'",
    'logs rabbit@mq1': "'log_tail'",
    'logs -f': "'log_tail_stream'",
    'log_tail -f': 'rabbitctl log_tail_stream',
    'log_tail --tail 20': '--number?',
    'top nodes': "'watch'",
    'apply -f definitions.json': "'import_definitions'",
    'import_definitions -f definitions.json': 'Pass the file as an argument',
    'diff -f definitions.json': "'diff-definitions'",
    'create queue orders': "'declare_queue'",
    'delete queue orders': "'delete_queue'",
    'edit policy limit': "'update_policy'",
    'patch policy limit': "'update_policy'",
    'cordon rabbit@mq1': "'drain-node'",
    'uncordon rabbit@mq1': "'revive'",
    'rollout restart': "'rolling-restart'",
    'rollout status': "'rolling-restart status'",
    'scale --replicas 5': "'add-node'",
    'cluster-info': "'cluster_status'",
    'config get-contexts': "'list_clusters'",
    'config use-context prod': "'use-cluster'",
    'config view': "'settings'",
    'list_queues -A': '--all-vhosts?',
    'status -A': '--all-nodes?',
    'list_queues --all-namespaces': '--all-vhosts?',
    'list_queues --namespace shop': '--vhost?',
    'list_queues --sort-by messages': '--sort?',
    'list_queues --no-headers': '--no-table-headers?',
    'list_queues -w': 'rabbitctl watch',
    'list_queues --context prod': '--cluster?',
    '--context prod list_queues': '--cluster?',
    '--namespace shop list_queues': '--vhost?',
    '--kubeconfig file list_queues': '--config?',
  },
  gh: {
    'queue list': "'list_queues'",
    'queue view orders': "'describe-queue'",
    'queue create orders': "'declare_queue'",
    'user list': "'list_users'",
    'auth login': "'connect'",
    'auth switch': "'use-cluster'",
    'auth status': "'settings'",
    'list_queues --jq .': '-o json',
    'list_queues -L 5': '--limit?',
    'list_queues --search orders': '--filter?',
  },
  systemctl: {
    restart: "'restart-node'? 'rolling-restart'",
    'restart rabbitmq-server': "'restart-node'",
    'start rabbitmq-server': "'start-node'",
    reload: "'rolling-restart'",
    'is-active': "'is_running'",
    'is-failed': "'health'",
    'list-units': "'list_nodes'",
    'enable rabbitmq_shovel': "'plugins enable'",
    'list_nodes --no-legend': '--silent?',
  },
};

describe.each(Object.entries(guesses))('a habit from %s', (_, lines) => {
  it.each(Object.entries(lines))('%s names %s, and runs nothing', async (line, named) => {
    expect(await run(line.split(' '))).toMatchObject({ code: 64, stdout: '', stderr: expect.stringContaining(named) });
  });
});

it.each([
  'list_queues -o wide',
  'list_queues --limit 5',
  'list_nodes -o yaml',
  'list_nodes --no-pager',
  'describe-queue orders --json',
  'status',
  'version',
])('%s works as typed', async (line) => {
  const { name = '', argv } = findCommand(line.split(' '), table);
  expect(table.names).toContain(name);
  await expect(parseInput(await table.load(name), name, argv)).resolves.toBeDefined();
});

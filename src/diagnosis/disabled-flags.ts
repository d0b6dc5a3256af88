// The way out for a node that was upgraded while a feature flag was off that the new version requires.

import { rabbitVersion } from '../machines/packages/package-manager.ts';
import { commandOnMachine, commandToType, lines } from '../text/advice.ts';
import type { MachineFacts } from './facts.ts';

/** Takes the old versions of RabbitMQ and Erlang from apt's history, where the machine has one. */
export function downgradeAdvice(node: string, { packageChange = '' }: MachineFacts, start: string): string {
  const steps = (install: string, target: string) =>
    wayOut([install, start], `Then upgrade again: ${commandToType('rolling-upgrade', [], { to: target })}`);
  const changes = [
    ...packageChange.matchAll(/ (rabbitmq-server|(?:esl-)?erlang[\w.+-]*):\w+ \(([\w.:~+-]+), ([\w.:~+-]+)\)/g),
  ];
  const [, , from, to] = changes.find(([, name]) => name === 'rabbitmq-server') ?? [];
  if (from === undefined || to === undefined) {
    const install =
      'Install the version of RabbitMQ that the node ran before, with an Erlang that it supports. With dnf, `dnf history undo` takes back the upgrade.';
    return steps(install, 'VERSION');
  }
  if (packageChange.startsWith('Downgrade:'))
    return steps(`Its package has been downgraded to ${to}.`, rabbitVersion(from));
  const packages = changes.map(([, name, old]) => `${name}=${old}`);
  const argv = ['sudo', 'apt-get', 'install', '--allow-downgrades', '--allow-change-held-packages', ...packages];
  return steps(`Install the previous version ${commandOnMachine(node, argv)}`, rabbitVersion(to));
}

export const previousImageAdvice = (): string =>
  wayOut(['Start its container with the previous image.'], 'Then change to the new image again.');

/** The broker enables a flag only while all members run. */
const wayOut = (rollback: readonly string[], upgrade: string): string =>
  lines(
    'Only the previous version can enable these flags. Do not reset the node or delete its files.',
    ...rollback,
    `When all nodes run, enable the flags: ${commandToType('enable_feature_flag', ['all'])}`,
    upgrade,
  );

import { asAdministrator } from '../hosts/as-administrator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { installedOn, startsOn } from './cluster-of-lab.ts';

/** Returns the state that a run could change: packages, services, units and global parameters. */
export async function stateOf(lab: Lab) {
  const [first] = lab.hosts;
  if (first === undefined) throw new Error('a lab without hosts');
  const [hosts, parameters] = await Promise.all([
    Promise.all(lab.hosts.map(hostState)),
    // All nodes see the same lock, plan and drained nodes, so asking one is enough.
    asAdministrator(lab, first)('GET', 'global-parameters'),
  ]);
  return { hosts, parameters };
}

export async function hostState(host: LabHost) {
  const said = async (...argv: readonly string[]) => (await host.run(argv)).stdout.trim();
  const [installed, starts, held, brokers, unit, units, downloaded] = await Promise.all([
    installedOn(host),
    startsOn(host),
    said('apt-mark', 'showhold'),
    said('pgrep', '-x', 'beam.smp'),
    said('systemctl', 'show', '--property=LoadState,ActiveState,InvocationID', 'rabbitmq-server.service'),
    said('systemctl', 'list-units', '--plain', '--no-legend', '--all', 'rabbitctl-*'),
    said('find', '/var/cache/apt/archives', '-name', '*.deb'),
  ]);
  return { name: host.name, installed, starts, held, brokers, unit, units, downloaded };
}

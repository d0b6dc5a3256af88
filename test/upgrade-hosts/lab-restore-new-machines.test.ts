import { restoreOntoNewMachines } from '../hosts/new-machines-restore.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'rem' }, 'a restore onto new machines, RabbitMQ 3.13.7', (lab) =>
  restoreOntoNewMachines(lab, { size: 3, isSweep: true, withMovedParts: true }),
);
withOwnLab({ suite: 'forky', hosts: 3, prefix: 'rek' }, 'a restore onto new machines, RabbitMQ 4.3.6', (lab) =>
  restoreOntoNewMachines(lab, { size: 3, isSweep: true, withMovedParts: true, withFaults: true, withSecrets: true }),
);

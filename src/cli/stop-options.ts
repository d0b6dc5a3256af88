import { flag, rabbitctlOnly } from './input.js';
import { customCommandFlags } from './node-operation-options.js';
import { rollingArguments, rollingFlags } from './rolling-options.js';

/** `stop-cluster [plan|run|status|resume|abort|history] [RUN]`. */
export const stopArguments = rollingArguments;

/** Options of `stop-cluster`. */
export const stopFlags = {
  'state-timeout': rollingFlags['state-timeout'],
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
  ...customCommandFlags,
  'backup-dir': rabbitctlOnly(rollingFlags['backup-dir']),
  'allow-unreached-node': rollingFlags['allow-unreached-node'],
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

const { 'backup-dir': _backupDir, ...flagsWithoutBackup } = stopFlags;

/** Options of `start-cluster`. */
export const startFlags = {
  ...flagsWithoutBackup,
  'allow-unreached-node': rabbitctlOnly(flag('start the other nodes even if a machine is unreachable')),
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

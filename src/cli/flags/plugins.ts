import { DataError, UsageError } from '../../errors.ts';
import { flag } from './input.ts';

/** Options that select the running node or its files, for reading and for changing. */
export const readModeFlags = { online: flag('query the running node'), offline: flag('only read the files') };
export const changeModeFlags = {
  online: flag('fail when the node does not answer'),
  offline: flag('only change the enabled plugins file'),
};

/** Throws DataError if both options are given. */
export function checkOnlineOffline({ online, offline }: { readonly online: boolean; readonly offline: boolean }): void {
  if (online && offline) throw new DataError('Bad argument: Cannot set both online and offline');
}

/** Requires either plugin names or --all. Throws UsageError for neither, DataError for both. */
export function checkPluginSelection(plugins: readonly string[], all: boolean): void {
  if (plugins.length === 0 && !all) throw new UsageError('not enough arguments: plugin names are missing');
  if (plugins.length > 0 && all) throw new DataError('Bad argument: Cannot set both --all and a list of plugins');
}

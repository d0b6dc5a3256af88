import type { ApiSettings } from '../api/api-settings.js';
import type { ManagementApi } from '../api/management-api.js';
import type { Host } from '../ssh/host.js';
import type { NodeSettings } from './node-settings.js';
import type { PasswordInputs } from './secrets.js';

/** The process facilities that a cluster needs. */
export interface ProcessContext extends PasswordInputs {
  /** Prints a line on stderr. */
  readonly warn: (line: string) => void;
  /** Aborted by Ctrl-C: ends every request and every remote command. */
  readonly signal?: AbortSignal | undefined;
  /** Requests and remote commands, redacted: for --debug. */
  readonly debug?: ((line: string) => void) | undefined;
  /** Replaces the API client in tests. */
  readonly openApi?: ((settings: ApiSettings) => ManagementApi) | undefined;
  /** Replaces SSH and local processes in tests. */
  readonly openHost?: ((settings: NodeSettings) => Host) | undefined;
}

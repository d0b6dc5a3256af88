import { NodeToolCommand } from '../cli/base-command.js';

export default class ClearAuthBackendCache extends NodeToolCommand<typeof ClearAuthBackendCache> {
  static override readonly section = 'plugin';
  static override summary = 'Empties the cache of authentication';
  static override readonly tool = 'rabbitmqctl';
  static override examples = ['rabbitctl clear_auth_backend_cache'];
}

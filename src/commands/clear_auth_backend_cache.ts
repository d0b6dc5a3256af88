import { type Needs, NodeToolCommand } from '../cli/base-command.ts';

export default class ClearAuthBackendCache extends NodeToolCommand<typeof ClearAuthBackendCache> {
  static override readonly section = 'plugin';
  static override summary = 'Clears the authentication cache';
  static override description =
    'Clients stay connected, and nothing is lost. Until the cache has filled again, logins and permission checks go to the backend, such as LDAP, which raises its load.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_auth_backend_cache' };
  static override hasData = false;
  static override risky = true;
  static override examples = ['rabbitctl clear_auth_backend_cache'];
}

/** The table of docs/exit-codes.md, for the manual page. */
export const exitCodes: readonly (readonly [string, string])[] = [
  ['0', 'success'],
  ['64', 'the command line is invalid'],
  ['65', 'a value is invalid, or the named object does not exist'],
  ['66', 'a local file or directory is missing or unreadable'],
  ['67', 'no such user'],
  ['69', 'a node is unavailable, the broker refused the request, or a check failed'],
  ['70', 'the object already exists (as in rabbitmqctl), or a bug in rabbitctl'],
  ['73', 'a local file or directory cannot be created'],
  ['74', 'a local file cannot be written: the disk is full or failing'],
  ['75', 'timed out, locked by another run, or a run is paused'],
  ['76', 'a run was aborted'],
  ['77', 'login refused, or insufficient permissions'],
  ['78', 'a problem with the settings or keys of rabbitctl, or with a file that they name'],
  ['130', 'Ctrl-C'],
];

export const filesAndVariables: readonly (readonly [string, string])[] = [
  [
    '$XDG_CONFIG_HOME/rabbitctl/config.toml',
    'The config file. XDG_CONFIG_HOME defaults to ~/.config; RABBITCTL_CONFIG selects another file.',
  ],
  ['$XDG_CACHE_HOME/rabbitctl', 'Cached OAuth 2 tokens and names for completion. Only the owner can read them.'],
  ['RABBITCTL_CLUSTER, RABBITCTL_NODE, RABBITCTL_URL, RABBITCTL_SSH', 'Equivalent to the options with the same names.'],
  ['RABBITCTL_USERNAME, RABBITCTL_PASSWORD, RABBITCTL_PASSWORD_FILE', 'The login for the Management HTTP API.'],
  ['RABBITCTL_TOKEN, RABBITCTL_TOKEN_FILE', 'A bearer token instead of a username and password.'],
  [
    'RABBITCTL_CA, RABBITCTL_CERT, RABBITCTL_KEY, RABBITCTL_SERVER_NAME, RABBITCTL_TLS_MIN_VERSION',
    'TLS to the Management HTTP API.',
  ],
  [
    'RABBITCTL_TIMEOUT, RABBITCTL_API_ONLY, RABBITCTL_TUNNEL, RABBITCTL_ACCEPT_NEW_HOST_KEYS',
    'Equivalent to the options with the same names; 1 or true for a switch.',
  ],
  ['RABBITMQ_NODENAME, RABBITMQ_USE_LONGNAME', "As for RabbitMQ's own tools."],
];

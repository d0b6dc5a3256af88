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
  ['RABBITCTL_PAGER, PAGER', 'The pager for long lists and help; less by default, cat for none.'],
  ['RABBITMQ_NODENAME, RABBITMQ_USE_LONGNAME', "As for RabbitMQ's own tools."],
];

/** The variables that `help connect` shows. Each sentence fits one line of it. */
export const connectVariables = {
  RABBITCTL_URL: 'Gives the URL of the management API, as --url.',
  RABBITCTL_USERNAME: 'Names the user, as --username.',
  RABBITCTL_PASSWORD: "Holds the user's password.",
  RABBITCTL_PASSWORD_FILE: 'Names a file with the password, as --password-file.',
  RABBITCTL_TOKEN: 'Holds an OAuth 2 token, instead of a password.',
  RABBITCTL_CA: 'Names the CA file for HTTPS, as --ca.',
  RABBITCTL_NODE: 'Names the node, as -n.',
  RABBITCTL_SSH: "Names the node's machine, as --ssh.",
  RABBITCTL_CLUSTER: 'Selects a cluster of the config file, as -C.',
  RABBITCTL_CONFIG: 'Names another config file, as --config.',
};

/** All variables that a user may set, for docs/reference/config.md. A test demands each that the sources name. */
export const variables = {
  ...connectVariables,
  RABBITCTL_TOKEN_FILE: 'Names a file with an OAuth 2 token, as --token-file.',
  RABBITCTL_CERT: 'Names the file of a client certificate, as --cert.',
  RABBITCTL_KEY: "Names the file of that certificate's key, as --key.",
  RABBITCTL_SERVER_NAME: "Gives the name that the server's certificate must have, as --server-name.",
  RABBITCTL_TLS_MIN_VERSION: 'Sets the oldest accepted version of TLS: TLSv1.2 or TLSv1.3.',
  RABBITCTL_TUNNEL: 'If true, sends HTTP and AMQP through SSH, as --tunnel.',
  RABBITCTL_ACCEPT_NEW_HOST_KEYS: 'If true, adds unknown SSH host keys to known_hosts, as --accept-new-host-keys.',
  RABBITCTL_TIMEOUT: 'Sets how long to wait before giving up, as --timeout.',
  RABBITCTL_API_ONLY: 'If true, runs nothing on the machines, as --api-only.',
  RABBITCTL_PAGER: 'Names the pager for long lists and help pages, instead of PAGER or less; cat turns it off.',
  RABBITMQ_NODENAME: "Names the node, as for RabbitMQ's own tools, unless RABBITCTL_NODE is set.",
  RABBITMQ_USE_LONGNAME: 'If true, treats the names of the nodes as long names, as --longnames.',
  RABBITMQ_CONF_ENV_FILE: "Names the rabbitmq-env.conf that has the name of this machine's node.",
  RABBITMQ_HOME: 'Names the directory of an unpacked RabbitMQ, in which rabbitctl looks for that file.',
  HTTPS_PROXY: 'Gives the proxy for HTTPS, except to loopback and through tunnels.',
  HTTP_PROXY: 'Gives the proxy for HTTP, with the same exceptions.',
  ALL_PROXY: 'Gives the proxy for a protocol that has no variable of its own.',
  NO_PROXY: 'Lists the hosts, domains and networks that need no proxy.',
  SSL_CERT_FILE: 'Names a file of trusted CAs, as do CURL_CA_BUNDLE and NODE_EXTRA_CA_CERTS.',
  SSL_CERT_DIR: 'Names directories of trusted CAs.',
  NO_COLOR: 'Turns colours off.',
  FORCE_COLOR: 'Turns colours on, also in a pipe and despite NO_COLOR, unless it is 0 or false.',
  XDG_CONFIG_HOME: 'Moves rabbitctl/config.toml, and the passwords that connect saves, from ~/.config.',
  XDG_CACHE_HOME: 'Moves the cached tokens and names from ~/.cache.',
  XDG_STATE_HOME: 'Moves the journals and locks of runs from ~/.local/state.',
};

/** The variables that the command of `health --on-change` gets. */
export const alertVariables = {
  RABBITCTL_HEALTH_CLUSTER: "Holds the cluster's name.",
  RABBITCTL_HEALTH_LEVEL: 'Holds the level of this check.',
  RABBITCTL_HEALTH_PREVIOUS: 'Holds the level of the previous check, and is empty for the first one.',
  RABBITCTL_HEALTH_SUMMARY: 'Holds the findings on one line of at most 4,000 characters, so always quote it.',
};

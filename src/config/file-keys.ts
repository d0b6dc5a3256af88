const secret = (what: string, prefix: string) => ({
  [`${prefix}_env`]: `Names the environment variable that holds ${what}.`,
  [`${prefix}_file`]: `Names the file that holds ${what}.`,
  [`${prefix}_command`]: `Lists a program and its arguments, which runs without a shell and prints ${what}.`,
});

/**
 * The keys of the config file by their table, for docs/reference/config.md. A test compares them with the keys that the
 * parser accepts, which does not import this file so that no command loads the sentences.
 */
export const configKeys = {
  top: {
    default: 'Names the cluster that commands use without -C.',
    defaults: 'Holds the settings for every cluster.',
    clusters: 'Holds one table for each cluster, by its name.',
  },
  shared: {
    timeout: 'Sets how long to wait before giving up, in seconds or as a duration such as "2m".',
    accept_new_host_keys: 'If true, adds unknown SSH host keys to known_hosts.',
    api_only: 'If true, runs nothing on the machines, and uses only HTTP and AMQP.',
    longnames: 'If true, treats the names of the nodes as long names.',
    api: 'Holds the settings of the Management HTTP API.',
    ssh: "Holds the settings for reaching the nodes' machines.",
    health: 'Holds the thresholds and other settings of the command health.',
  },
  cluster: {
    nodes: 'Lists full node names; one is enough, because rabbitctl discovers the others.',
    vhost: 'Names the virtual host that commands without -p use instead of /.',
    node: 'Overrides api and ssh for single nodes, as in [clusters.NAME.node."rabbit@mq3"].',
  },
  api: {
    url: "Gives the URL of the Management HTTP API, in which {host} stands for the host in the node's name.",
    port: 'Overrides the port of the URL.',
    username: 'Names the RabbitMQ user.',
    username_command: "Lists a program and its arguments, which runs without a shell and prints the user's name.",
    password: 'Holds the password itself, which is accepted if only its owner can read the config file.',
    ...secret('the password', 'password'),
    ...secret('an OAuth 2 token, which replaces user and password', 'token'),
    oauth: 'Holds the settings with which rabbitctl requests OAuth 2 tokens itself.',
    ca: "Names the PEM file of the only CA to trust for the API's certificate, instead of those of Node.js and the system.",
    cert: 'Names the PEM file of a client certificate.',
    key: "Names the file of that certificate's key, unless the certificate's file holds it.",
    server_name: "Gives the name that the server's certificate must have, if it differs from the URL's host.",
    tls_min_version: 'Sets the oldest accepted version of TLS: "TLSv1.2" or "TLSv1.3".',
    proxy: 'Gives the URL of a proxy, or "none", and overrides HTTPS_PROXY, HTTP_PROXY and NO_PROXY.',
    tunnel: "If true, sends HTTP and AMQP through the node's SSH connection, for ports that are closed to the outside.",
    port_forward: 'If true, sends HTTP through kubectl port-forward to each pod.',
  },
  oauth: {
    issuer: "Gives the URL of the authorisation server, from which rabbitctl discovers the server's endpoints.",
    token_url: 'Gives the endpoint for tokens, if it should not be discovered.',
    device_url: 'Gives the endpoint for a login with a browser, if it should not be discovered.',
    client_id: 'Names the OAuth 2 client, and is required.',
    ...secret('the client secret', 'client_secret'),
    flow: 'Forces "client_credentials", the default with a client secret, or "device_code", in which a person logs in with a browser.',
    client_auth: 'Sends the client secret in a header ("basic", the default) or in the body ("post").',
    scopes: 'Lists the scopes to request.',
    audience: 'Gives the audience to request, if the server needs one.',
    ca: "Names the PEM file of the CA that signed the authorisation server's certificate.",
  },
  ssh: {
    host: "Names the machine, and may contain {host} and {short_host} from the node's name.",
    port: 'Overrides the port of ~/.ssh/config.',
    user: 'Overrides the user of ~/.ssh/config.',
    jump: 'Names a jump host, and overrides ProxyJump of ~/.ssh/config.',
    sudo: 'If false, runs the node tools as the SSH user instead of the user rabbitmq.',
    exact_output: "If true, refuses a command unless sudo's own text can be separated from its output with certainty.",
    identity: 'Names the file of a private key, or lists several.',
    known_hosts: 'Names the file of known host keys, or lists several.',
    config_file: 'Names a file to read instead of ~/.ssh/config.',
    exec: 'Lists a program and its arguments that run commands on the node instead of SSH, such as ["docker", "exec", "-i", "mq1"].',
  },
  health: {
    skip: 'Lists the checks to skip.',
    vhosts: 'Lists the only virtual hosts whose queues, shovels and federation links are checked.',
  },
};

/** A prefix that runs a command as the broker's user, which can read the cookie. */
export const asBroker = 'cd / && LANG=C.UTF-8 exec sudo -n -u rabbitmq';

/** Debian's 4.0 tools look for plugins and their commands in the wrong directory. */
export const exportPluginsDir =
  'export PLUGINS_DIR="$(echo /usr/lib/rabbitmq/lib/rabbitmq_server-*/plugins)"; export RABBITMQ_PLUGINS_DIR="$PLUGINS_DIR"';

/** Quotes one word for the remote shell. */
export const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

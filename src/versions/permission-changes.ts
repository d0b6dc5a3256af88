/** For help and advice, which do not know the version. The feature is `permission_changes_disconnect`. */
export const permissionChangeText =
  "From RabbitMQ 4.3.9 and 4.4.2, every change of a user's permissions in a virtual host closes its connections there, even a change that allows more.";

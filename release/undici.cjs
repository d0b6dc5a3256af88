// Only what src/api uses: the rest of undici would add a fifth to every command. These paths are not a documented interface,
// so package.json pins the version. After an update, run test/api/program.test.ts, which includes the proxy.
module.exports = {
  Client: require('undici/lib/dispatcher/client.js'),
  Pool: require('undici/lib/dispatcher/pool.js'),
  errors: require('undici/lib/core/errors.js'),
};
require('undici/lib/dispatcher/dispatcher.js').prototype.connect = require('undici/lib/api/api-connect.js');

module.exports = require('ssh2');

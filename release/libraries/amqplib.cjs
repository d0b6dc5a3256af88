module.exports = require('amqplib');

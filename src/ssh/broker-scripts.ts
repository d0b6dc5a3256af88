import { script } from './script.js';
/** Start records of brokers that are not services. Only root can read them: an environment may hold secrets. */
export const recordDirectory = '/var/lib/rabbitctl/brokers';

/** The shell function `find_broker` and its helpers. Set `node` before this text. */
export const findBroker = script('ssh/scripts/find-broker.sh');

export const probeScript = script('ssh/scripts/probe-broker.sh');

const usual = {
  ...{ isLocal: true, isDurable: true, isAutoDelete: false, promotesAny: false, mirrors: 0, synchronised: 0 },
  ...{ messages: 50, persistent: 0, unacknowledged: 0, received: 50, consumers: 0, consumersElsewhere: 0 },
};

export type Exposure = Partial<typeof usual>;

/** A node's line about a queue. By default it is durable and has 50 messages that are not persistent. */
export const exposedLine = (name: string, facts: Exposure = {}): string =>
  `exposed ${btoa(`/\0${name}`)} ${Object.values({ ...usual, ...facts }).join(' ')}\n`;

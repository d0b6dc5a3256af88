/** The objects that a run creates or deletes. A deletion stores them, so that `abort` can create them again. */
export interface ShardLayout {
  readonly vhost: string;
  readonly name: string;
  /** An `ExchangeDefinition` as JSON text; absent if the run leaves the exchange as it is. */
  readonly exchange?: string;
  readonly shards: readonly Shard[];
  readonly bindings: readonly ShardBinding[];
}

export interface Shard {
  readonly name: string;
  readonly node: string;
  /** A `QueueDefinition` as JSON text. */
  readonly definition: string;
}

export interface ShardBinding {
  readonly shard: string;
  /** The routing key, which is the shard's share of the hash ring. */
  readonly weight: string;
}

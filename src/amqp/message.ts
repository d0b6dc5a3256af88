/** A message with the exact AMQP type of each header. Everything but the body is plain JSON. */
export interface Message {
  readonly exchange: string;
  readonly routingKey: string;
  readonly properties: Properties;
  /** Mirrors `properties.headers`, but only where a value's JSON type does not imply its AMQP type. */
  readonly headerTypes?: HeaderTypes | undefined;
  readonly body: Buffer;
  /** Present if publishing this message would change it. `properties` then has the nearest values that can be sent. */
  readonly inexact?: Inexact | undefined;
}

export interface Inexact {
  /** Such as `the header "trace" is a string that is not UTF-8`. */
  readonly reasons: readonly string[];
  /** The property flags and the property list, as the broker sent them. Absent if `properties` has them all. */
  readonly rawProperties?: Buffer;
}

/** The properties under the names that the HTTP API gives them. */
export type Properties = { readonly [name in TextProperty]?: string } & {
  readonly headers?: Headers;
  readonly delivery_mode?: number;
  readonly priority?: number;
  /** Seconds since 1970. */
  readonly timestamp?: number;
};

/** Maps each text property to its name in amqplib. */
export const textProperties = {
  content_type: 'contentType',
  content_encoding: 'contentEncoding',
  correlation_id: 'correlationId',
  reply_to: 'replyTo',
  expiration: 'expiration',
  message_id: 'messageId',
  type: 'type',
  user_id: 'userId',
  app_id: 'appId',
} as const;
export type TextProperty = keyof typeof textProperties;

export type HeaderValue = string | number | boolean | null | readonly HeaderValue[] | Headers;
export type Headers = { readonly [name: string]: HeaderValue };

/** Without a type, a whole number is an int64 and any other number a double. In an array, null means no type. */
export type HeaderType = ScalarType | readonly (HeaderType | null)[] | HeaderTypes;
export type HeaderTypes = { readonly [name: string]: HeaderType };
export type ScalarType = IntegerType | 'float' | 'double' | 'decimal' | 'bytes';
export type IntegerType = 'int8' | 'uint8' | 'int16' | 'uint16' | 'int32' | 'uint32' | 'int64' | 'timestamp';

/** amqplib encodes the headers in a buffer of this many bytes. */
export const maxHeaderBytes = 65_536;

/** How deep tables and arrays may nest in headers. jq refuses JSON that is much deeper. */
export const maxHeaderDepth = 64;

const frameStart = 7;
const [methodFrame, headerFrame] = [1, 2];
/** The class id and method id, as one number. */
const [basicDeliver, basicGetOk] = [0x003c_003c, 0x003c_0047];
/** The class id, weight and body size that precede the properties in a content header. */
const beforeProperties = 12;

/**
 * Watches the bytes that a broker sends on a connection with one channel, and keeps the undecoded properties of each
 * delivered message. It changes nothing, and leaves the checking of frames to amqplib.
 */
export class PropertyTap {
  readonly #byTag = new Map<number, Buffer>();
  /** The start of a frame whose rest has not arrived. */
  #partial: Buffer | undefined;
  /** The bytes of a body frame that have not arrived. */
  #toSkip = 0;
  /** The delivery tag that the next content header belongs to. A returned message has no tag. */
  #tag: number | undefined;

  write(chunk: Buffer): void {
    const bytes = this.#partial === undefined ? chunk : Buffer.concat([this.#partial, chunk]);
    let offset = this.#toSkip;
    while (offset + frameStart <= bytes.length) {
      const type = bytes[offset];
      const start = offset + frameStart;
      const end = start + bytes.readUInt32BE(offset + 3);
      if (type === methodFrame || type === headerFrame) {
        if (end > bytes.length) break;
        if (type === methodFrame) this.#tag = deliveryTag(bytes, start, end) ?? this.#tag;
        else this.#keep(bytes.subarray(start + beforeProperties, end));
      }
      offset = end + 1;
    }
    this.#toSkip = Math.max(0, offset - bytes.length);
    this.#partial = offset < bytes.length ? bytes.subarray(offset) : undefined;
  }

  /** Returns the properties of a delivery, once. */
  take(tag: number): Buffer | undefined {
    const raw = this.#byTag.get(tag);
    this.#byTag.delete(tag);
    return raw;
  }

  #keep(properties: Buffer): void {
    if (this.#tag !== undefined) this.#byTag.set(this.#tag, properties);
    this.#tag = undefined;
  }
}

function deliveryTag(bytes: Buffer, start: number, end: number): number | undefined {
  const method = end - start > 4 ? bytes.readUInt32BE(start) : undefined;
  if (method !== basicDeliver && method !== basicGetOk) return undefined;
  // In basic.deliver, the consumer tag comes first.
  const at = method === basicDeliver ? start + 5 + bytes.readUInt8(start + 4) : start + 4;
  return at + 8 <= end ? bytes.readUInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4) : undefined;
}

/** Where the replaced modules report what leaves a node, or is decrypted by one. A run sets the listeners. */
import type { Packet } from "#node/network/port.ts";

export const observed = {
	packet: (_channel: string, _kind: string, _packet: Packet): void => {},
	plaintext: (_name: string, _values: ArrayBufferView): void => {},
};

/** Where the replaced sampler of streamed persons asks whom the neighboring dataset adds. */
export const sampling = { isAdded: (_person: string): boolean => false };

/** What the passes over streamed datasets did: the records that they split off for training, and each batch's draw. */
export const streamed = {
	trainingRecords: new Set<string>(),
	draws: new WeakMap<object, { readonly rate: number; readonly partition: string }>(),
};

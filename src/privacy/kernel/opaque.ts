/** The two states of a value that depends on records. Any code may name these types; only the kernel makes them. */

declare const NOISED: unique symbol;
declare const RELEASED: unique symbol;

/** A value with the record of its noise. It has no readable field, and survives a structured clone. */
export interface Noised<Value> {
	readonly [NOISED]: Value;
}

/** A value that a durable charge has paid for. Only such a value is masked, sent or answered. */
export type Released<Value> = Value & { readonly [RELEASED]: true };

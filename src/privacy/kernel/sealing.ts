/** Makes and opens noised values. Only the kernel and its plug-ins may import this file. */
import type { Draw } from "./draws.ts";
import type { Noised } from "./opaque.ts";

export interface Sealed<Value> {
	readonly value: Value;
	/** Empty for an exact value, which no job with differential privacy may release. */
	readonly draws: readonly Draw[];
}

/** @param value depends on records only through the draws */
export function seal<Value>(value: Value, draws: readonly Draw[]): Noised<Value> {
	return { value, draws } satisfies Sealed<Value> as unknown as Noised<Value>;
}

/** Seals the output of a protocol that adds its noise jointly or over several rounds, and plans its own charges. */
export function sealByProtocol<Value>(value: Value, samplerDistance: number): Noised<Value> {
	return seal(value, [{ kind: "protocol", samplerDistance }]);
}

/** Opens a value without a charge. The result must not leave the node. */
export function unseal<Value>(noised: Noised<Value>): Sealed<Value> {
	return noised as unknown as Sealed<Value>;
}

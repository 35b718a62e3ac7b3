/**
 * Caches the computations that a thread's participants repeat on the same public bytes, and records their
 * cost.
 */
import { verification } from "../../crypto/primitives/identity.ts";
import type { PublicComputation, PublicComputations } from "../../protocols/aggregation/index.ts";

export interface ComputationCost {
	computed: number;
	/** The total CPU time of the computed results, including the checks counted in `signaturesChecked`. */
	seconds: number;
	signaturesChecked: number;
}

interface Known {
	readonly kind: PublicComputation;
	readonly inputs: readonly Uint8Array[];
	readonly result: unknown;
	readonly signaturesAsked: number;
}

/** The number of an input's bytes that are sampled for its fingerprint. */
const SAMPLES = 32;

/**
 * Narrows the search at a fraction of the cost of a hash, which a real node does not pay. Inputs are then
 * compared in full.
 */
function fingerprintOf(inputs: readonly Uint8Array[]): number {
	let fingerprint = 0;
	for (const input of inputs) {
		const step = Math.ceil(input.length / SAMPLES);
		for (let at = 0; at < input.length; at += step)
			fingerprint = (Math.imul(fingerprint, 31) + (input[at] as number)) | 0;
	}
	return fingerprint;
}

function areEqual(a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean {
	return a.length === b.length && a.every((input, i) => Buffer.compare(input, b[i] as Uint8Array) === 0);
}

export class SharedComputations implements PublicComputations {
	readonly costs = new Map<PublicComputation, ComputationCost>();
	/** The number of results requested so far, by kind. */
	readonly asked = new Map<PublicComputation, number>();
	readonly #known = new Map<number, Known[]>();

	once<T>(kind: PublicComputation, inputs: () => readonly Uint8Array[], compute: () => T): T {
		this.asked.set(kind, (this.asked.get(kind) ?? 0) + 1);
		const given = inputs();
		const fingerprint = fingerprintOf(given);
		const similar = this.#known.get(fingerprint) ?? [];
		const known = similar.find((one) => one.kind === kind && areEqual(one.inputs, given));
		if (known !== undefined) {
			// A node that computed the result itself would request these signature checks too.
			verification.asked += known.signaturesAsked;
			return known.result as T;
		}
		const { asked, computed } = verification;
		const before = process.threadCpuUsage();
		const result = compute();
		const { user, system } = process.threadCpuUsage(before);
		const cost = this.costs.get(kind) ?? { computed: 0, seconds: 0, signaturesChecked: 0 };
		cost.computed++;
		cost.seconds += (user + system) / 1e6;
		cost.signaturesChecked += verification.computed - computed;
		this.costs.set(kind, cost);
		const kept = given.map((input) => new Uint8Array(input));
		similar.push({ kind, inputs: kept, result, signaturesAsked: verification.asked - asked });
		this.#known.set(fingerprint, similar);
		return result;
	}
}

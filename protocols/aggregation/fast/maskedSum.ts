/** The slices of a fast session's masked sum that this node has. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { isPacked } from "#crypto/masking/ringPacking.ts";
import { hashOf } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { FastContext } from "./context.ts";
import type { FastProposal } from "./messages.ts";
import type { Summed } from "./sliceSums.ts";

type Named = Pick<FastProposal, "sliceHashes">;

export class MaskedSum {
	readonly #context: FastContext;
	readonly #slices: (Summed | undefined)[];

	constructor(context: FastContext) {
		this.#context = context;
		this.#slices = context.slices.map(() => undefined);
	}

	/** Keeps a slice that the proposal names. Before there is one, it keeps the first that the slice's owner sends. */
	keep(index: number, packed: Uint8Array | undefined, from: PeerId, proposal: Named | undefined): void {
		const { slices, config } = this.#context;
		const slice = slices[index];
		if (slice === undefined || packed === undefined) return;
		if (!isPacked(packed, config.modulusBits, slice.length)) return;
		const named = proposal?.sliceHashes[index];
		if (named === undefined && (from !== slice.owner || this.#slices[index] !== undefined)) return;
		const hash = hashOf(packed);
		if (named === undefined || equalBytes(named, hash)) this.#slices[index] = { packed, hash };
	}

	/** The hash of each slice, once all have arrived. */
	get hashes(): Uint8Array[] | undefined {
		const hashes = this.#slices.flatMap((slice) => (slice === undefined ? [] : [slice.hash]));
		return hashes.length === this.#slices.length ? hashes : undefined;
	}

	/** The owners whose slices have not arrived. */
	get awaited(): PeerId[] {
		const lacking = this.#context.slices.filter((_, index) => this.#slices[index] === undefined);
		return [...new Set(lacking.map(({ owner }) => owner))];
	}

	/** Returns a slice, if this node has the one that the proposal names. */
	sliceOf({ sliceHashes }: Named, index: number): Uint8Array | undefined {
		const [slice, named] = [this.#slices[index], sliceHashes[index]];
		return slice && named && equalBytes(slice.hash, named) ? slice.packed : undefined;
	}

	/** Returns the indices of the proposal's slices that this node lacks. */
	lacking(proposal: Named): number[] {
		return [...this.#slices.keys()].filter((index) => this.sliceOf(proposal, index) === undefined);
	}

	/** The slices in order. Call it only when none is lacking. */
	get parts(): Uint8Array[] {
		return this.#slices.map((slice) => (slice as Summed).packed);
	}
}

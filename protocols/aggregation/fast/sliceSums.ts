/** An owner's part in a fast session: sums its slices of all masked inputs, and checks its own arithmetic. */
import { isPacked } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { FastContext, FastOutbox } from "./context.ts";

export const SLICE_WORK = "slice";

export interface Summed {
	readonly packed: Uint8Array;
	readonly hash: Uint8Array;
}

interface OpenSlice {
	readonly ring: Pick<FastContext["config"], "length" | "modulusBits">;
	/** That slice of each member's masked input. */
	readonly inputs: Map<PeerId, Uint8Array>;
	sum?: Uint8Array;
}

export class SliceSums {
	readonly #context: FastContext;
	/** This node's slices that are not summed yet, by index. */
	readonly #open = new Map<number, OpenSlice>();

	constructor(context: FastContext) {
		const { slices, self, config } = context;
		this.#context = context;
		for (const [index, { owner, length }] of slices.entries())
			if (owner === self)
				this.#open.set(index, { ring: { length, modulusBits: config.modulusBits }, inputs: new Map() });
	}

	/** The members that still owe this node a slice. */
	get awaited(): PeerId[] {
		const open = [...this.#open.values()];
		return this.#context.selected.filter((member) => open.some(({ inputs }) => !inputs.has(member)));
	}

	/**
	 * Keeps the first that a member sends for a slice, and starts summing once all have arrived.
	 * @returns false if it is malformed
	 */
	add(index: number, from: PeerId, packed: Uint8Array | undefined, out: FastOutbox): boolean {
		const slice = this.#open.get(index);
		if (slice === undefined) return true;
		const { ring, inputs } = slice;
		if (packed === undefined || !isPacked(packed, ring.modulusBits, ring.length)) {
			out.fault(from, "bad_input", `${from} sent a masked input of the wrong size.`);
			return false;
		}
		if (inputs.has(from)) return true;

		inputs.set(from, packed);
		if (inputs.size === this.#context.selected.length)
			out.work(`${SLICE_WORK}:${index}`, { kind: "sum", inputs: [...inputs.values()], ...ring });
		return true;
	}

	/**
	 * Continues with a slice's next task: sum, compare, hash. The comparison subtracts the inputs from their sum with
	 * another kernel. It catches this node's own faults, which would otherwise corrupt the model (decision 004).
	 * @returns the sum once it is hashed, or "wrong" if it failed the comparison
	 */
	completed(index: number, result: AggregationTaskResult, out: FastOutbox): Summed | "wrong" | undefined {
		const slice = this.#open.get(index);
		if (slice === undefined) return undefined;
		const { ring, inputs } = slice;
		const workId = `${SLICE_WORK}:${index}`;
		switch (result.kind) {
			case "sum": {
				slice.sum = result.packed;
				// This node still needs its own masked input, and without reduce-scatter the leader validates the others.
				const { isScattered, self } = this.#context;
				const spent = [...inputs].flatMap(([from, packed]) => (isScattered && from !== self ? [packed] : []));
				const compared = { packed: result.packed, inputs: [...inputs.values()], projections: [], spent };
				out.work(workId, { kind: "compare", seed: this.#context.config.random(32), ...compared, ...ring });
				return undefined;
			}
			case "compare":
				if (!result.matches) return "wrong";
				out.work(workId, { kind: "digest", packed: slice.sum as Uint8Array, ...ring });
				return undefined;
			case "digest":
				this.#open.delete(index);
				return result;
			default:
				return undefined;
		}
	}
}

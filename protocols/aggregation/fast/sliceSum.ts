/** A slice owner's part in a fast session: sums its slice of all masked inputs, and checks its own arithmetic. */
import { isPacked } from "../../../crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { FastContext, FastOutbox, Slice } from "./context.ts";

export const SLICE_WORK = "slice";

export interface Summed {
	readonly packed: Uint8Array;
	readonly hash: Uint8Array;
}

export class SliceSum {
	/** The members' masked slices. */
	readonly inputs = new Map<PeerId, Uint8Array>();
	readonly #context: FastContext;
	readonly #ring: Pick<FastContext["config"], "length" | "modulusBits">;
	#sum: Uint8Array | undefined;

	constructor(context: FastContext, { length }: Slice) {
		this.#context = context;
		this.#ring = { length, modulusBits: context.config.modulusBits };
	}

	/**
	 * Keeps a member's first slice, and starts summing once all have arrived.
	 * @returns false if the slice is malformed
	 */
	add(from: PeerId, packed: Uint8Array | undefined, out: FastOutbox): boolean {
		const ring = this.#ring;
		if (packed === undefined || !isPacked(packed, ring.modulusBits, ring.length)) {
			out.fault(from, "bad_input", `${from} sent a masked input of the wrong size.`);
			return false;
		}
		if (this.inputs.has(from)) return true;
		this.inputs.set(from, packed);
		if (this.inputs.size === this.#context.selected.length)
			out.work(SLICE_WORK, { kind: "sum", inputs: [...this.inputs.values()], ...ring });
		return true;
	}

	/**
	 * Continues with the next task: sum, compare, hash. The comparison projects the inputs and their sum under a private
	 * seed. It catches this node's own faults, which would otherwise corrupt the model (decision 004).
	 * @returns the sum once it is hashed, or "wrong" if it failed the comparison
	 */
	completed(result: AggregationTaskResult, out: FastOutbox): Summed | "wrong" | undefined {
		const ring = this.#ring;
		switch (result.kind) {
			case "sum": {
				this.#sum = result.packed;
				const compared = { packed: result.packed, inputs: [...this.inputs.values()], projections: [] };
				out.work(SLICE_WORK, {
					kind: "compare",
					seed: this.#context.config.random(32),
					...compared,
					...ring,
				});
				return undefined;
			}
			case "compare":
				if (!result.matches) return "wrong";
				out.work(SLICE_WORK, { kind: "digest", packed: this.#sum as Uint8Array, ...ring });
				this.#sum = undefined;
				return undefined;
			default:
				return result.kind === "digest" ? result : undefined;
		}
	}
}

/** A participant whose records are in memory. */
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import type { Table } from "../job/table.ts";
import type { TreeState } from "../state/treeState.ts";
import { Examples } from "./examples.ts";
import { RoundSums } from "./roundSums.ts";

export class TreeParticipant {
	/** The memory kept between rounds, excluding the records. */
	readonly bytes: number;
	readonly #table: Table;
	readonly #train: Examples;
	readonly #heldOut: Examples;

	constructor(table: Table, { train, heldOut }: { readonly train: Rows; readonly heldOut: Rows }) {
		this.bytes = Examples.bytesFor(table, train.rows + heldOut.rows);
		this.#table = table;
		this.#train = new Examples(table, train);
		this.#heldOut = new Examples(table, heldOut);
	}

	/** Returns the `RoundSums` values for a fresh sample. */
	sums(round: number, state: TreeState): Float64Array {
		const sums = new RoundSums(this.#table, round, state);
		if (sums.needsTraining) sums.addTraining(this.#train, this.#table.spec.privacy.samplingRate);
		if (sums.needsHeldOut) sums.addHeldOut(this.#heldOut);
		return sums.result();
	}
}

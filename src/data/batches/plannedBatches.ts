/**
 * The batches of several upcoming steps, collected in one pass. A record that is added once may be in any
 * number of batches. Batch membership and sizes are secret.
 */

/** Encoded records, with features in row-major order. */
export interface Rows {
	readonly features: Float32Array;
	readonly labels: Float32Array;
	readonly rows: number;
	/** Present in a batch of persons. See `Dataset.personStarts`. */
	readonly personStarts?: Uint32Array;
}

/** One shard's batches of records, as plain data. */
export interface BatchesPart {
	/** The features and the label of each record, row-major. */
	readonly records: Float32Array;
	/** Pairs of a step, counted from the first, and the index of a record in its batch. */
	readonly members: Uint32Array;
}

const BLOCK_ROWS = 1024;

export class PlannedBatches {
	readonly first: number;
	readonly steps: number;
	readonly #width: number;
	/** Features and label of BLOCK_ROWS records each. */
	readonly #blocks: Float32Array[] = [];
	#rows = 0;
	/** The records of each step; undefined once the batch has been taken. */
	readonly #members: (number[] | undefined)[];
	/** In batches of persons, where each person's records start among those of a step. */
	readonly #personStarts: number[][] | undefined;

	/** Holds the batches of steps first .. first + steps - 1. */
	constructor(first: number, steps: number, width: number, { byPerson = false } = {}) {
		this.first = first;
		this.steps = steps;
		this.#width = width;
		this.#members = Array.from({ length: steps }, () => []);
		this.#personStarts = byPerson ? Array.from({ length: steps }, () => [0]) : undefined;
	}

	/** Keeps a record. @returns its index, for {@link assign} */
	add(features: Float32Array, label: number): number {
		if (this.#rows % BLOCK_ROWS === 0) this.#blocks.push(new Float32Array(BLOCK_ROWS * (this.#width + 1)));
		this.replace(this.#rows, features, label);
		return this.#rows++;
	}

	/** Overwrites a kept record. */
	replace(record: number, features: Float32Array, label: number): void {
		const block = this.#blocks[Math.floor(record / BLOCK_ROWS)]!;
		const at = (record % BLOCK_ROWS) * (this.#width + 1);
		block.set(features.subarray(0, this.#width), at);
		block[at + this.#width] = label;
	}

	/** Puts a kept record into a step's batch. */
	assign(step: number, record: number): void {
		this.#members[step - this.first]!.push(record);
	}

	/** Marks the records that were assigned to a step since the last call as those of one person. */
	endPerson(step: number): void {
		this.#personStarts![step - this.first]!.push(this.#members[step - this.first]!.length);
	}

	/** Whether the step's batch is held here and has not been taken. */
	has(step: number): boolean {
		return this.#members[step - this.first] !== undefined;
	}

	/** Removes and returns a step's batch, so that it cannot be reused. */
	take(step: number): Rows | undefined {
		const members = this.#members[step - this.first];
		if (members === undefined) return undefined;
		this.#members[step - this.first] = undefined;
		const width = this.#width;
		const features = new Float32Array(members.length * width);
		const labels = new Float32Array(members.length);
		for (const [position, record] of members.entries()) {
			const block = this.#blocks[Math.floor(record / BLOCK_ROWS)]!;
			const at = (record % BLOCK_ROWS) * (width + 1);
			features.set(block.subarray(at, at + width), position * width);
			labels[position] = block[at + width]!;
		}
		const starts = this.#personStarts?.[step - this.first];
		return {
			features,
			labels,
			rows: members.length,
			...(starts && { personStarts: Uint32Array.from(starts) }),
		};
	}

	/** Moves all batches out. They must be of records, not persons. */
	part(): BatchesPart {
		const records = new Float32Array(this.#rows * (this.#width + 1));
		for (const [i, block] of this.#blocks.entries())
			records.set(block.subarray(0, records.length - i * block.length), i * block.length);
		const members: number[] = [];
		for (const [step, batch = []] of this.#members.entries())
			for (const record of batch) members.push(step, record);
		this.discard();
		return { records, members: new Uint32Array(members) };
	}

	/** Appends the next shard's batches of the same steps, and zeroes its records. */
	merge({ records, members }: BatchesPart): void {
		const before = this.#rows;
		for (let at = 0; at < records.length; at += this.#width + 1)
			this.add(records.subarray(at), records[at + this.#width]!);
		for (let at = 0; at < members.length; at += 2)
			this.assign(this.first + members[at]!, before + members[at + 1]!);
		records.fill(0);
	}

	/** Zeroes all records and drops the remaining batches. */
	discard(): void {
		for (const block of this.#blocks) block.fill(0);
		this.#blocks.length = 0;
		this.#members.fill(undefined);
	}
}

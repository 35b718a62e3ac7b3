/** An in-memory table of numbers, as produced by readers and consumed by trainers. */

export type Floats = Float32Array | Float64Array;

/** @typeParam Values float32 for model inputs, float64 for unscaled codes */
export interface Dataset<Values extends Floats = Float32Array> {
	/** rows x columns.length, row-major. */
	readonly features: Values;
	/** One per row: an index into `labelNames`, or the number itself where `labelNames` is empty. */
	readonly labels: Values;
	readonly rows: number;
	/** Names of the feature columns. */
	readonly columns: readonly string[];
	readonly labelNames: readonly string[];
	/** One key per row, if the schema has a key. */
	readonly keys?: readonly string[];
	/** One uniform secret number per row, which the train/test split has drawn for participation cycles. */
	readonly lots?: Uint32Array;
	/** 1 for each row of the test set, in a dataset that holds both sets. */
	readonly heldOut?: Uint8Array;
	/**
	 * Present if the schema names a person. Rows are then grouped by person: person p has the rows from
	 * `personStarts[p]` up to `personStarts[p + 1]`, at least one, and the last entry is `rows`.
	 */
	readonly personStarts?: Uint32Array;
	/** The index that each row had before the rows were grouped by person. */
	readonly sourceRows?: Int32Array;
}

/** Records in the codes of features/featureEncoder.ts, at the precision that statistics need. */
export type CodedRecords = Dataset<Float64Array>;

/**
 * Returns the rows at `indices`, in that order and at the same precision. The result is not grouped by person.
 * @param indices each in [0, rows)
 * @param allocate the buffer constructor
 */
export function gather<Values extends Floats>(
	dataset: Dataset<Values>,
	indices: Int32Array,
	allocate: new (bytes: number) => ArrayBufferLike = ArrayBuffer,
): Dataset<Values> {
	const width = dataset.columns.length;
	const Numbers = dataset.features.constructor as new (buffer: ArrayBufferLike) => Values;
	const floats = (length: number) => new Numbers(new allocate(length * dataset.features.BYTES_PER_ELEMENT));
	const features = floats(indices.length * width);
	const labels = floats(indices.length);
	for (const [position, index] of indices.entries()) {
		if (index < 0 || index >= dataset.rows) {
			throw new RangeError(`Row ${index} is outside a dataset of ${dataset.rows} rows.`);
		}
		features.set(dataset.features.subarray(index * width, (index + 1) * width), position * width);
		labels[position] = dataset.labels[index]!;
	}
	const { keys, lots, heldOut, personStarts: _starts, sourceRows: _rows, ...rest } = dataset;
	return {
		...rest,
		features,
		labels,
		rows: indices.length,
		...(keys === undefined ? {} : { keys: Array.from(indices, (index) => keys[index]!) }),
		...(lots === undefined ? {} : { lots: Uint32Array.from(indices, (index) => lots[index]!) }),
		...(heldOut === undefined ? {} : { heldOut: Uint8Array.from(indices, (index) => heldOut[index]!) }),
	};
}

/** Shows a technique's function one row at a time, and bounds each unit whatever the function writes. */
import type { Batch } from "../../learning/batch.ts";
import { makeSum, misuse, type OpenSample, type Origin } from "../../privacy/kernel/custody.ts";
import type { BoundedSum } from "../../privacy/kernel/opaque.ts";
import type { AddRow, SparseVector } from "../../privacy/kernel/sparseUnits.ts";
import { clippedSum, type UnitVectors, type WriteUnit } from "../../privacy/kernel/unitSums.ts";
import { valuesOf } from "../../privacy/values.ts";
import type { SampledUnits } from "./samples.ts";
import type { Row, RowStatistic, SparseRows, WriteRow } from "./statistic.ts";

/** The bound of `clippedSum`, with room for a few roundings of a total of up to 2^32 units. */
const UNIT_BOUND = 1 + 2 ** -16;

/** A technique's function from `width` features to `length` values. */
export interface RowFunction extends Pick<RowStatistic, "write" | "length"> {
	readonly width: number;
	/** For the privacy audit: may overwrite what `write` wrote for a sampled row, before it is clipped. */
	readonly canaries?: WriteRow | undefined;
}

type WriteAt = (index: number, into: Float64Array) => void;

/** Adds the units' vectors, each clipped to norm 1. @throws AlthingError `privacy.misuse` */
export function sumRows({ units, origin }: OpenSample<SampledUnits>, rowFunction: RowFunction): BoundedSum {
	const { length } = rowFunction;
	const { records, indices } = units.inPlace ?? { records: units.batch };
	const vectors = openUnits(records, rowFunction, indices);
	const starts = records.personStarts ?? listRowStarts(0, indices?.length ?? records.rows);
	return boundRowSum(clippedSum({ length, bound: 1 }, starts, vectors), origin);
}

/** @param totals of units that were clipped to norm 1 */
export function boundRowSum(totals: Float64Array, origin: Origin): BoundedSum {
	return makeSum({ totals: valuesOf(totals), bound: UNIT_BOUND, origin });
}

/** Returns the starts of the units that are the rows from `first` up to `end`. */
export function listRowStarts(first: number, end: number): Uint32Array {
	const starts = new Uint32Array(end - first + 1);
	for (let i = 0; i < starts.length; i++) starts[i] = first + i;
	return starts;
}

/** Returns what gives the kernel each unit's vector. @throws AlthingError as {@link openRows} */
export function openUnits(
	batch: Batch,
	rowFunction: RowFunction,
	indices: Int32Array | undefined,
): UnitVectors {
	const { length, write } = rowFunction;
	if (typeof write === "function") return averageRows(openRows(batch, rowFunction, indices), length);
	return { addRow: openSparseRows(batch, { ...rowFunction, write }, indices) };
}

function averageRows(writeAt: WriteAt, length: number): WriteUnit {
	const ofRow = new Float64Array(length);
	return (start, end, into) => {
		if (end - start === 1) writeAt(start, into);
		else
			for (let row = start; row < end; row++) {
				writeAt(row, ofRow.fill(0));
				for (let i = 0; i < length; i++) into[i]! += ofRow[i]! / (end - start);
			}
	};
}

/** Returns the function that writes the same vectors in full. */
export function densify(write: RowStatistic["write"]): WriteRow {
	if (typeof write === "function") return write;
	return (row, into) => write.addTerms(row, new FullVector(into));
}

class FullVector implements SparseVector {
	readonly #values: Float64Array;

	constructor(values: Float64Array) {
		this.#values = values;
	}

	add(index: number, value: number): void {
		this.#values[index]! += value;
	}
}

/** Returns the function that adds the terms of a row of the batch. @throws AlthingError as {@link openRows} */
function openSparseRows(
	batch: Batch,
	rowFunction: RowFunction & { readonly write: SparseRows },
	indices: Int32Array | undefined,
): AddRow {
	const { width, length, canaries } = rowFunction;
	const { addTerms } = rowFunction.write;
	const writeAt = openRows(batch, rowFunction, indices);
	if (canaries === undefined) {
		const copyRow = createRowCopier(batch, width, indices);
		return (index, vector) => addTerms(copyRow(index), vector);
	}

	// A canary replaces a whole vector, and then takes the same way through the kernel as any row.
	const whole = new Float64Array(length);
	return (index, vector) => {
		writeAt(index, whole.fill(0));
		for (let i = 0; i < length; i++) if (whole[i] !== 0) vector.add(i, whole[i]!);
	};
}

/** Returns the features [rows, width] that `write` gives the rows. @throws AlthingError `privacy.misuse` */
export function mapFeatures(batch: Batch, width: number, write: WriteRow): Float32Array {
	const writeAt = openRows(batch, { width, length: width, write });
	const [features, mapped] = [new Float32Array(batch.features.length), new Float64Array(width)];
	for (let row = 0; row < batch.rows; row++) {
		writeAt(row, mapped.fill(0));
		features.set(mapped, row * width);
	}
	return features;
}

/**
 * Returns the function that writes a row of the batch. It is tested first, so that no refusal depends on the batch.
 * @param indices the rows that count, if not all of them
 * @throws AlthingError `privacy.misuse` if it gives a made-up row another vector after other rows
 */
export function openRows(batch: Batch, rowFunction: RowFunction, indices?: Int32Array): WriteAt {
	const { width, length } = rowFunction;
	if (batch.features.length !== batch.rows * width)
		throw misuse("the model does not fit the records' columns");

	const writeMadeUp = bindRows(madeUpRows(width), { ...rowFunction, canaries: undefined });
	const later = new Float64Array(length);
	const firsts = [0, 1, 2].map((row) => {
		const first = new Float64Array(length);
		writeMadeUp(row, first);
		return first;
	});
	const requireSame = (row: number) => {
		const first = firsts[row]!;
		writeMadeUp(row, later.fill(0));
		for (let i = 0; i < length; i++)
			if (!Object.is(first[i], later[i])) throw misuse("a row's vector depends on the rows before it");
	};
	// Each now follows another row than it did at first.
	for (const row of [3, 4]) writeMadeUp(row, later.fill(0));
	for (const row of [1, 0, 2]) requireSame(row);

	return bindRows(batch, rowFunction, indices);
}

/** Copies each row, because a view would let the function reach or change the others. */
function createRowCopier(
	{ features, labels }: Batch,
	width: number,
	indices?: Int32Array,
): (index: number) => Row {
	const own = new Float32Array(width);
	const row = { features: own, label: 0 };
	const { buffer, byteOffset } = features;
	return (index) => {
		const at = indices === undefined ? index : indices[index]!;
		own.set(new Float32Array(buffer, byteOffset + at * own.byteLength, width));
		row.label = labels[at]!;
		return row;
	};
}

function bindRows(
	batch: Batch,
	{ width, write: given, canaries }: RowFunction,
	indices?: Int32Array,
): WriteAt {
	const [copyRow, write] = [createRowCopier(batch, width, indices), densify(given)];
	return (index, into) => {
		const row = copyRow(index);
		try {
			write(row, into);
			canaries?.(row, into);
		} catch {
			// The error and its text may depend on the row.
			into.fill(0);
		}
	};
}

/**
 * Returns five rows: one with every flag set, one with none, one with a new mixture each time, and two that move a running
 * minimum and maximum.
 */
function madeUpRows(width: number): Batch {
	const features = new Float32Array(5 * width).fill(-1, 3 * width).fill(1, 4 * width);
	for (let i = 0; i < width; i++) {
		features[i] = 1 - Math.random();
		if (Math.random() < 0.5) features[2 * width + i] = Math.random();
	}
	return { features, labels: Float32Array.of(1, 0, Math.round(Math.random()), 0, 1), rows: 5 };
}

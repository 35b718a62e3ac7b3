import type { NoisedSum } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Design, Frame } from "../formula/types.ts";
import { clamp, type Meter, type Noised } from "./meter.ts";

/** A fit stops if the number of units is below this many standard deviations of its noise. */
const MIN_UNITS_IN_NOISE = 4;

/** Writes the vector of the unit that has the frame's rows from `from` up to `to`. There is at least one. */
export type UnitWriter = (from: number, to: number, vector: Float64Array) => void;

export interface Sample {
	readonly design: Design;
	readonly hasPersons: boolean;
	/** 1 if the unit is the record. */
	readonly rowsPerUnit: number;
}

/** Returns the weight of each of a unit's complete rows. The weights add up to at most `rowsPerUnit`. */
export function rowShare({ rowsPerUnit }: Sample, rows: number): number {
	return rows > rowsPerUnit ? rowsPerUnit / rows : 1;
}

/** Returns the public bound of the prior weights. Rows are weighted by their prior weight divided by it. */
export function maxWeight({ design }: Sample): number {
	return design.weights?.bounds[1] ?? 1;
}

const rowsBeforeByFrame = new WeakMap<Frame, Uint32Array>();

/** Returns, for each row of the table and one past the last, the number of complete rows before it. */
function rowsBefore(table: StudyTable, frame: Frame): Uint32Array {
	const known = rowsBeforeByFrame.get(frame);
	if (known !== undefined) return known;
	const before = new Uint32Array(table.rows + 1);
	for (const row of frame.sourceRows) before[row + 1] = 1;
	for (let row = 0; row < table.rows; row++) before[row + 1]! += before[row]!;
	rowsBeforeByFrame.set(frame, before);
	return before;
}

/** Adapts a writer to a table's units. A unit without a complete row contributes zeros. */
export function overUnits({ design }: Sample, writerOf: (frame: Frame) => UnitWriter): NoisedSum["local"] {
	return (table) => {
		const frame = design.frame(table);
		const before = rowsBefore(table, frame);
		const write = writerOf(frame);
		return (start, end, vector) => {
			if (before[end]! > before[start]!) write(before[start]!, before[end]!, vector);
		};
	};
}

/** Noisy counts. A person counts for at most `rowsPerUnit` complete rows, and as many dropped ones. */
export interface Counts {
	readonly units: number;
	readonly records: number;
	/** Kept between the noise's standard deviation and `records` less that, so that rates are finite. */
	readonly events: number;
	readonly dropped: number;
}

/**
 * Counts the units and their rows.
 * @throws AlthingError `study.too_few_records` if the noise hides the number of units
 */
export function* countUnits(
	meter: Meter,
	sample: Sample,
	isEvent: (frame: Frame, row: number) => boolean,
): Noised<Counts> {
	const { design, hasPersons, rowsPerUnit } = sample;
	const local: NoisedSum["local"] = (table) => {
		const frame = design.frame(table);
		const before = rowsBefore(table, frame);
		return (start, end, vector) => {
			const rows = before[end]! - before[start]!;
			for (let row = before[start]!; row < before[end]!; row++)
				vector[isEvent(frame, row) ? 0 : 1]! += rowShare(sample, rows) / rowsPerUnit;
			vector[2] = Math.min(end - start - rows, rowsPerUnit) / rowsPerUnit;
			if (hasPersons) vector[3] = Math.min(rows, 1);
		};
	};
	const bound = hasPersons ? Math.sqrt(3) : 1;
	const { total, noise } = yield* meter.measure("counts", { length: 4, bound, local });
	const units = hasPersons ? total[3]! : total[0]! + total[1]!;
	if (!(units > MIN_UNITS_IN_NOISE * noise)) throw createRefusal("study.too_few_records/noise");
	const records = Math.max(units, (total[0]! + total[1]!) * rowsPerUnit);
	const edge = Math.min(noise * rowsPerUnit, records / 2);
	const events = clamp(total[0]! * rowsPerUnit, edge, records - edge);
	return { units, records, events, dropped: Math.max(0, total[2]! * rowsPerUnit) };
}

/** Passes the tables of a private study to the kernel. No analysis, plan or run sees a sum before its noise. */
import { AlthingError } from "#crypto/error.ts";
import { encodeUnitShare } from "#src/jobs/kernel/unitShares.ts";
import type { RoundOutput } from "#src/jobs/sumRounds.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";
import { seal } from "#src/privacy/kernel/sealing.ts";
import { addUnits, type WriteUnit } from "#src/privacy/kernel/unitSums.ts";
import type { FillWords } from "#src/privacy/samplers/randomWords.ts";
import type { NoisedSum } from "../contract/analysis.ts";
import { type Scan, type Scans, scanTable } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { NoisedRequest } from "./noisedSums.ts";

/** Adds the clipped vector of every unit. */
export function* scanUnits({ sum }: NoisedRequest): Scans<Float64Array> {
	const shape = { length: sum.length, bound: sum.bound };
	const add: Scan["add"] = (block, { sums }) => addUnits(shape, block.unitStarts, writerOf(sum, block), sums);
	return (yield { sums: shape.length, add }).sums;
}

/**
 * Returns this participant's vector of `length` words: the noisy sums, one after another, and then zeros.
 * @param own the records in memory, or the results of {@link scanUnits}, one after another
 * @param random defaults to the system's generator
 * @throws AlthingError `workers.protocol` if those have the wrong length; never because of a record
 */
export function contributePrivately(
	requests: readonly NoisedRequest[],
	own: StudyTable | Float64Array,
	length: number,
	random?: FillWords,
): Noised<RoundOutput> {
	if (own instanceof Float64Array && own.length !== requests.reduce((all, { sum }) => all + sum.length, 0))
		throw new AlthingError("workers.protocol", "a pass computed other sums than the study's round has");

	const [vector, noise] = [new Uint32Array(length), new Noise(random)];
	let [read, written] = [0, 0];
	for (const request of requests) {
		const totals =
			own instanceof Float64Array
				? own.subarray(read, read + request.sum.length)
				: scanTable(scanUnits(request), own);
		const words = encodeUnitShare("study", totals, request.share, noise);
		vector.set(words, written);
		read += totals.length;
		written += words.length;
	}
	return seal({ vector }, noise.draws);
}

/**
 * A failure may be caused by one record, and may leave that record's values in the writer's buffers. From then on each unit
 * is prepared alone, so that only the failing one is lost.
 */
function writerOf(sum: NoisedSum, table: StudyTable): WriteUnit {
	let shared: WriteUnit | undefined;
	try {
		shared = sum.local(table);
	} catch {
		// The error may depend on a record.
	}
	return (start, end, vector) => {
		const write = shared;
		if (write === undefined) return sum.local(unitOf(table, start, end))(0, end - start, vector);

		shared = undefined;
		write(start, end, vector);
		shared = write;
	};
}

function unitOf(table: StudyTable, start: number, end: number): StudyTable {
	return {
		rows: end - start,
		values: (column) => table.values(column).subarray(start, end),
		codes: (column) => table.codes(column).subarray(start, end),
		// A count over the table would make this unit depend on the others.
		outside: () => 0,
		unitStarts: Uint32Array.of(0, end - start),
		organization: table.organization,
	};
}

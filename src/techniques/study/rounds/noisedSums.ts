/** The sums of a differentially private analysis, which the kernel clips, encodes and noises. */

import { wordCount } from "../../../../crypto/masking/wideRing.ts";
import { PARTITIONS } from "../../../privacy/budget/records.ts";
import { Noise } from "../../../privacy/kernel/noise.ts";
import type { WriteUnit } from "../../../privacy/kernel/unitSums.ts";
import {
	addUnits,
	canClip,
	integersOf,
	sensitivityOf,
	type UnitGrid,
} from "../../../privacy/kernel/unitSums.ts";
import { residuesOf, signedSums } from "../../../privacy/signedSums.ts";
import type { NoisedSum, PrivateAnalysis } from "../contract/analysis.ts";
import { type Scan, type Scans, scanTable } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { type Request, type Requests, requirePlanned, type StudyBits, unusableTotals } from "./request.ts";

/** The encoding and noise of one analysis. All but `mu` are in integer units. */
export interface AnalysisNoise extends UnitGrid {
	/** The L2 sensitivity of each sum at one participant. */
	readonly sensitivity: number;
	/** For each sum, the standard deviation of one participant's noise share. */
	readonly sigmasLocal: readonly number[];
	/** As in {@link PrivateAnalysis.steps}. It counts every share in the sum, and the accountant only the honest ones. */
	readonly mu: number;
}

/**
 * Encodes the sums of a differentially private analysis.
 * @throws AlthingError as {@link requirePlanned}, and whatever the analysis throws
 */
export function* noisedRequests<Result>(
	analysis: PrivateAnalysis<Result>,
	noise: AnalysisNoise,
	bits: StudyBits = 32,
): Requests<Result> {
	const steps = analysis.steps(noise.mu);
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		const sum = step.value;
		requirePlanned(sum, index, { maxSums: noise.sigmasLocal.length, maxLength: analysis.maxLength });
		if (!canClip(sum)) throw unusableTotals();
		const words = yield requestOf(sum, noise, noise.sigmasLocal[index]!, bits);
		step = steps.next(signedSums(words, bits).map((total) => (total / noise.scale) * sum.bound));
	}
	return step.value;
}

function requestOf(sum: NoisedSum, planned: AnalysisNoise, sigma: number, bits: StudyBits): Request {
	function* scans(): Scans<Float64Array> {
		const add: Scan["add"] = (block, { sums }) => addUnits(sum, block.unitStarts, writerOf(sum, block), sums);
		return (yield { sums: sum.length, add }).sums;
	}
	return {
		name: `${sum.name}, ${sum.length} values`,
		length: wordCount(sum.length, bits),
		valueCount: sum.length,
		scans,
		encode(own, random) {
			const integers = integersOf(own instanceof Float64Array ? own : scanTable(scans(), own), planned);
			const sensitivity = Math.max(planned.sensitivity, sensitivityOf(planned.scale, sum.length, bits));
			const noise = new Noise(random);
			noise.add(integers, { name: "study", reads: PARTITIONS, isShare: true, sensitivity, sigma });
			return { words: residuesOf(integers, bits), draws: noise.draws };
		},
	};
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

/** Keeps a failure on streamed records within its analysis. */

import type { ExactSum } from "../contract/analysis.ts";
import { addToSet, type Scan, type Scans, scansOf } from "../contract/scan.ts";

/** Any error or limit gives values that count as an overflow, which refuses one analysis and names no participant. */
export function* containedScans(sum: ExactSum): Scans<Float64Array> {
	const overflow = () => new Float64Array(sum.length).fill(Number.NaN);
	try {
		const scans = scansOf(sum);
		let step = scans.next();
		while (!step.done) {
			const { sets, ...findings } = yield withFailureMark(step.value);
			if (sets.at(-1)!.length > 0) return overflow();
			step = scans.next({ ...findings, sets: sets.slice(0, -1) });
		}
		return step.value;
	} catch {
		return overflow();
	}
}

/** Blocks are read on other threads and machines, so the failure of one travels in a further set of the tally. */
function withFailureMark(scan: Scan): Scan {
	const { sets = [] } = scan;
	return {
		...scan,
		sets: [...sets, 1],
		add(block, tally) {
			try {
				scan.add(block, { ...tally, sets: tally.sets.slice(0, -1) });
			} catch {
				addToSet(tally, sets.length, Float64Array.of(1));
			}
		},
	};
}

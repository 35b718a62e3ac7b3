import type { ExactSum, Steps } from "../contract/analysis.ts";
import { scopedScans } from "../contract/composition.ts";
import { raiseMaximum, type Scans, scansOf } from "../contract/scan.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { countOwnPieces, decodeOwnValues, encodeOwnValues } from "./ownValues.ts";

export interface OwnTask {
	readonly name: string;
	/** The most values of one site. */
	readonly length: number;
	/** Its sums never leave the site: each total is the site's own part. */
	steps(site: number): Steps<ExactSum, ArrayLike<number>>;
}

/** Returns the words of the sum of {@link ownResults}, for `maxLength`. */
export function ownResultsLength(length: number, { organizations }: StudySetting): number {
	return countOwnPieces({ values: length, sites: organizations.length });
}

/** Returns each site's values, padded with zeros. A site without rows has only zeros. */
export function* ownResults(task: OwnTask, setting: StudySetting): Steps<ExactSum, Float64Array[]> {
	const length = ownResultsLength(task.length, setting);
	const shape = { values: task.length, sites: setting.organizations.length };
	const encode = (site: number, values: ArrayLike<number>) => encodeOwnValues(shape, site, values);
	function local(table: StudyTable): Float64Array {
		if (table.rows === 0) return new Float64Array(length);
		const steps = task.steps(table.organization);
		let step = steps.next();
		while (!step.done) step = resume(steps, step.value, table);
		return encode(table.organization, step.value);
	}
	function* scans(): Scans<Float64Array> {
		const { maxima } = yield { maxima: 1, add: (block, tally) => raiseMaximum(tally, 0, block.organization) };
		const site = maxima[0]!;
		if (site < 0) return new Float64Array(length);
		return encode(site, yield* scopedScans(scanAlone(task.steps(site)), task.name));
	}
	return decodeOwnValues(shape, yield { name: task.name, length, span: "counts", local, scans });
}

/** Answers a sum from records in memory. As in {@link scanAlone}, the steps may catch its error. */
function resume<Result>(steps: Steps<ExactSum, Result>, sum: ExactSum, table: StudyTable) {
	let values: Float64Array;
	try {
		values = requireFinite(sum.local(table));
	} catch (error) {
		return steps.throw(error);
	}
	return steps.next(values);
}

function* scanAlone<Result>(steps: Steps<ExactSum, Result>): Scans<Result> {
	let step = steps.next();
	while (!step.done) {
		let values: Float64Array;
		try {
			values = requireFinite(yield* scansOf(step.value));
		} catch (error) {
			step = steps.throw(error);
			continue;
		}
		step = steps.next(values);
	}
	return step.value;
}

function requireFinite(values: Float64Array): Float64Array {
	if (values.every(Number.isFinite)) return values;
	throw createRefusal("study.overflow/not_finite");
}

/** What the formula of an accelerated failure time model means, and the guards of its records. */

import { log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { findColumn } from "../formula/columns.ts";
import { buildTermsDesign } from "../formula/design.ts";
import type { Design, Frame } from "../formula/types.ts";
import { type Guarded, guard, guardLength } from "../regression/guards.ts";
import { guardErrorClusters } from "../regression/localGuards.ts";
import { isSmall, type Partition } from "../regression/smallCounts.ts";
import { summedModel } from "../summedSets.ts";
import { censored, checkHorizon } from "../survival/timeGrid.ts";
import { aftFindings } from "./findings.ts";
import type { AftSpec } from "./keys.ts";

/** Its frames are censored at the horizon, and their `offset` is the logarithm of the time. */
export interface GuardedTimes extends Guarded {
	readonly events: number;
}

/**
 * Returns a design without the intercept, as for a Cox model.
 * @throws AlthingError `job.invalid`
 */
export function buildDesign(
	{ formula, reference, weights, horizon }: AftSpec,
	setting: StudySetting,
): Design {
	// A survival design would accept strata(), and ignore a missing intercept.
	const { hasIntercept, offset } = buildTermsDesign(formula, setting);
	if (!hasIntercept) throw refuseJob("This model requires an intercept. Remove 0 or - 1 from the formula.");
	// The sums weight each record by an exponential, which a chosen offset could concentrate on one of them.
	if (offset) throw refuseJob("This model does not support an offset. Remove offset() from the formula.");

	const column = weights === undefined ? undefined : findColumn(setting, weights);
	const design = buildTermsDesign(formula, setting, { survival: true, reference, weights: column?.name });
	checkHorizon(design.time!.bounds, horizon);
	return design;
}

/** The logarithm of the time takes the place of the offset, so that the guards and the local trial cover it. */
function withLogTimes(design: Design, horizon: number | undefined): Design {
	const time = design.time!;
	const name = `log(${horizon === undefined ? time.name : `pmin(${time.name}, ${horizon})`})`;
	// The bounds only set the scale of the first sum of moments.
	const end = log(time.bounds[1]);
	const frames = new WeakMap<Frame, Frame>();
	return {
		...design,
		offset: { name, bounds: [end - 10, end], expression: 0 },
		frame(table, weights) {
			const whole = design.frame(table, weights);
			if (!frames.has(whole)) {
				const frame = censored(whole, horizon);
				// The guards refuse times of 0.
				frames.set(whole, { ...frame, offset: frame.time.map((value) => (value > 0 ? log(value) : 0)) });
			}
			return frames.get(whole)!;
		},
		withoutEmptyLevels: (counts) => withLogTimes(design.withoutEmptyLevels(counts), horizon),
	};
}

export function describeSums(design: Design, { horizon }: AftSpec): Summed {
	const summed = summedModel(design, { horizon });
	const logged = withLogTimes(design, horizon);
	const logTime = summedModel(logged, {}).quantities.find(({ name }) => name === logged.offset!.name)!;
	return { ...summed, quantities: [...summed.quantities, logTime] };
}

/** Returns the words of the longest sum of {@link guardTimes}. */
export function countGuardWords(design: Design): number {
	return guardLength(design, 5);
}

/** @throws AlthingError `study.outcome`, and as {@link guard} and {@link guardErrorClusters} */
export function* guardTimes(
	stated: Design,
	{ horizon }: AftSpec,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, GuardedTimes> {
	const design = withLogTimes(stated, horizon);
	const local = ({ y, time }: Frame) => [sumOf(y), time.filter((value) => value === 0).length];
	const refuse = () => aftFindings.refuse("study.outcome/zero_times", { time: design.time!.name });
	// A few are refused before the moments, which the fit without them could be subtracted from.
	const zeroTimes: Partition = {
		subject: design.time!.name,
		parts: 1,
		partOf: ({ time }, row) => (time[row] === 0 ? 0 : -1),
		refuse,
	};
	const options = {
		design,
		setting,
		weights,
		perOrganization: design.usesSite,
		partitions: [partitionByEvent(design), zeroTimes],
	};
	const guarded = yield* guard({ ...options, extra: { length: 2, local } });

	const [events = 0, zeros = 0] = guarded.extra;
	if (events === 0)
		throw createRefusal("study.disclosive/few_events", { smallestCell: setting.smallestCell });
	if (zeros > 0) throw refuse();
	if (guarded.offset.spread === 0)
		throw createRefusal("study.outcome/constant", { outcome: design.time!.name });
	return { ...(yield* guardErrorClusters(guarded, options, undefined, guarded.terms.length + 2)), events };
}

/** The sums give the events' totals of the terms, and by subtraction those of the censored records. */
function partitionByEvent({ response }: Design): Partition {
	return {
		subject: response.name,
		parts: 2,
		partOf: ({ y }, row) => y[row]!,
		refuse: (smallestCell, [, events]) =>
			isSmall(events!, smallestCell)
				? createRefusal("study.disclosive/few_events", { smallestCell })
				: aftFindings.refuse("study.disclosive/few_censored", { subject: response.name, smallestCell }),
	};
}

/** Releases the noisy histograms of a measuring plan. All that is derived from them is post-processing. */

import { roundedCount } from "#src/data/roundedCount.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { effectiveNoiseMultiplier } from "#src/privacy/integerNoise.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { Released } from "#src/privacy/kernel/opaque.ts";
import { paddedToEstimate } from "#src/privacy/kernel/padding.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { seal } from "#src/privacy/kernel/sealing.ts";
import {
	type Selection,
	type SparseHistogram,
	selectionThreshold,
	selectPartitions,
} from "#src/privacy/mechanisms/partitionSelection.ts";
import { CLEARLY_FILLED } from "#src/techniques/queries/measuredBounds.ts";
import { PUBLIC_WORDS } from "../describing/publicWords.ts";
import { mayHoldCodes } from "../describing/repeatedIds.ts";
import { RANGE_CELLS } from "./columnTally.ts";
import { type Findings, featureFinding, withFewCodes } from "./featureFinding.ts";
import type { FileTallies } from "./fileTallies.ts";
import { recordsIn } from "./forms.ts";
import { labelFinding } from "./labelFinding.ts";
import type { Counted, Measured, NoisyCount, Survey } from "./measured.ts";
import { isExactReading, type MeasuringPlan, sigmaOf } from "./measuringPlan.ts";
import { lastPassShares, secondLookShares, surveyShares } from "./passShares.ts";
import type { NoisyCells } from "./ranges.ts";

export type { Findings };

/** Typical costs of the noise: on a column's public cells, and on its repeated values, whose number grows with the rows. */
const COLUMN_MS = 10;
const CELL_MS = 3e-4;

/**
 * Releases a histogram of L2 sensitivity 1.
 * @param isSummary whether its few cells are judged by how they compare, and not by which stand out from the noise
 */
type Release = (histogram: SparseHistogram, selection: Selection, isSummary?: boolean) => SparseHistogram;

/**
 * Measures the columns with differential privacy.
 * @param charge has the node charge the Gaussian mechanism of the plan, durably
 * @throws AlthingError `privacy.unpaid`, and what `charge` throws
 */
export async function measureColumns(
	plan: MeasuringPlan,
	tallies: FileTallies,
	charge: () => Promise<unknown>,
): Promise<Released<Findings>> {
	await charge();
	const event = gaussian(plan.noiseMultiplier);
	const receipt = new Receipt(
		PARTITIONS.map((partition) => ({ partition, event, extraDelta: plan.selectionDelta })),
	);

	const noise = new Noise();
	const release: Release = (histogram, selection) => {
		noise.note(PARTITIONS, gaussian(effectiveNoiseMultiplier({ sigma: selection.sigma, sensitivity: 1 })));
		return selectPartitions(histogram, selection);
	};
	const estimatedMs = plan.columns.length * (COLUMN_MS + CELL_MS * roundedCount(tallies.rows));
	const findings = await paddedToEstimate(estimatedMs, async () => findingsBy(plan, tallies, release));
	return receipt.release(seal(findings, noise.draws), { promise: { epsilon: plan.epsilon } });
}

/**
 * Returns the findings as if the noise on every count were `sigmas` standard deviations. The result is not
 * private: it may only help to decide whether to spend budget, and must never reach a schema.
 */
export function rehearseColumns(plan: MeasuringPlan, tallies: FileTallies, sigmas: number): Findings {
	if (isExactReading(plan)) return readColumnsExactly(plan, tallies);
	return findingsBy(plan, tallies, ({ cells, keys }, selection, isSummary) => {
		if (isSummary) return { cells, keys };
		const noise = sigmas * selection.sigma;
		return {
			cells: cells.map((count) =>
				count + noise > CLEARLY_FILLED * selection.sigma ? Math.max(count, count + noise) : 0,
			),
			keys: new Map([...keys].filter(([, count]) => count + noise >= selectionThreshold(selection))),
		};
	});
}

/**
 * Returns the findings of an exact reading, which are not private. They follow from the same rules as noisy ones, but
 * only from the counts of at least the plan's `minimumCount`.
 */
export function readColumnsExactly(plan: MeasuringPlan, tallies: FileTallies): Findings {
	const { minimumCount } = plan;
	// The rules judge counts by their noise. At this level, every count that is kept stands out.
	const sigma = (minimumCount - 1) / CLEARLY_FILLED;
	const suppress = (counts: readonly number[]) => counts.map((count) => (count < minimumCount ? 0 : count));

	const measured = plan.columns.map(({ name }): Measured => {
		const tally = tallies.columns.get(name)!;
		const forms = { counts: suppress(tally.forms), sigma };
		const cells = suppress([...tally.ranges, tally.kinds.text + tally.doubtfulCells]);
		const keys = new Map([...tally.values.keys].filter(([, count]) => count >= minimumCount));
		const hasSerials = recordsIn(forms, ["serial"]) > recordsIn(forms, ["text"]);
		return {
			forms,
			survey: surveyOf({ counts: cells, sigma }),
			values: selectedValues({ cells: suppress(tally.values.cells), keys }, sigma),
			valueSigma: sigma,
			numberValues: [...tally.firstNumbers].filter(([, count]) => count >= minimumCount),
			pairs: { count: tally.consecutivePairs, sigma },
			repeats: mayHoldCodes(name, hasSerials) ? { count: tally.repeats, sigma } : undefined,
		};
	});
	return interpret(plan, measured);
}

function findingsBy(plan: MeasuringPlan, tallies: FileTallies, release: Release): Findings {
	return interpret(plan, releasedBy(plan, tallies, release));
}

function interpret(plan: MeasuringPlan, columns: readonly Measured[]): Findings {
	const findings = columns.map((measured, place) => {
		const { name } = plan.columns[place]!;
		const found = name === plan.label ? labelFinding(plan, measured) : featureFinding(plan, place, measured);
		return [name, found] as const;
	});
	return withFewCodes(plan, new Map(findings));
}

/** Runs the three passes. The tallies reach nothing but `release`. */
function releasedBy(plan: MeasuringPlan, tallies: FileTallies, release: Release): Measured[] {
	const { columns, minimumCount, selectionDelta } = plan;
	const exact = columns.map(({ name }) => tallies.columns.get(name)!);
	let left = 1;
	// Public cells have no threshold, so they use none of the delta.
	const releaseCells = (
		cells: readonly number[],
		share: number,
		isSummary = false,
	): NoisyCells | undefined => {
		if (share === 0) return undefined;
		left -= share;
		const sigma = sigmaOf(plan, share);
		const selection = { sigma, minimumCount, delta: selectionDelta };
		return { counts: release({ cells, keys: new Map() }, selection, isSummary).cells, sigma };
	};
	const releaseCount = (count: number, share: number): NoisyCount | undefined => {
		const noisy = releaseCells([count], share, true);
		return noisy && { count: noisy.counts[0]!, sigma: noisy.sigma };
	};

	const firstForms = columns.map(({ formShare }, place) =>
		releaseCells(exact[place]!.forms, formShare, true),
	);
	const allForms = secondLookShares(plan, firstForms).map((share, place) => {
		const again = releaseCells(exact[place]!.forms, share, true);
		return again ? averaged(firstForms[place]!, again) : firstForms[place];
	});

	const known = surveyShares(plan, allForms, left).map((share, place) => {
		const { ranges, kinds, doubtfulCells } = exact[place]!;
		const cells = releaseCells([...ranges, kinds.text + doubtfulCells], share);
		return { forms: allForms[place], survey: cells && surveyOf(cells) };
	});

	const shares = lastPassShares(plan, known, left);
	const delta = selectionDelta / shares.filter(({ values }) => values > 0).length;
	return known.map(({ forms, survey }, place) => {
		const [tally, share] = [exact[place]!, shares[place]!];
		const valueSigma = share.values > 0 ? sigmaOf(plan, share.values) : 0;
		const selection = { sigma: valueSigma, minimumCount, delta };
		const again = releaseCells(tally.ranges, share.ranges);
		return {
			forms,
			survey: survey && again ? { ...survey, ranges: averaged(survey.ranges, again) } : survey,
			values: share.values > 0 ? selectedValues(release(tally.values, selection), valueSigma) : [],
			valueSigma,
			pairs: releaseCount(tally.consecutivePairs, share.pairs),
			repeats: releaseCount(tally.repeats, share.repeats),
		};
	});
}

function surveyOf({ counts, sigma }: NoisyCells): Survey {
	return { ranges: { counts: counts.slice(0, RANGE_CELLS), sigma }, texts: counts.at(-1)!, textSigma: sigma };
}

/** Combines two releases of the same cells, each weighted by its precision. */
function averaged(first: NoisyCells, second: NoisyCells): NoisyCells {
	const weight = second.sigma ** 2 / (first.sigma ** 2 + second.sigma ** 2);
	return {
		counts: first.counts.map((count, cell) => weight * count + (1 - weight) * second.counts[cell]!),
		sigma: first.sigma * Math.sqrt(weight),
	};
}

/** Public words that stand out from the noise, and the selected keys. */
function selectedValues({ cells, keys }: SparseHistogram, sigma: number): Counted {
	const words = PUBLIC_WORDS.map((word, cell) => [word, cells[cell]!] as const);
	return [...words.filter(([, count]) => count > CLEARLY_FILLED * sigma), ...keys].sort(
		([, a], [, b]) => b - a,
	);
}

/** The first stages of a fit: the number of records, and the ranges of each number, date and label. */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { FitSetting } from "../contract.ts";
import { FINAL } from "../lanes.ts";
import type { SiteRows } from "../siteRows.ts";
import { concatenate, createCursor, createShortageError, type Stage } from "../stage.ts";
import type { Range, StateAt } from "../state.ts";
import { countBins, listSamples, type Sample } from "./design.ts";
import { startKeys } from "./keys.ts";
import {
	chooseOpen,
	createLocator,
	divideRange,
	fillRanges,
	listMagnitudes,
	MAX_RANGE_PASSES,
} from "./ranges.ts";

/** A fit needs this many times the smallest cell, so that its folds are not nearly empty. */
const MIN_CELLS = 5;
const MAX_ROWS = 2 ** 32 - 1;

export const sizeStage: Stage<StateAt<"size">> = {
	plan: () => ({ length: 3, span: "counts" }),

	compute(site) {
		const training = site.listTraining().reduce((sum, row) => sum + site.weights[row]!, 0);
		return Float64Array.of(site.count, site.persons, Math.round(training));
	},

	advance(setting, { sums }, totals) {
		const [rows = 0, persons = 0, training = 0] = totals.map((total) =>
			clamp(Math.round(total), 0, MAX_ROWS),
		);
		const least = MIN_CELLS * setting.smallestCell;
		if (Math.min(rows, persons, training) < least) throw createShortageError(least, "records");
		const ranges = listSamples(setting).map(() => []);
		return { stage: "ranges", sums, size: { rows, persons }, pass: 0, ranges };
	},
};

export const rangeStage: Stage<StateAt<"ranges">> = {
	plan: (setting, state) => ({
		length: sumOf(listParts(setting, state).map((parts) => parts.length)),
		span: 2 * state.size.rows,
	}),

	compute(site, state) {
		const samples = listSamples(site.setting);
		return concatenate(
			listParts(site.setting, state).map((parts, i) =>
				weighParts(site, samples[i]!, parts, state.ranges[i]!),
			),
		);
	},

	advance(setting, state, totals) {
		const take = createCursor(totals);
		const fill = (parts: Range[]) => fillRanges(parts, take(parts.length));
		const ranges = state.ranges.map((known) => {
			if (state.pass === 0) return fill(listMagnitudes());
			const open = new Set(chooseOpen(known, countBins(setting), setting.smallestCell));
			return known.flatMap((range) => (open.has(range) ? fill(divideRange(range)) : range));
		});
		const next = { ...state, pass: state.pass + 1, ranges };
		const isOpen = next.pass < MAX_RANGE_PASSES && listParts(setting, next).some((parts) => parts.length > 0);
		return isOpen ? next : startKeys(setting, next);
	},
};

/** Returns the ranges of each sample that the next sum counts. */
function listParts(setting: FitSetting, { pass, ranges }: StateAt<"ranges">): Range[][] {
	const bins = countBins(setting);
	return ranges.map((known) =>
		pass === 0 ? listMagnitudes() : chooseOpen(known, bins, setting.smallestCell).flatMap(divideRange),
	);
}

/** @param known the sample's ranges so far. Those that are not divided keep their values, so that none is counted twice */
function weighParts(
	site: SiteRows,
	sample: Sample,
	parts: readonly Range[],
	known: readonly Range[],
): Float64Array {
	const weights = new Float64Array(parts.length);
	if (parts.length === 0) return weights;
	const { labels, events } = site.records;
	const [locate, locateKnown] = [createLocator(parts), createLocator(known)];
	const open = new Set(chooseOpen(known, countBins(site.setting), site.setting.smallestCell));
	const isSettled = known.map((range) => !open.has(range));
	const isFeature = typeof sample === "number";
	for (const row of isFeature ? site.listFitted(FINAL) : site.listTraining()) {
		if (sample === "event times" && !events![row]) continue;
		const value = isFeature ? site.readCode(row, sample) : labels[row]!;
		const index = locate(value);
		if (index >= 0 && !isSettled[locateKnown(value)]) weights[index]! += site.weights[row]!;
	}
	return weights;
}

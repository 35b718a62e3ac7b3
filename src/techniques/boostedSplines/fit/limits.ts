/** What a fit supports, and bounds on its costs that follow from the schema alone and hold for any totals. */
import { AlthingError } from "#crypto/error.ts";
import { BUCKETS } from "#src/data/features/buckets.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { CYCLE_PLACES, CYCLES } from "#src/data/features/timestamps.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { countTreeBytes, MAX_BINS } from "../model/packedTree.ts";
import { countMaxTrees, MAX_TREES } from "./boosting.ts";
import { CALIBRATION_PASSES } from "./calibration.ts";
import type { FitSetting } from "./contract.ts";
import { MAX_PILOTS } from "./lanes.ts";
import { HISTORY_STEPS } from "./smooth/descent.ts";
import { MAX_PRODUCTS, MIN_BLOCK_CELLS } from "./smooth/layout.ts";
import { MAX_SMOOTH_PASSES } from "./smooth/smooth.ts";
import { countBins, countKnots, listSamples, MAX_INPUTS_PER_CATEGORY } from "./survey/design.ts";
import { countMaxKeys, MAX_KEYS_PER_SUM } from "./survey/keys.ts";
import { MAGNITUDES, MAX_PARTS, MAX_RANGE_PASSES } from "./survey/ranges.ts";
import { MAX_INTERVALS } from "./survey/target.ts";
import { DEPTH, HEADER_LENGTH, MAX_CHANNELS, MAX_OPEN_NODES, MAX_SAMPLED_INPUTS } from "./trees/request.ts";

const MAX_COLUMNS = 1000;
const MAX_CLASSES = 100;
const MAX_COLUMNS_TIMES_CLASSES = 20_000;
const MAX_LISTED_VALUES = 100_000;

const MAX_LANES = MAX_PILOTS + 1;
/** Each sum of keys but the last two is at least half full. */
const MAX_KEY_SUMS =
	2 + Math.ceil((2 * (MAX_LISTED_VALUES + MAX_COLUMNS * (BUCKETS + 2))) / MAX_KEYS_PER_SUM);
/** The most sums of any fit. A table with at most 30 columns of codes needs two sums of keys, and 341 in all. */
export const MAX_FIT_SUMS =
	1 +
	MAX_RANGE_PASSES +
	MAX_KEY_SUMS +
	1 +
	MAX_SMOOTH_PASSES +
	1 +
	(DEPTH + MAX_TREES + 1) +
	CALIBRATION_PASSES;
/** The splits of one tree, which are also the open nodes of all growing trees. */
const MAX_SPLITS = sumOf(Array.from({ length: DEPTH }, (_, level) => Math.min(1 << level, MAX_OPEN_NODES)));

/** @throws AlthingError `job.model_mismatch` */
export function requireSupported({ columns, outputs }: FitSetting): void {
	const refuse = (reason: string) => new AlthingError("job.model_mismatch", `An exact training ${reason}`);
	const embedded = columns.find(isEmbedded);
	if (embedded !== undefined)
		throw refuse(
			`cannot learn from text or images. Leave out the column "${embedded.name}", or train with differential privacy.`,
		);
	if (outputs > MAX_CLASSES)
		throw refuse(
			`supports at most ${MAX_CLASSES} classes, but the label has ${outputs}. Merge some classes.`,
		);
	const most = Math.min(MAX_COLUMNS, Math.floor(MAX_COLUMNS_TIMES_CLASSES / outputs));
	if (columns.length > most)
		throw refuse(
			`supports at most ${most} columns for this label, but the schema has ${columns.length}. Leave out some columns.`,
		);
	if (
		sumOf(columns.map((column) => (column.kind === "category" ? column.values.length : 0))) >
		MAX_LISTED_VALUES
	)
		throw refuse(
			`supports at most ${MAX_LISTED_VALUES} listed categories in all. List fewer, and set "codes: true" for the rest.`,
		);
}

/** Returns the most keys that are counted, cells of the smooth model, terms, and inputs of trees. */
function boundDesign(setting: FitSetting) {
	let [keys, curves, tables, inputs] = [0, 0, 0, 0];
	for (const column of setting.columns) {
		const buckets = "codes" in column ? BUCKETS : 0;
		if (column.kind === "category") {
			const values = column.values.length + 2 + buckets;
			keys += values;
			tables++;
			inputs += values - 1 < MAX_BINS ? 1 : MAX_INPUTS_PER_CATEGORY + 1;
			continue;
		}
		const cycles = column.kind === "timestamp" ? CYCLES : [];
		keys += buckets + sumOf(cycles.map((cycle) => CYCLE_PLACES[cycle].length));
		curves++;
		tables += cycles.length + Number(buckets > 0);
		inputs += 1 + cycles.length;
	}
	const kept = Math.min(keys, countMaxKeys(setting));
	const cells = 1 + curves * (countKnots(setting) + 2) + kept + tables + MAX_INTERVALS;
	return { keys, cells, terms: curves + tables, inputs };
}

/** A number's smooth model is fitted with two links. */
function boundSmoothLanes({ task }: FitSetting): number {
	return task === "regression" ? 2 * MAX_LANES : MAX_LANES;
}

/** Returns the most values in one sum. */
export function boundSumLength(setting: FitSetting): number {
	const { outputs } = setting;
	const { keys, cells, inputs } = boundDesign(setting);
	const ranges = listSamples(setting).length * Math.max(MAGNITUDES, countBins(setting) * MAX_PARTS);
	const lanes = boundSmoothLanes(setting);
	const products = Math.min(lanes * cells * cells, MAX_PRODUCTS + lanes * cells * (MIN_BLOCK_CELLS / 2 + 1));
	const smooth = lanes * (3 + outputs + cells * (outputs + 1)) + products;
	const histograms =
		MAX_SPLITS * Math.min(inputs, MAX_SAMPLED_INPUTS) * MAX_BINS * (Math.min(outputs, MAX_CHANNELS) + 2);
	const trees = MAX_LANES * (HEADER_LENGTH + (MAX_SPLITS + 1) * 2 * outputs + histograms);
	return Math.max(ranges, Math.min(keys, MAX_KEYS_PER_SUM), smooth, trees);
}

/** Returns the most scores in the final model's curves, tables and leaves. */
export function boundParameters(setting: FitSetting): number {
	return setting.outputs * (boundDesign(setting).cells + countMaxTrees(setting) * (MAX_SPLITS + 1));
}

/** Returns the most bytes of an encoded state. */
export function boundStateBytes(setting: FitSetting): number {
	const { outputs } = setting;
	const { cells, terms, inputs } = boundDesign(setting);
	const ranges =
		listSamples(setting).length * (MAGNITUDES + (MAX_RANGE_PASSES - 1) * countBins(setting) * MAX_PARTS);
	const design = 64 * cells + 256 * terms + 24 * MAX_BINS * inputs + 4096;
	const survey = 56 * ranges + design;
	const smooth = boundSmoothLanes(setting) * 8 * cells * (outputs * (3 + 2 * HISTORY_STEPS) + 2);
	const tree = countTreeBytes(MAX_SPLITS + 1, outputs) + 16;
	const lane =
		countMaxTrees(setting) * tree + 9 * cells * outputs + 8 * inputs + (DEPTH + 1) * 96 * (MAX_SPLITS + 1);
	return Math.max(survey, design + smooth, 2 * design + MAX_LANES * lane);
}

/** Returns the most bytes that a `FitSite` keeps for each row, beside the records themselves. */
export function boundRowBytes(setting: FitSetting): number {
	const { terms, inputs } = boundDesign(setting);
	const shared = 48 + 8 * (MAX_CHANNELS + 2) + 32 * setting.outputs;
	return 6 * terms + inputs + shared + MAX_LANES * (8 * setting.outputs + DEPTH + 18);
}

/** Generated tables, and a fit that adds the sites' values in process. */
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { FitSetting, SiteRecords } from "#src/techniques/boostedSplines/fit/contract.ts";
import { advanceFit, readResult, startFit } from "#src/techniques/boostedSplines/fit/fit.ts";
import { FitSite } from "#src/techniques/boostedSplines/fit/site.ts";
import type { FitState } from "#src/techniques/boostedSplines/fit/state.ts";
import { decodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";

export interface Row {
	readonly codes: readonly number[];
	readonly label: number;
	readonly event?: number;
	readonly isTest?: boolean;
	readonly lot?: number;
	/** A person's rows are consecutive. */
	readonly person?: number;
}

/** The bounds are wrong on purpose, since a fit must ignore them. */
export const NUMBER: FeatureColumn = { name: "number", kind: "number", bounds: [0, 1e-3], missing: 0 };
export const FLAG: FeatureColumn = { name: "flag", kind: "yes-no" };

export function listCategory(count: number, codes?: true): FeatureColumn {
	return {
		name: "category",
		kind: "category",
		values: Array.from({ length: count }, (_, i) => `v${i}`),
		...(codes && { codes }),
	};
}

export function createSetting(
	task: FitSetting["task"],
	columns: readonly FeatureColumn[],
	outputs = 1,
): FitSetting {
	return { task, columns, outputs, smallestCell: 10 };
}

/** The generator of Park and Miller, with the multiplier 48271. */
export function createRandom(seed: number) {
	let state = 1_234_567 * seed + 89;
	const uniform = () => {
		state = (state * 48_271) % 2_147_483_647;
		return state / 2_147_483_647;
	};
	return {
		uniform,
		below: (count: number) => Math.floor(uniform() * count),
		normal: () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform()),
		flip: (logOdds: number) => Number(uniform() < 1 / (1 + Math.exp(-logOdds))),
	};
}
export type Random = ReturnType<typeof createRandom>;

/** Every fifth row is in the test set, unless the row says otherwise. */
export function generateRows(count: number, create: (random: Random, index: number) => Row, seed = 1): Row[] {
	const random = createRandom(seed);
	return Array.from({ length: count }, (_, i) => ({
		isTest: i % 5 === 0,
		lot: random.below(2 ** 30),
		...create(random, i),
	}));
}

export function toRecords(rows: readonly Row[]): SiteRecords {
	const starts = [...rows.keys()].filter((i) => i === 0 || rows[i]!.person !== rows[i - 1]!.person);
	return {
		rows: rows.length,
		features: rows.flatMap(({ codes }) => codes),
		labels: rows.map(({ label }) => label),
		events: rows.map(({ event }) => event ?? 0),
		isTest: rows.map(({ isTest }) => Number(isTest)),
		lots: rows.map(({ lot }) => lot!),
		personStarts: rows[0]?.person === undefined ? undefined : [...starts, rows.length],
	};
}

/** @param inspect sees each state with its totals, and may change the totals */
export function fitSites(
	setting: FitSetting,
	parts: readonly (readonly Row[])[],
	inspect?: (state: FitState, totals: Float64Array) => void,
) {
	const sites = parts.map((rows) => new FitSite(setting, toRecords(rows)));
	let state = startFit(setting);
	while (state.stage !== "done") {
		const values = sites.map((site) => site.computeValues(state));
		const totals = values.reduce((sum, own) => sum.map((value, i) => value + own[i]!));
		inspect?.(state, totals);
		state = advanceFit(setting, state, totals);
	}
	const result = readResult(state)!;
	return { result, sums: state.sums, final: decodeModel(result.final), tested: decodeModel(result.tested) };
}

export function findLargestGap(one: ArrayLike<number>, other: ArrayLike<number>): number {
	if (one.length !== other.length) return Number.POSITIVE_INFINITY;
	return Math.max(...Array.from(one, (value, i) => Math.abs(value - other[i]!)));
}

/** Tables of a number, a flag and three categories, whose labels follow a linear model. */
export const LINEAR_COLUMNS = [NUMBER, FLAG, listCategory(3)];

export function generateLinear(task: FitSetting["task"], count: number): Row[] {
	return generateRows(count, (random) => {
		const codes = [Math.round(600 + 100 * random.normal()) / 10, random.flip(-0.5), random.below(3)] as const;
		const score = 0.08 * (codes[0] - 60) - 0.9 * codes[1] + [0, 0.7, -0.6][codes[2]]!;
		if (task === "regression") return { codes, label: 5 * (score + random.normal()) - 40 };
		if (task === "binary") return { codes, label: random.flip(score) };
		if (task === "multiclass") {
			const logits = [0, score, codes[1] - score / 2].map(
				(logit) => logit - Math.log(-Math.log(random.uniform())),
			);
			return { codes, label: logits.indexOf(Math.max(...logits)) };
		}
		// A Weibull time, so the baseline hazard is not constant.
		const time = 1000 * (-Math.log(random.uniform()) / Math.exp(score)) ** (1 / 1.5);
		const censored = 2000 * random.uniform();
		return { codes, label: Math.ceil(Math.min(time, censored)), event: Number(time <= censored) };
	});
}

/** Eighty groups of twelve rows, whose means differ about as much as their noise. */
export function generateGroups(): Row[] {
	const random = createRandom(7);
	const effects = Array.from({ length: 80 }, () => 0.4 * random.normal());
	return generateRows(960, ({ normal }, i) => ({
		codes: [i % 80],
		label: effects[i % 80]! + normal(),
		isTest: false,
	}));
}

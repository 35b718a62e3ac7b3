/** The stage that finds the frequent categories, buckets of codes, and places in the cycles of timestamps. */
import { BUCKETS, NUMBER_MODULUS, unlistedCode } from "#src/data/features/buckets.ts";
import { CYCLE_PLACES, cyclesOf } from "#src/data/features/timestamps.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { readSource } from "../../model/model.ts";
import type { FitSetting } from "../contract.ts";
import type { SiteRows } from "../siteRows.ts";
import { concatenate, createCursor, type Stage, snapWeight } from "../stage.ts";
import type { FitState, KeyCounts, StateAt } from "../state.ts";
import { buildDesign, countKnots, listSamples } from "./design.ts";
import { outlineTarget } from "./target.ts";

type State = StateAt<"keys">;
type Request = State["pending"][number];

/** One sum counts at most this many keys. */
export const MAX_KEYS_PER_SUM = 2 ** 17;
/** The first key of a category. It stands for all unlisted values, whose buckets are counted only if they are frequent. */
const UNLISTED = -2;

/** Returns the most keys that get scores of their own, over all columns. The most frequent ones are kept. */
export function countMaxKeys({ outputs }: FitSetting): number {
	return Math.min(16_000, Math.floor(48_000 / outputs));
}

export function startKeys(setting: FitSetting, { sums, size, ranges }: StateAt<"ranges">): FitState {
	const samples = listSamples(setting);
	const pending = setting.columns.flatMap((feature, column): Request[] => {
		if (feature.kind === "category")
			return [{ column, reads: "category", first: UNLISTED, length: feature.values.length - UNLISTED }];
		if (feature.kind === "timestamp")
			return cyclesOf(feature).map((reads) => ({
				column,
				reads,
				first: 0,
				length: CYCLE_PLACES[reads].length,
			}));
		// A curve can give each of a few values its own score.
		const needsBuckets =
			feature.kind === "number" &&
			feature.codes &&
			ranges[samples.indexOf(column)]!.length > countKnots(setting);
		return needsBuckets ? [{ column, reads: "bucket", first: 0, length: NUMBER_MODULUS }] : [];
	});
	return endIfCounted(setting, { stage: "keys", sums, size, ranges, pending, frequent: [] });
}

export const keyStage: Stage<State> = {
	plan: (_, state) => ({
		length: sumOf(listDue(state).map(({ length }) => length)),
		span: 2 * state.size.rows,
	}),

	compute: (site, state) => concatenate(listDue(state).map((request) => weighKeys(site, request))),

	advance(setting, state, totals) {
		const due = listDue(state);
		const pending = state.pending.slice(due.length);
		const frequent = [...state.frequent];
		const take = createCursor(totals);
		for (const request of due) {
			const { column, reads, first, length } = request;
			const weights = take(length).map(snapWeight);
			if (first === UNLISTED) {
				if (weights[0]! >= setting.smallestCell && "codes" in setting.columns[column]!)
					pending.push({ column, reads, first: unlistedCode(BUCKETS - 1), length: BUCKETS });
				weights[0] = 0;
			}
			const kept = [...weights.keys()].filter((i) => weights[i]! >= setting.smallestCell);
			const found = {
				column,
				reads,
				keys: kept.map((i) => first + i),
				weights: kept.map((i) => weights[i]!),
			};
			const listed = frequent.findIndex((one) => one.column === column && one.reads === reads);
			if (listed < 0) frequent.push(found);
			else frequent[listed] = joinCounts(found, frequent[listed]!);
		}
		return endIfCounted(setting, { ...state, pending, frequent: keepMost(frequent, countMaxKeys(setting)) });
	},
};

function endIfCounted(setting: FitSetting, state: State): FitState {
	if (state.pending.length > 0) return state;
	const { sums, size, ranges, frequent } = state;
	const design = buildDesign(setting, size, ranges, frequent);
	return { stage: "census", sums, size, design, target: outlineTarget(setting, ranges) };
}

function listDue({ pending }: State): Request[] {
	let total = 0;
	return pending.filter(({ length }, i) => {
		total += length;
		return i === 0 || total <= MAX_KEYS_PER_SUM;
	});
}

function weighKeys(site: SiteRows, { column, reads, first, length }: Request): Float64Array {
	const weights = new Float64Array(length);
	for (let row = 0; row < site.count; row++) {
		const key = readSource(reads, site.readCode(row, column));
		const index = (first === UNLISTED ? Math.max(key, UNLISTED) : key) - first;
		if (index >= 0 && index < length) weights[index]! += site.weights[row]!;
	}
	return weights;
}

function joinCounts(lower: KeyCounts, upper: KeyCounts): KeyCounts {
	return { ...lower, keys: [...lower.keys, ...upper.keys], weights: [...lower.weights, ...upper.weights] };
}

/** Drops the rarest keys until at most `most` remain. The buckets of numbers go first, because a number also has its curve. */
function keepMost(frequent: KeyCounts[], most: number): KeyCounts[] {
	const all = frequent.flatMap(({ weights }, source) => weights.map((weight, i) => ({ source, i, weight })));
	if (all.length <= most) return frequent;
	const rank = ({ source }: { source: number }) => Number(frequent[source]!.reads === "bucket");
	all.sort((a, b) => rank(a) - rank(b) || b.weight - a.weight);
	const kept = Map.groupBy(all.slice(0, most), ({ source }) => source);
	return frequent.map((counts, source) => {
		const indices = (kept.get(source) ?? []).map(({ i }) => i).sort((a, b) => a - b);
		return {
			...counts,
			keys: indices.map((i) => counts.keys[i]!),
			weights: indices.map((i) => counts.weights[i]!),
		};
	});
}

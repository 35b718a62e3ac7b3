/** Chooses which cases of a plan run, and in which order. */
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { type Case, formatCase } from "./deviation.ts";
import type { Candidate } from "./plan.ts";

export interface Selection {
	/** Number of single deviations to run; all by default. */
	readonly sample?: number | undefined;
	/** Number of further runs that combine two deviations. */
	readonly pairs?: number | undefined;
	readonly seed?: number | undefined;
	/** Runs only the cases whose names match. */
	readonly match?: RegExp | undefined;
	/** Runs part `index` (from 1) of `count`. */
	readonly shard?: { readonly index: number; readonly count: number } | undefined;
}

export function* selected(
	candidates: readonly Candidate[],
	{ sample = Number.POSITIVE_INFINITY, pairs = 0, seed = 1, match, shard }: Selection,
): Iterable<Case> {
	const random = seededRandomForTests(seed);
	const matching = candidates.filter((one) => match?.test(formatCase(one.case)) ?? true);
	let place = 0;
	for (const cases of [first(pairs, paired(matching, random)), first(sample, stratified(matching, random))])
		for (const one of cases) if (shard === undefined || place++ % shard.count === shard.index - 1) yield one;
}

function* first<T>(count: number, values: Iterator<T>): Iterable<T> {
	for (let taken = 0; taken < count; taken++) {
		const next = values.next();
		if (next.done) return;
		yield next.value;
	}
}

function* possible(candidates: readonly Candidate[]): Generator<Case, undefined> {
	for (const one of candidates) if (one.isPossible()) yield one.case;
}

function shuffled<T>(list: readonly T[], random: () => number): T[] {
	return list
		.map((one) => ({ one, rank: random() }))
		.sort((a, b) => a.rank - b.rank)
		.map(({ one }) => one);
}

/**
 * A random order in which every step comes up once with a behaviour and once with a changed field before any comes up
 * again. A uniform sample would consist of the fields of the largest message.
 */
function* stratified(candidates: readonly Candidate[], random: () => number): Generator<Case> {
	const groups = Map.groupBy(
		candidates,
		({ case: { deviations } }) => `${deviations[0]?.step} ${deviations[0]?.path === undefined}`,
	);
	let strata = [...groups.values()].map((group) => possible(shuffled(group, random)));
	while (strata.length > 0) {
		const turn = shuffled(strata, random);
		strata = [];
		for (const stratum of turn) {
			const { value } = stratum.next();
			if (value === undefined) continue;
			strata.push(stratum);
			yield value;
		}
	}
}

/** Combines each deviation with the one before it of the same scenario and coalition. */
function* paired(candidates: readonly Candidate[], random: () => number): Generator<Case> {
	const latest = new Map<string, Case>();
	for (const one of stratified(candidates, random)) {
		const coalition = formatCase({ ...one, deviations: [] });
		const before = latest.get(coalition);
		latest.set(coalition, one);
		if (before !== undefined) yield { ...one, deviations: [...before.deviations, ...one.deviations] };
	}
}

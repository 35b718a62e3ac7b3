/** Sweeps one target: runs its scenarios, plans the deviations, runs all or a seeded sample, and reports. */
import { seededRandomForTests } from "../../../testnet/simulate/seededRandom.ts";
import { type Case, formatCase, parseCase } from "./deviation.ts";
import type { Violation } from "./invariants.ts";
import { type Plan, planOf } from "./plan.ts";
import { type Played, play } from "./play.ts";
import { catalogueOf } from "./schemas.ts";
import type { Target } from "./target.ts";

export interface SweepOptions {
	/** Number of single deviations to run; all by default. */
	readonly sample?: number | undefined;
	/** Number of further runs that combine two deviations. */
	readonly pairs?: number | undefined;
	readonly seed?: number | undefined;
	/** Runs only the cases whose names match. */
	readonly match?: RegExp | undefined;
	/** Runs part `index` (from 1) of `count`. */
	readonly shard?: { readonly index: number; readonly count: number } | undefined;
	/** Asked before each deviation; true ends the sweep. */
	readonly isOutOfTime?: (() => boolean) | undefined;
	readonly onFinding?: ((finding: Finding) => void) | undefined;
}

export interface Finding {
	readonly case: string;
	readonly violations: readonly Violation[];
}

export interface Report extends Plan {
	readonly runs: number;
	/** Runs in which a deviation found no message to act on. */
	readonly idleRuns: number;
	readonly findings: readonly Finding[];
}

export function sweep<Message>(target: Target<Message>, options: SweepOptions = {}): Report {
	const catalogue = catalogueOf(target.schemas);
	const findings: Finding[] = [];
	let runs = 0;
	let idleRuns = 0;
	const run = (one: Case): Played<Message> => {
		const played = play(target, catalogue, one);
		runs++;
		if (!played.adversary.hasActed) idleRuns++;
		if (played.violations.length > 0) {
			const finding = { case: formatCase(one), violations: played.violations };
			findings.push(finding);
			options.onFinding?.(finding);
		}
		return played;
	};
	const baselines = target.scenarios.flatMap(({ name, coalitions }) =>
		coalitions.map((cheaters) => run({ scenario: name, cheaters, deviations: [] })),
	);
	const plan = planOf(target, catalogue, baselines);
	for (const one of chosen(plan.cases, options)) {
		if (options.isOutOfTime?.()) break;
		run(one);
	}
	return { ...plan, runs, idleRuns, findings };
}

/** Runs one case by its name, as a finding prints it. */
export function playCase<Message>(target: Target<Message>, name: string): Played<Message> {
	return play(target, catalogueOf(target.schemas), parseCase(name));
}

/** The first violation of a finding, and the command that reproduces it. */
export function describeFinding(targetName: string, finding: Finding): string {
	const { invariant, detail } = finding.violations[0] as Violation;
	return `${invariant}: ${detail}\n  npm run bench -- adversary --targets ${targetName} --case ${finding.case}`;
}

function chosen(cases: readonly Case[], { sample, pairs = 0, seed = 1, match, shard }: SweepOptions): Case[] {
	const random = seededRandomForTests(seed);
	const pick = <T>(list: readonly T[]) => list[Math.floor(random() * list.length)] as T;
	const matching = match === undefined ? cases : cases.filter((one) => match.test(formatCase(one)));
	const singles = stratified(matching, random);
	const byCoalition = Map.groupBy(singles, coalitionOf);
	const combined = Array.from({ length: singles.length === 0 ? 0 : pairs }, (_, at) => {
		const first = singles[at % singles.length] as Case;
		const second = pick(byCoalition.get(coalitionOf(first)) as Case[]);
		return { ...first, deviations: [...first.deviations, ...second.deviations] };
	});
	const all = [...singles.slice(0, sample), ...combined];
	return shard === undefined ? all : all.filter((_, at) => at % shard.count === shard.index - 1);
}

function coalitionOf(one: Case): string {
	return formatCase({ ...one, deviations: [] });
}

/**
 * A random order in which every step comes up once with a behaviour and once with a changed field before any comes up
 * again. A uniform sample would consist of the fields of the largest message.
 */
function stratified(cases: readonly Case[], random: () => number): Case[] {
	const shuffled = cases.map((one) => ({ one, rank: random() })).sort((a, b) => a.rank - b.rank);
	const strata = Map.groupBy(
		shuffled,
		({ one: { deviations } }) => `${deviations[0]?.step} ${deviations[0]?.path === undefined}`,
	);
	return [...strata.values()]
		.flatMap((stratum) => stratum.map(({ one }, turn) => ({ one, rank: turn + random() })))
		.sort((a, b) => a.rank - b.rank)
		.map(({ one }) => one);
}

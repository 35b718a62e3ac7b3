/** Generated follow-up of two groups, and their curves with grouped and with single times. */
import type { CumulativeIncidence, KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { seedUniform } from "#test/released/studies/tables.ts";
import { type ExactRun, runExact, splitStudy } from "../harness.ts";
import { numeric, sequence } from "./tables.ts";

export type Study = ReturnType<typeof splitStudy>;
type Draw = (uniform: number, group: number) => number;

export interface Scenario {
	readonly event: Draw;
	readonly censoring: Draw;
	/** Times are rounded up to multiples of this. The default is 1. */
	readonly unit?: number;
	readonly bound?: number;
}

export const exponential = (mean: number, uniform: number) => -mean * Math.log(1 - uniform);
const usual: Draw = (u) => exponential(2000, u);
const staggered: Draw = (u) => 200 + 3450 * u;

export const SCENARIOS = {
	"staggered entry": { event: usual, censoring: staggered },
	"unequal censoring": { event: usual, censoring: (u, group) => (group ? 3650 * u : exponential(700, u)) },
	"early deaths": { event: (u) => exponential(30, u) ** 2, censoring: staggered },
	"rare events": { event: (u) => exponential(40_000, u), censoring: staggered },
	"one end of follow-up": { event: usual, censoring: (u) => Math.min(730, 20_000 * u) },
	"visits every 90 days": { event: (u) => exponential(900, u), censoring: staggered, unit: 90 },
	"a loose bound": { event: (u) => exponential(20, u), censoring: (u) => 60 * u, bound: 200 },
} satisfies Record<string, Scenario>;

/** @param hazardRatio of the second group, if the events are exponential */
export function simulate(scenario: Scenario, perGroup: number, seed: number, hazardRatio = 1): Study {
	const { event, censoring, unit = 1, bound = 4000 } = scenario;
	const uniform = seedUniform(seed);
	const rows = sequence(2 * perGroup, (row) => row % 2).map((g) => {
		const [happens, ends] = [
			event(uniform(), g) / hazardRatio ** g,
			Math.min(bound - unit, censoring(uniform(), g)),
		];
		const e = Number(happens <= ends);
		const t = unit * Math.ceil(Math.min(happens, ends) / unit);
		return { t, e, g, cause: e * (uniform() < 0.6 ? 1 : 2), w: 0.5 + uniform(), s: Number(uniform() < 0.5) };
	});
	const read = (name: keyof (typeof rows)[number]) => rows.map((row) => row[name]);
	return splitStudy([
		numeric("t", bound, read("t")),
		...(["e", "g", "s"] as const).map((name) => numeric(name, 1, read(name))),
		numeric("w", 2, read("w")),
		{ name: "cause", kind: "category", levels: ["none", "a", "b"], values: read("cause") },
	]);
}

export const INCIDENCE = { kind: "cumulative_incidence", event: "cause" };

/** Returns the curves of all causes, and the test of the first. */
export function runCurves({ setting, tables }: Study, keys: object = {}, options: ExactRun = {}) {
	const spec = { kind: "kaplan_meier" as const, time: "t", event: "e", by: "g", ...keys };
	const result = runExact(KINDS[spec.kind].exact(spec, setting), tables, options) as
		| KaplanMeier
		| CumulativeIncidence;
	if (result.kind === "kaplan_meier") return { result, curves: result.curves, test: result.logRank };
	return { result, curves: result.causes.flatMap(({ curves }) => curves), test: result.causes[0]!.test };
}

/** Returns the largest distance of a reported estimate from the curve of the single times. */
export function measureDistance(study: Study, keys: object = {}): number {
	const [grouped, single] = [runCurves(study, keys), runCurves(study, { ...keys, revealTimes: true })];
	const initial = Number(grouped.result.kind === "kaplan_meier");
	const distances = grouped.curves.flatMap(({ points }, at) =>
		points.map(({ time, estimate }) => {
			const exact = single.curves[at]!.points.findLast((point) => point.time <= time)?.estimate ?? initial;
			return Math.abs(estimate! - exact);
		}),
	);
	return Math.max(...distances);
}

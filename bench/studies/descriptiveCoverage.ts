/** Simulates private Table 1 and Kaplan-Meier, and counts how often their 95% intervals hold the population's values. */
import { normalCdf, normalQuantile } from "../../src/statistics/normal.ts";
import type { KaplanMeier, TableOne } from "../../src/techniques/study/contract/answer.ts";
import { privateKaplanMeier } from "../../src/techniques/study/privateSurvival/privateKaplanMeier.ts";
import { tableOneKind } from "../../src/techniques/study/tableOne/kind.ts";
import { type FilledColumn, runPrivate, splitStudy } from "../../test/src/techniques/study/harness.ts";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";

export interface DescriptiveScenario {
	/** The number of records, or of persons. */
	readonly units: number;
	readonly epsilon: number;
	/** The analysis's share of the study's mu². */
	readonly budgetShare: number;
	/** If given, each person has this many rows, which are correlated, and the person is the unit of privacy. */
	readonly rowsPerPerson?: number;
	readonly trials: number;
}

export interface DescriptiveCoverage extends DescriptiveScenario {
	readonly analysis: "table_one" | "kaplan_meier";
	readonly quantity: string;
	/** The share of the estimates that got an interval, or of the tests that were given. */
	readonly given: number;
	/** The share of those intervals that held the true value, or of those tests that kept the true null hypothesis. */
	readonly coverage: number;
}

/** A quantity, and whether its interval covered. Undefined if it had none. */
type Outcome = readonly [quantity: string, covers: boolean | undefined];

const LEVELS = [0.4, 0.3, 0.22, 0.08];
const [SCALE_MONTHS, SHAPE] = [30, 1.3];

/** The groups do not differ. Normal scores have a correlation of one half within a person. */
function cohort({ units, rowsPerPerson }: DescriptiveScenario, random: () => number) {
	const rows = rowsPerPerson ?? 1;
	const normal = () => normalQuantile(Math.max(1e-12, random()));
	const perUnit = (draw: () => number[]) => Array.from({ length: units }, draw).flat();
	const scores = () =>
		perUnit(() => {
			const shared = normal();
			return Array.from({ length: rows }, () => (shared + normal()) * Math.SQRT1_2);
		});
	const uniform = () => scores().map(normalCdf);
	const deaths = uniform().map((u) => SCALE_MONTHS * (-Math.log(u)) ** (1 / SHAPE));
	const arm = perUnit(() => new Array<number>(rows).fill(Number(random() < 0.45)));
	// One arm is lost to follow-up twice as fast, and the study ends at 60 months.
	const ends = arm.map((own) => Math.min(60, -Math.log(1 - random()) * (own === 1 ? 40 : 80)));
	const levelOf = (u: number) =>
		LEVELS.findIndex((_, l) => u <= LEVELS.slice(0, l + 1).reduce((a, b) => a + b) + 1e-9);
	const number = (name: string, bounds: [number, number], values: number[]) =>
		({ name, kind: "number", bounds, values }) as const;
	const columns: FilledColumn[] = [
		{ name: "arm", kind: "yes-no", values: arm },
		number(
			"age",
			[0, 120],
			scores().map((z) => (random() < 0.1 ? Number.NaN : 60 + 12 * z)),
		),
		number(
			"loose",
			[-20_000, 60_000],
			scores().map((z) => 130 + 15 * z),
		),
		number("skewed", [0, 10_000], scores().map(Math.exp)),
		{ name: "smoker", kind: "yes-no", values: uniform().map((u) => Number(u < 0.2)) },
		{ name: "stage", kind: "category", levels: ["I", "II", "III", "IV"], values: uniform().map(levelOf) },
		number(
			"months",
			[0, 600],
			deaths.map((death, row) => Math.min(death, ends[row]!)),
		),
		{ name: "died", kind: "yes-no", values: deaths.map((death, row) => Number(death <= ends[row]!)) },
	];
	const persons = arm.map((_, row) => Math.floor(row / rows));
	return splitStudy(columns, rowsPerPerson === undefined ? {} : { persons });
}

function holds([lower, upper]: readonly (number | null)[] = [], truth: number): boolean | undefined {
	return typeof lower === "number" && typeof upper === "number"
		? lower <= truth && truth <= upper
		: undefined;
}

function* tableOutcomes({ rows }: TableOne, hasTests: boolean): Generator<Outcome> {
	const means: Record<string, [string, number]> = {
		age: ["mean, tight bounds", 60],
		loose: ["mean, bounds 1,000 times too wide", 130],
		skewed: ["mean, log-normal with loose bounds", Math.exp(0.5)],
	};
	for (const row of rows) {
		if (row.kind === "withheld") continue;
		if (hasTests) yield ["tests", row.test && row.test.pValue > 0.05];
		if (row.kind === "category") {
			const truth = row.column === "stage" ? LEVELS : [0.8, 0.2];
			for (const { levels } of [row.overall, ...row.groups])
				for (const [l, { interval }] of levels.entries()) yield ["proportion", holds(interval, truth[l]!)];
		} else {
			const [quantity, truth] = means[row.column]!;
			for (const { meanInterval } of [row.overall, ...row.groups])
				yield [quantity, holds(meanInterval, truth)];
		}
	}
}

function* curveOutcomes({ curves, logRank }: KaplanMeier): Generator<Outcome> {
	for (const { points, median } of curves) {
		for (const months of [10, 20, 40]) {
			const point = points.find(({ time }) => time >= months);
			const truth = Math.exp(-(((point?.time ?? 0) / SCALE_MONTHS) ** SHAPE));
			yield [`survival at ${months} months`, holds(point && [point.lower, point.upper], truth)];
		}
		yield ["median", holds([median.lower, median.upper], SCALE_MONTHS * Math.LN2 ** (1 / SHAPE))];
	}
	yield ["log-rank test", logRank && logRank.pValue > 0.05];
}

/** The scenarios of the benchmark: 2,000 records or persons at epsilon 2, with all of the budget or a tenth. */
export function descriptiveScenarios(trials: number): DescriptiveScenario[] {
	const base = { units: 2000, epsilon: 2, budgetShare: 1, trials };
	return [
		base,
		{ ...base, budgetShare: 0.1 },
		{ ...base, rowsPerPerson: 3 },
		{ ...base, units: 10_000, epsilon: 8, trials: Math.ceil(trials / 2) },
	];
}

/** Runs seeded trials at three participants, with the encoding, clipping and noise that nodes use. */
export function descriptiveCoverage(scenario: DescriptiveScenario): DescriptiveCoverage[] {
	const { rowsPerPerson, epsilon, budgetShare } = scenario;
	const bounds = rowsPerPerson === undefined ? undefined : { rowsPerPerson, sitesPerPerson: 1 };
	const random = seededRandomForTests(1);
	const outcomes = { table_one: [] as Outcome[], kaplan_meier: [] as Outcome[] };
	for (let trial = 0; trial < scenario.trials; trial++) {
		const { setting, tables } = cohort(scenario, random);
		const columns = ["age", "loose", "skewed", "smoker", "stage"];
		const table = tableOneKind.private!({ kind: "table_one", by: "arm", columns }, setting, bounds);
		const curves = privateKaplanMeier(
			{ kind: "kaplan_meier", time: "months", event: "died", by: "arm" },
			setting,
			bounds,
		);
		outcomes.table_one.push(
			...tableOutcomes(runPrivate(table, tables, { epsilon, budgetShare, seed: 2 * trial }), !bounds),
		);
		outcomes.kaplan_meier.push(
			...curveOutcomes(runPrivate(curves, tables, { epsilon, budgetShare, seed: 2 * trial + 1 })),
		);
	}
	return (["table_one", "kaplan_meier"] as const).flatMap((analysis) =>
		[...Map.groupBy(outcomes[analysis], ([quantity]) => quantity)].map(([quantity, all]) => {
			const given = all.filter(([, covers]) => covers !== undefined);
			const coverage = given.filter(([, covers]) => covers).length / given.length;
			return { ...scenario, analysis, quantity, given: given.length / all.length, coverage };
		}),
	);
}

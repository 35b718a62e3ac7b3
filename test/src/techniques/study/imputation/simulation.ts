/** Tables with gaps from known models, and how their imputed fits recover a coefficient. A benchmark uses it too. */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { CoxFit, GlmFit } from "#src/techniques/study/contract/answer.ts";
import { Draws } from "#src/techniques/study/imputation/draws.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type FilledColumn, runExact, splitStudy } from "../harness.ts";

/** The columns `a` and `b` can have gaps. A survival time is `t`, with the event in `y`. */
type Row = { readonly a: number; readonly b: number; readonly y: number; readonly t?: number };

export interface Scenario {
	readonly analysis: { readonly kind: "glm" | "cox"; readonly formula: string; readonly family?: string };
	/** The coefficient of the first term. */
	readonly truth: number;
	readonly isBinary?: boolean;
	/** Whether the imputation only approximates the model, so that its fits should warn. */
	readonly isApproximate?: boolean;
	row(draws: Draws, site: number): Row;
	/** Returns the probability that the row lacks the column. */
	lacks(row: Row, column: "a" | "b", site: number): number;
	/** The share of the rows at each organization. The default is a third each. */
	readonly shares?: readonly number[];
}

const expit = (logOdds: number) => 1 / (1 + Math.exp(-logOdds));
const linear = (formula = "y ~ a + b") => ({ kind: "glm", family: "gaussian", formula }) as const;

/** Returns two standard normal values. */
function pair(draws: Draws, correlation: number): [number, number] {
	const a = draws.normal();
	return [a, correlation * a + Math.sqrt(1 - correlation ** 2) * draws.normal()];
}

/** `y` is half of `a` plus normal noise. */
function linearRow(correlation: number, noise: number, shape = (normal: number) => normal) {
	return (draws: Draws): Row => {
		const [a = 0, b = 0] = pair(draws, correlation).map(shape);
		return { a, b, y: 0.5 * a + noise * draws.normal() };
	};
}

const HALF = { analysis: linear(), truth: 0.5 };

export const SCENARIOS = {
	"correlation 0.5, 30 % missing": { ...HALF, row: linearRow(0.5, 1), lacks: () => 0.3 },
	"correlation 0.98, 70 % missing": { ...HALF, row: linearRow(0.98, 0.3), lacks: () => 0.7 },
	"correlation 0.9, missing by the outcome": {
		...HALF,
		row: linearRow(0.9, 0.5),
		lacks: ({ y }) => expit(2 * y - 0.5),
	},
	"log-normal, correlation 0.9, 50 % missing": {
		...HALF,
		row: linearRow(0.9, 0.5, (normal) => Math.exp(0.7 * normal)),
		lacks: () => 0.5,
	},
	"log terms, correlation 0.9, missing by the outcome": {
		analysis: linear("y ~ log(a) + log(b)"),
		truth: 0.5,
		row(draws) {
			const { a, b, y } = linearRow(0.9, 0.5)(draws);
			return { a: Math.exp(a), b: Math.exp(b), y };
		},
		lacks: ({ y }) => expit(2 * y - 0.5),
	},
	"counts that are half 0, 40 % missing": {
		...HALF,
		row: linearRow(0.8, 2, (normal) => Math.max(0, Math.ceil(4 * normal))),
		lacks: () => 0.4,
	},
	"yes-no, 90 % agreement, 50 % missing": {
		...HALF,
		isBinary: true,
		row: linearRow(0.95, 0.5, (normal) => Number(normal > 0.3)),
		lacks: () => 0.5,
	},
	"logistic, correlation 0.9, missing by the outcome": {
		analysis: { kind: "glm", family: "binomial", formula: "y ~ a + b" },
		truth: 1,
		row(draws) {
			const [a, b] = pair(draws, 0.9);
			return { a, b, y: Number(draws.uniform() < expit(a - 0.5)) };
		},
		lacks: ({ y }) => (y ? 0.6 : 0.3),
	},
	"Cox, correlation 0.9, 40 % missing": {
		analysis: { kind: "cox", formula: "Surv(t, y) ~ a + b" },
		truth: 0.5,
		row(draws) {
			const [a, b] = pair(draws, 0.9);
			const [event, end] = [-Math.log(draws.uniform()) / Math.exp(0.5 * a), 2 * draws.uniform()];
			return { a, b, t: Math.min(event, end), y: Number(event < end) };
		},
		lacks: () => 0.4,
	},
	"skewed, unequal sites, one without the column": {
		...HALF,
		shares: [0.62, 0.3, 0.06, 0.02],
		row: (draws, site) => linearRow(0.8, 0.5, (normal) => Math.exp(0.7 * normal + 0.1 * site))(draws),
		lacks: (_, column, site) => (column === "a" && site === 1 ? 1 : 0.3),
	},
	"log-normal, correlation 0.5, missing by the outcome": {
		isApproximate: true,
		...HALF,
		row: linearRow(0.5, 0.5, (normal) => Math.exp(0.7 * normal)),
		lacks: ({ y }) => expit(1.5 * y - 1.5),
	},
	"log-normal, correlation 0.9, missing by the outcome": {
		isApproximate: true,
		...HALF,
		row: linearRow(0.9, 0.5, (normal) => Math.exp(0.7 * normal)),
		lacks: ({ y }) => expit(1.5 * y - 1.5),
	},
	"log-normal, weakly predicted, high outcomes lack it": {
		isApproximate: true,
		...HALF,
		row: linearRow(0, 0.7, (normal) => Math.exp(0.7 * normal)),
		lacks: ({ y }, column) => (column === "a" ? expit(3 * y - 3) : 0),
	},
	"Cox, strong effects, 40 % missing": {
		isApproximate: true,
		analysis: { kind: "cox", formula: "Surv(t, y) ~ a + b" },
		truth: 1,
		row(draws) {
			const [a, b] = pair(draws, 0);
			const [event, end] = [-Math.log(draws.uniform()) / Math.exp(a + 0.7 * b), 3 * draws.uniform()];
			return { a, b, t: Math.min(event, end), y: Number(event < end) };
		},
		lacks: (_, column) => (column === "a" ? 0.4 : 0),
	},
} as const satisfies Record<string, Scenario>;

export interface Trial {
	readonly rows: number;
	readonly seed: number;
	/** The key `impute`, or false for the complete records. */
	readonly impute: boolean | object;
	readonly blockUnits?: number | undefined;
}

/** Draws a table and fits it, through the encoding that nodes use. */
export function simulatedFit(scenario: Scenario, { rows, seed, impute, blockUnits }: Trial): GlmFit | CoxFit {
	const draws = new Draws(hashFields("simulated gaps", String(seed)));
	const { shares = [1 / 3, 1 / 3, 1 / 3], analysis } = scenario;
	const sites = shares.flatMap((share, site) => Array<number>(Math.round(share * rows)).fill(site));
	const table = sites.map((site) => scenario.row(draws, site));

	const number = (name: string, values: number[], low = -200): FilledColumn => ({
		name,
		kind: "number",
		bounds: [low, 200],
		values,
	});
	const gappy = (["a", "b"] as const).map((name): FilledColumn => {
		const values = table.map((row, at) =>
			draws.uniform() < scenario.lacks(row, name, sites[at]!) ? Number.NaN : row[name],
		);
		if (scenario.isBinary) return { name, kind: "yes-no", values };
		return number(name, values, table.every((row) => row[name] >= 0) ? 0 : -200);
	});
	const y = table.map((row) => row.y);
	const outcome: FilledColumn =
		analysis.family === "gaussian" ? number("y", y) : { name: "y", kind: "yes-no", values: y };
	const times = table.map(({ t = 0 }) => t);

	const split = { sites: shares.length, siteOf: (row: number) => sites[row]! };
	const { setting, tables } = splitStudy([...gappy, outcome, number("t", times, 0)], split);
	const exact = KINDS[analysis.kind].exact({ ...analysis, impute } as never, setting);
	return runExact(exact, tables, { blockUnits }) as GlmFit | CoxFit;
}

/** Summarizes the fits of the tables with the seeds from 1 to `trials`. Shares are between 0 and 1. */
export function recovery(scenario: Scenario, trials: number, trial: Omit<Trial, "seed">) {
	const fits = Array.from({ length: trials }, (_, at) => simulatedFit(scenario, { ...trial, seed: at + 1 }));
	const effects = fits.map(({ coefficients }) => coefficients.at(-2)!);
	const meanOf = <Item>(items: readonly Item[], numberIn: (item: Item) => number | boolean) =>
		items.reduce((sum, item) => sum + Number(numberIn(item)), 0) / trials;

	const mean = meanOf(effects, ({ estimate }) => estimate!);
	return {
		mean,
		/** The Monte Carlo standard error of the mean. */
		error: Math.sqrt(meanOf(effects, ({ estimate }) => (estimate! - mean) ** 2) / (trials - 1)),
		standardError: meanOf(effects, ({ standardError }) => standardError!),
		coverage: meanOf(effects, ({ lower, upper }) => lower! <= scenario.truth && scenario.truth <= upper!),
		sweeps: meanOf(fits, ({ imputation }) => imputation?.sweeps ?? 0),
		warned: meanOf(fits, ({ warnings }) => warnings.some(({ code }) => code.startsWith("study.imputed_"))),
		unsettled: meanOf(fits, ({ imputation }) => imputation?.hasSettled === false),
	};
}

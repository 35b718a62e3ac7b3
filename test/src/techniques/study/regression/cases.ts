/** Simulated tables and models on them. test/vectors/study/glm.ts stores R's fit of each. */
import type { GlmSpec } from "#src/techniques/study/regression/keys.ts";
import type { FilledColumn, Split } from "../harness.ts";

export interface Case {
	readonly spec: Omit<GlmSpec, "kind">;
	readonly rows?: number;
	readonly split?: (rows: number) => Split;
	/** Multiplies the public bounds of every number. */
	readonly widening?: number;
	readonly isSlow?: boolean;
}

export const ROWS = 1200;

export function number(name: string, values: ArrayLike<number>, widening = 1): FilledColumn {
	const finite = Array.from(values).filter(Number.isFinite);
	const largest = finite.reduce((most, value) => Math.max(most, Math.abs(value)), 1) * widening;
	const isSigned = widening > 1 || finite.some((value) => value < 0);
	return { name, kind: "number", bounds: [isSigned ? -largest : 0, largest], values };
}

/** The rows are in the order of age, so that consecutive ranges make unlike organizations. */
export function simulated(rows: number, widening = 1): FilledColumn[] {
	let state = 20_240_229;
	const uniform = () => {
		state = (state * 48_271) % 2_147_483_647;
		return state / 2_147_483_647;
	};
	const normal = () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
	const column = (at: (row: number) => number) => new Float64Array(rows).map((_, row) => at(row));
	const coin = (eta: number) => Number(uniform() < 1 / (1 + Math.exp(-eta)));
	const count = (mean: number) => Math.floor(mean * Math.exp(0.4 * normal()) + uniform());

	const age = column((row) => 20 + (70 * (row + uniform())) / rows);
	const stage = column(() => 1 + Math.floor(3 * uniform()));
	const male = column(() => coin(0));
	const year = column(() => 2005 + Math.floor(16 * uniform()));
	const income = column(() => Math.round(40_000 * Math.exp(normal())));
	const years = column(() => 0.05 + 8 * uniform() ** 2);
	const risk = column((i) => 0.03 * (age[i]! - 55) + 0.4 * stage[i]! - 0.5 * male[i]! - 0.5);
	const trials = column(() => 1 + Math.floor(40 * uniform()));
	const died = column((i) => coin(risk[i]! + Math.sin(age[i]! / 6)));
	const numbers = {
		age,
		year,
		income,
		years,
		trials,
		died,
		bmi: column(() => (uniform() < 0.1 ? Number.NaN : 26 + 4 * normal())),
		weight: column(() => Math.exp(0.7 * normal())),
		heavy: column(() => Math.round(1e6 * Math.exp(0.7 * normal()))),
		score: column((i) => 3 * risk[i]! + (1 + male[i]!) * normal() + Math.sin(age[i]! / 6)),
		cost: column((i) => 1e6 + 2e5 * risk[i]! + 5e4 * normal()),
		tight: column((i) => 1e3 * risk[i]! + 1e-4 * normal()),
		uneven: column((i) => stage[i]! + (stage[i] === 1 ? 1e-4 : 10) * normal()),
		rare: column((i) => coin(1.5 * risk[i]! + Math.log(12 / rows))),
		sharp: column((i) => coin(25 * risk[i]!)),
		share: column(
			(i) => Math.floor(trials[i]! / (1 + Math.exp(normal() - risk[i]!)) + uniform()) / trials[i]!,
		),
		visits: column((i) => count(years[i]! * Math.exp(risk[i]! - 1))),
		reads: column((i) => count(1e7 * Math.exp(3 * risk[i]!))),
	};
	return [
		{ name: "stage", kind: "category", levels: ["0", "I", "II", "III", "IV"], values: stage },
		{ name: "sex", kind: "category", levels: ["f", "m"], values: male },
		{ name: "arm", kind: "category", levels: ["usual", "new"], values: column((i) => coin(risk[i]! - 1)) },
		...Object.entries(numbers).map(([name, values]) => number(name, values, widening)),
	];
}

/** Twenty organizations, from a few of the youngest patients to many of the oldest. The first is empty. */
const unequal = (rows: number): Split => ({
	sites: 20,
	siteOf: (row) => 1 + Math.floor(19 * (row / rows) ** 0.3),
});
const withEmpty = (rows: number): Split => ({
	sites: 4,
	siteOf: (row) => (row % 3 === 0 ? 0 : row < rows / 2 ? 2 : 3),
});
const byPerson = (rows: number): Split => ({
	persons: Array.from({ length: rows }, (_, row) => Math.floor(row ** 0.8)),
});

const model = (
	family: GlmSpec["family"],
	formula: string,
	more: Partial<GlmSpec> = {},
	rest: Partial<Case> = {},
) => ({
	spec: { family, formula, ...more },
	split: unequal,
	...rest,
});
const robust = { errors: "robust" } as const;
const wide = { widening: 1000 };

export const CASES: Record<string, Case> = {
	logistic: model("binomial", "died ~ age + sex * stage + bmi"),
	"wide bounds": model("binomial", "died ~ age * income + year + I(year^2)", robust, wide),
	"large weights": model("binomial", "died ~ age + stage", { weights: "heavy" }),
	proportions: model("binomial", "share ~ age + stage", { weights: "trials" }),
	"rare outcome": model("binomial", "rare ~ age + sex + income"),
	"near separation": model("binomial", "sharp ~ age + sex + stage"),
	"logistic offset": model("binomial", "died ~ stage + offset(age / 10)"),
	"logistic, no intercept": model("binomial", "died ~ 0 + age + year", robust),
	"site effect": model("binomial", "died ~ age + site()", {}, { split: withEmpty }),
	"clustered logistic": model("binomial", "died ~ age + sex + bmi", {}, { split: byPerson }),
	linear: model("gaussian", "score ~ age + sex + stage + bmi", { weights: "weight", offset: "years" }),
	"large outcome": model("gaussian", "cost ~ age + year + income + stage", robust, wide),
	"tiny residual": model("gaussian", "tight ~ age + sex + stage", {}, wide),
	"tiny residual, robust": model("gaussian", "tight ~ age + sex + stage", robust),
	"unequal variances": model("gaussian", "uneven ~ stage", robust, { split: withEmpty }),
	"cubic in the year": model("gaussian", "score ~ year + I(year^2) + I((year - 2000)^3)"),
	"linear, no intercept": model("gaussian", "cost ~ 0 + stage + year", { weights: "heavy" }),
	"clustered linear": model("gaussian", "score ~ age + sex", { weights: "weight" }, { split: byPerson }),
	rates: model("poisson", "visits ~ age + stage + income", { offset: "log(years)", weights: "trials" }),
	"large counts": model("poisson", "reads ~ age + sex + stage", {}, wide),
	"counts, no intercept": model("poisson", "reads ~ 0 + age + years", {}, { split: withEmpty }),
	"quasi-Poisson": model("poisson", "weight ~ age + income", robust),
	"few records": model("gaussian", "score ~ age + income", {}, { rows: 12 }),
	"300,000 rows": model("binomial", "rare ~ age + year + income", robust, {
		...wide,
		rows: 300_000,
		isSlow: true,
	}),
};

export const PROPENSITY = "arm ~ age + sex + stage + bmi";
export const RIDGE = { formula: "score ~ age + income + sex", ridge: 300 };

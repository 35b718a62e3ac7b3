/** Simulated clinical tables with known coefficients, for measuring the coverage of private regression. */
import type { StudyColumn } from "../../src/techniques/study/contract/table.ts";
import type { FilledColumn } from "../../test/src/techniques/study/harness.ts";
import { counts, Draws, LOGISTIC, numbers, type Outcome, survival, weibull } from "./outcomes.ts";

export interface SimulatedModel {
	readonly name: string;
	readonly outcome: Outcome;
	/** The formula's right side, without the offset. */
	readonly terms: string;
	/** The true coefficients by term. For survival, `(Intercept)` sets the baseline. */
	readonly truth: Readonly<Record<string, number>>;
	/** Multiplies the public bounds of every number. */
	readonly widening?: number;
	/** The public bounds of a number or count, before widening. */
	readonly bounds?: readonly [number, number];
	readonly hasExposure?: boolean;
	/** Each person has this many rows, which share all columns but `marker`. */
	readonly rowsPerPerson?: number;
}

const SMALL = { terms: "age + sex", truth: { age: 0.03, sexM: 0.4 } };
export const USUAL = {
	terms: "age + sex + stage",
	truth: { age: 0.03, sexM: 0.4, stageII: 0.4, stageIII: 0.9 },
};
const LARGE = {
	terms: "age + sex + stage + pressure + bmi + marker + smoker",
	truth: { ...USUAL.truth, pressure: 0.01, bmi: -0.03, marker: 0.08, smoker: 0.3 },
};
const CROSSED = { terms: "age * sex", truth: { age: 0.03, sexM: -0.3, "age:sexM": 0.01 } };
export const GRADED = {
	terms: "age + sex + grade",
	truth: { age: 0.04, sexM: -0.5, gradeII: 0.4, gradeIII: 0.8, gradeIV: 1.3 },
};
export const STRONG = { terms: "score + sex + smoker", truth: { score: 1.5, sexM: -2, smoker: 1.5 } };
/** Its intercept is at the center of the data, where a bias shows most. */
export const CENTERED = { terms: "score + sex", truth: { score: 0.5, sexM: 0.4 } };
export const STEEP = { terms: "score + sex", truth: { score: 1, sexM: -1 } };
const RARE = { terms: "age + sex + rare", truth: { ...SMALL.truth, rare: 0.7 } };

export function model(
	name: string,
	outcome: Outcome,
	{ terms, truth }: Pick<SimulatedModel, "terms" | "truth">,
	intercept: number,
	options: Partial<SimulatedModel> = {},
): SimulatedModel {
	return {
		name: `${outcome.family}, ${name}`,
		outcome,
		terms,
		truth: { "(Intercept)": intercept, ...truth },
		...options,
	};
}

const SKEWED = numbers((draws) => draws.exponential() - 1);
const CLUSTERED = numbers((draws, score) => draws.normal() + score);
const UNEQUAL = numbers((draws, score) => draws.normal() * Math.exp(score / 2));
const LOG_NORMAL = numbers((draws) => Math.exp(draws.normal() - 0.5) - 1);
const BATHTUB = survival((hazard) => Math.min(400 * hazard() ** 2.5, 50 * hazard() ** 0.2));
const YEARLY = weibull(1, { censoring: () => 60, recorded: (months) => 12 * Math.ceil(months / 12) });
/** A log-logistic baseline, whose hazard rises for a year and then falls. */
const HUMP = survival((hazard) => 12 * Math.expm1(hazard()) ** (1 / 2.5));
const OVERDISPERSED = counts((draws) => (draws.exponential() + draws.exponential()) / 2);

/** The models on which the method's constants were chosen. */
export const simulatedModels = (): readonly SimulatedModel[] => [
	model("2 columns", LOGISTIC, SMALL, -2),
	model("10 % events", LOGISTIC, USUAL, -4.7),
	model("8 columns", LOGISTIC, LARGE, -4),
	model("interaction", LOGISTIC, CROSSED, -2.8),
	model("bounds 100 times too wide", LOGISTIC, USUAL, -3.3, { widening: 100 }),
	model("8 columns", numbers(), LARGE, 5),
	model("skewed, bounds 30 times too wide", SKEWED, USUAL, 5, { widening: 30 }),
	model("3 rows per person", CLUSTERED, { terms: "age + marker", truth: { age: 0.03, marker: 0.1 } }, 5, {
		rowsPerPerson: 3,
	}),
	model("unequal variances", UNEQUAL, CENTERED, 5),
	model("log-normal errors", LOG_NORMAL, CENTERED, 5),
	model("8 columns", counts(), LARGE, -2.5),
	model("rates, bounds 10 times too wide", counts(), USUAL, -4.5, { hasExposure: true, widening: 10 }),
	model("overdispersed", OVERDISPERSED, SMALL, -1),
	model("a level with 2 %", counts(), RARE, -2.5),
	model("10 % events", weibull(1), USUAL, -4.4),
	model("8 columns, falling hazard", weibull(0.6), LARGE, -3.3),
	model("rising hazard, bounds 30 times too wide", weibull(2.5), USUAL, -2, { widening: 30 }),
	model("strong effects", weibull(1), STRONG, 0),
	model("bathtub hazard", BATHTUB, GRADED, -2.5),
	model("bathtub hazard, strong effects", BATHTUB, STRONG, 0),
	model("whole years", YEARLY, USUAL, -3),
	model("hazard with a peak", HUMP, STEEP, -0.5),
];

export function formulaOf({ outcome, terms, hasExposure }: SimulatedModel): string {
	return `${outcome.family === "cox" ? "Surv(months, y)" : "y"} ~ ${terms}${hasExposure ? " + offset(log(years))" : ""}`;
}

const within = (value: number, low: number, high: number) => Math.min(Math.max(value, low), high);

/** Pressure correlates with age and BMI at about 0.5. */
function personOf(draws: Draws) {
	const [ageScore, bmiScore, stageScore] = [draws.normal(), draws.normal(), draws.uniform()];
	return {
		age: within(Math.round(60 + 12 * ageScore), 18, 100),
		sex: Number(draws.uniform() < 0.5),
		stage: Number(stageScore > 0.45) + Number(stageScore > 0.8),
		grade: Number(stageScore > 0.3) + Number(stageScore > 0.6) + Number(stageScore > 0.85),
		pressure: within(130 + 9 * ageScore + 9 * bmiScore + 12 * draws.normal(), 60, 250),
		bmi: within(27 + 4 * bmiScore, 10, 60),
		smoker: Number(draws.uniform() < 0.25),
		rare: Number(draws.uniform() < 0.02),
		years: 0.2 + 4 * draws.uniform(),
		score: draws.normal(),
	};
}

type Row = ReturnType<typeof personOf> & { marker: number; months: number; y: number };

const NUMERALS = ["I", "II", "III", "IV"];
const NUMBERS = ["age", "pressure", "bmi", "marker", "score", "smoker", "rare"] as const;

function linearPredictor({ truth, hasExposure }: SimulatedModel, row: Row): number {
	const of = (term: string) => truth[term] ?? 0;
	const slopes = NUMBERS.reduce((sum, name) => sum + of(name) * row[name], 0);
	const male = row.sex * (of("sexM") + of("age:sexM") * row.age);
	const levels = of(`stage${NUMERALS[row.stage]}`) + of(`grade${NUMERALS[row.grade]}`);
	return of("(Intercept)") + slopes + male + levels + (hasExposure ? Math.log(row.years) : 0);
}

function schemaOf({
	outcome: { family },
	widening = 1,
	bounds,
}: SimulatedModel): (StudyColumn & { name: keyof Row })[] {
	const number = (name: keyof Row, low: number, high: number) =>
		({ name, kind: "number", bounds: [low * widening, high * widening] }) as const;
	const yesNo = (name: keyof Row) => ({ name, kind: "yes-no" }) as const;
	const isBinary = family === "binomial" || family === "cox";
	return [
		number("age", 0, 100),
		{ name: "sex", kind: "category", levels: ["F", "M"] },
		{ name: "stage", kind: "category", levels: NUMERALS.slice(0, 3) },
		{ name: "grade", kind: "category", levels: NUMERALS },
		number("score", -6, 6),
		number("pressure", 0, 250),
		number("bmi", 0, 60),
		number("marker", 0, 30),
		yesNo("smoker"),
		yesNo("rare"),
		number("years", 0, 5),
		number("months", 0, 120),
		isBinary ? yesNo("y") : number("y", ...(bounds ?? [family === "gaussian" ? -20 : 0, 100])),
	];
}

/** Returns the pooled columns, and each row's person if the model has persons. */
export function simulateTable(model: SimulatedModel, units: number, seed: number) {
	const draws = new Draws(seed);
	const rowsEach = model.rowsPerPerson ?? 1;
	const rows: Row[] = [];
	for (let unit = 0; unit < units; unit++) {
		const person = personOf(draws);
		for (let visit = 0; visit < rowsEach; visit++) {
			const marker = Math.min(Math.exp(0.5 + 0.7 * draws.normal()), 30);
			const row = Object.assign(visit === 0 ? person : { ...person }, { marker, months: 0, y: 0 });
			rows.push(Object.assign(row, model.outcome.draw(linearPredictor(model, row), draws, row.score)));
		}
	}
	const columns: FilledColumn[] = schemaOf(model).map((column) => ({
		...column,
		values: rows.map((row) => row[column.name]),
	}));
	return { columns, ...(rowsEach > 1 && { persons: rows.map((_, row) => Math.floor(row / rowsEach)) }) };
}

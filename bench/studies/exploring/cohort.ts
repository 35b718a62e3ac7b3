/** A simulated cohort, and the different models that an analyst fits to it. */
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

export const SITES = 3;
export const TERMS = 10;
const COVARIATES = Array.from({ length: 16 }, (_, at) => ({ name: `x${at + 1}`, isFlag: at % 2 === 1 }));
const MISSING_SHARE = 0.01;
const FOLLOW_UP_DAYS = 3650;

export const HEADER = ["hospital", "days", "died", ...COVARIATES.map(({ name }) => name)].join();

export const SCHEMA = {
	name: "cohort",
	ignore: ["hospital"],
	features: {
		scale: "symmetric",
		columns: [
			{ name: "days", kind: "number", bounds: [0, FOLLOW_UP_DAYS] },
			{ name: "died", kind: "yes-no" },
			...COVARIATES.map(({ name, isFlag }) =>
				isFlag
					? { name, kind: "yes-no", missing: "no" }
					: { name, kind: "number", bounds: [-5, 5], missing: 0 },
			),
		],
	},
};

export type Model =
	| { readonly kind: "cox"; readonly formula: string }
	| { readonly kind: "glm"; readonly formula: string; readonly family: "binomial" };

/** Returns the lines of each site's CSV file, without the header. */
export function simulateSites(rows: number): string[][] {
	const random = seededRandomForTests(1);
	const lines = Array.from({ length: rows }, (_, row) => {
		const values = COVARIATES.map(({ isFlag }) =>
			isFlag ? Number(random() < 0.3) : 2 * (random() + random() + random()) - 3,
		);
		const risk = values.reduce((sum, value, at) => sum + 0.3 * Math.cos(at) * value, 0);
		const deathDay = (-FOLLOW_UP_DAYS * Math.log(1 - random())) / Math.exp(risk);
		const lastDay = FOLLOW_UP_DAYS * random();
		const cells = values.map((value) => (random() < MISSING_SHARE ? "" : Number(value.toFixed(4))));
		return [row % SITES, Math.ceil(Math.min(deathDay, lastDay)), Number(deathDay < lastDay), ...cells].join();
	});
	return Array.from({ length: SITES }, (_, site) => lines.filter((_, row) => row % SITES === site));
}

/** Returns logistic and Cox models in turn, each with its own choice of covariates. */
export function drawModels(count: number): Model[] {
	const random = seededRandomForTests(2);
	return Array.from({ length: count }, (_, at) => {
		const terms = COVARIATES.map(({ name }) => ({ name, lot: random() }))
			.sort((a, b) => a.lot - b.lot)
			.slice(0, TERMS)
			.map(({ name }) => name)
			.join(" + ");
		return at % 2 === 0
			? { kind: "glm", family: "binomial", formula: `died ~ ${terms}` }
			: { kind: "cox", formula: `Surv(days, died) ~ ${terms}` };
	});
}

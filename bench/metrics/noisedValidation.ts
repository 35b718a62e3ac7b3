/** The coverage and the bias of a federated validation with noise, by simulation. */
import { calibrateStudy } from "../../src/techniques/study/rounds/noisePlan.ts";
import type { Bench } from "../bench.ts";
import { createDraws, drawRows, NOISED_POPULATIONS } from "./noisedPopulations.ts";
import {
	createJudge,
	findBias,
	findCoverage,
	type Judged,
	sampleRows,
	validateWithNoise,
} from "./noisedTrials.ts";

type Options = Record<"rows" | "epsilon" | "runs" | "seed", readonly number[]>;

const POPULATION_ROWS = 200_000;
const DELTA = 1e-6;
/** Each of three participants may subtract its own share of the noise, so the sum has that of 3 / 2. */
const NOISE_FACTOR = Math.sqrt(3 / 2);
const MIN_JUDGED = 50;

export const noisedValidation: Bench<Options> = {
	name: "noised-validation",
	summary: "coverage and bias of a federated validation with noise",
	options: {
		rows: { description: "rows of all organizations together", default: [1000, 5000, 50_000] },
		epsilon: { description: "the study's epsilon", default: [0.5, 4] },
		runs: { description: "samples of each population, one number for each size", default: [100, 100, 50] },
		seed: { description: "seed of the rows and of the noise", default: [1] },
	},
	libraries: [],
	notes: [
		`Each run samples rows from a population of ${POPULATION_ROWS}, whose exact figures are the truth. The noise is that of three organizations at delta ${DELTA}.`,
		`A cell is one figure of one population, size and epsilon. It is judged if it has at least ${MIN_JUDGED} intervals.`,
		"Coverage is over the intervals that were shown. Bias is the mean error, in standard errors.",
	],
	async run({ rows: sizes, epsilon: epsilons, runs, seed }) {
		const mus = epsilons.map((epsilon) => 1 / (NOISE_FACTOR * calibrateStudy({ epsilon, delta: DELTA })));
		const cells: { readonly setting: string; readonly judged: Judged[] }[] = [];
		for (const [index, described] of NOISED_POPULATIONS.entries()) {
			const { name, question } = described;
			const draws = createDraws(1000 * seed[0]! + index);
			const population = drawRows(described, POPULATION_ROWS, draws);
			const judge = createJudge(population, question);
			for (const [size, rows] of sizes.entries())
				for (const [at, mu] of mus.entries()) {
					const all = Array.from({ length: runs[size] ?? runs.at(-1)! }, () =>
						judge(validateWithNoise(sampleRows(population, rows, draws), question, mu, draws)),
					).flat();
					for (const judged of Map.groupBy(all, ({ figure }) => `${question.task}: ${figure}`).values())
						cells.push({ setting: `${name}, ${rows} rows, epsilon ${epsilons[at]}`, judged });
				}
		}

		const toPercent = (share: number) => Math.round(1000 * share) / 10;
		const rows = [...Map.groupBy(cells, ({ judged }) => judged[0]!.figure)].map(([figure, own]) => {
			const large = own.filter(({ judged }) => judged.length >= MIN_JUDGED);
			const [worst] = large.toSorted((one, other) => findCoverage(one.judged) - findCoverage(other.judged));
			const all = own.flatMap(({ judged }) => judged);
			return {
				figure,
				intervals: all.length,
				"coverage, %": toPercent(findCoverage(all)),
				"in the worst cell, %": worst ? toPercent(findCoverage(worst.judged)) : "",
				"worst cell": worst?.setting ?? "",
				"largest bias": Math.max(
					0,
					...large.map(({ judged }) => Math.round(10 * Math.abs(findBias(judged))) / 10),
				),
			};
		});
		return [{ title: "Coverage of 95% intervals", rows }];
	},
};

/** Measures the coverage of the accuracy range that `job plan` forecasts, for each basis of a forecast. */
import { readFile } from "node:fs/promises";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import {
	atEpsilon,
	CEILING_EPSILON,
	type Forecast,
	forecastFromCeiling,
	forecastFromEarlier,
	forecastOnPublic,
	scoreOf,
} from "../../src/analysis/forecast/forecast.ts";
import { releasedResult, type SizedJob } from "../../src/analysis/forecast/releasedResult.ts";
import { maxTrainingRecords, shuffledRows } from "../../src/analysis/simulation/partition.ts";
import { simulatedJob } from "../../src/analysis/simulation/simulatedJob.ts";
import { parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { gather } from "../../src/data/dataset.ts";
import { type Bench, median } from "../bench.ts";

type Options = {
	jobs: string;
	epsilons: readonly number[];
	runs: readonly number[];
	seed: readonly number[];
};

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const MAX_ROWS = 2500;

export const forecastBench: Bench<Options> = {
	name: "forecast",
	summary: "coverage of accuracy forecasts",
	options: {
		jobs: {
			description: "comma-separated files in configs/jobs",
			default: "breast-cancer,digits-8x8,spambase,letter-recognition,spambase-boosted-trees",
		},
		epsilons: { description: "epsilons at which each job is forecast", default: [1, 4] },
		runs: { description: "runs that each forecast is compared with", default: [10] },
		seed: { description: "of the division of each set", default: [1] },
	},
	libraries: [],
	notes: [
		`Each shipped set gives two disjoint halves of at most ${MAX_ROWS} records: a public stand-in, and the private records of three sites.`,
		"Runs are simulations on the private half, judged exactly on a fifth of it.",
		`The earlier job is one run at the file's epsilon, measured without noise. The ceiling is one run at epsilon ${CEILING_EPSILON}.`,
	],
	async run(options) {
		const rows: Awaited<ReturnType<typeof checked>> = [];
		for (const name of options.jobs.split(",")) rows.push(...(await checked(name, options)));
		const summary = [...Map.groupBy(rows, ({ basis }) => basis)].map(([basis, own]) => ({
			basis,
			forecasts: own.length,
			"held %": own.reduce((sum, row) => sum + row["held %"], 0) / own.length,
			"median width, points": median(own.map((row) => row["high %"] - row["low %"])),
			"median error, points": median(own.map((row) => Math.abs(row["forecast %"] - row["median run %"]))),
		}));
		return [
			{ title: "Forecasts", rows },
			{ title: "By what they rest on", rows: summary },
		];
	},
};

async function checked(name: string, { epsilons, runs: [runs = 1], seed: [seed = 1] }: Options) {
	const file = `configs/jobs/${name}.yaml`;
	const spec = simulatedJob(resolveSpecification(parseAnyJob(await readFile(file, "utf8"), file)));
	const all = await loadCatalogDataset(spec.data.set, "data");
	const order = shuffledRows(all.rows, seed);
	const half = Math.min(MAX_ROWS, Math.floor(all.rows / 2));
	const [standIn, own] = [gather(all, order.subarray(0, half)), gather(all, order.subarray(-half))];
	const earlier: SizedJob = { spec, who: WHO, trainingRecords: maxTrainingRecords(half) };
	const precision = { heldOutRecords: half - earlier.trainingRecords, relativeNoise: 0 };
	const released = releasedResult(await scoreOf(earlier, own, 98), precision);
	const ceiling = await scoreOf(atEpsilon(earlier, CEILING_EPSILON), own, 99);
	const rows = [];
	for (const epsilon of epsilons) {
		const job = atEpsilon(earlier, epsilon);
		const results: number[] = [];
		for (let run = 0; run < runs; run++) results.push(await scoreOf(job, own, 100 + run));
		const row = (basis: string, { value, interval: [low, high] }: Forecast) => ({
			job: name,
			epsilon,
			basis,
			"forecast %": 100 * value,
			"low %": 100 * low,
			"high %": 100 * high,
			"median run %": 100 * median(results),
			"held %": (100 * results.filter((result) => low <= result && result <= high).length) / runs,
		});
		rows.push(
			row("public records", await forecastOnPublic(job, standIn, () => true)),
			row("earlier job", await forecastFromEarlier(job, earlier, released, () => true)),
			row("ceiling", await forecastFromCeiling(job, ceiling, () => true)),
		);
	}
	return rows;
}

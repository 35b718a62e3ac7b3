/**
 * Tests whether the duration of a release depends on its noise or its cohort. As in dudect (Reparaz, Balasch, Verbauwhede
 * 2017), two classes of runs are interleaved at random, and compared by Welch's t at several crops of the slowest runs.
 */
import { randomInt } from "node:crypto";
import { AlthingError } from "#crypto/error.ts";
import { answerCells } from "#src/jobs/kernel/releaseCells.ts";
import { Padding, padded } from "#src/privacy/kernel/padding.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { planLocally } from "#src/techniques/queries/local.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { type Bench, median, quantile } from "../bench.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";
import { prepareSamples, prepareStudy, prepareTrees, type TimedWork } from "./timedRounds.ts";

/** A larger |t| counts as a leak. */
const MAX_T = 4.5;
/** The shares of the fastest runs that are compared. The slowest ones were interrupted by other work. */
const CROPS = [0.1, 0.25, 0.5, 0.75, 0.9, 0.99];
const ROWS = 2000;
const SEEDS = 2000;
const WARM_UP_RUNS = 500;

type Prepare = TimedWork["prepare"];

export const timing: Bench<{ releases: readonly number[]; record: string }> = {
	name: "timing",
	summary:
		"whether a private release's duration reveals its noise, its cohort or its sample's size, with and without padding",
	options: {
		releases: { description: "timed releases for each figure", default: [10_000] },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: [],
	notes: [
		`Each figure is the largest |t| of ${CROPS.length} crops. Above ${MAX_T} is a leak, which the unpadded control must show.`,
		`A release is a count of ${ROWS} records in memory, with a slot that is rehearsed on this machine.`,
		"A round of a study or of trees reads as many records, and has the slot that a node gives it.",
		"A sample has a fifth of them on average, and is filled instead.",
	],
	async run(options) {
		const [releases = 0] = options.releases;
		const run = describeRun();
		const secrets: Record<string, TimedWork> = {
			"Small or large Laplace noise": { prepare: prepareNoise({ epsilon: 1 }) },
			"Small or large Gaussian noise": { prepare: prepareNoise({ epsilon: 1, delta: 1e-6 }) },
			"Empty or full cohort": { prepare: prepareCohort() },
			"Empty or full cohort of a study": prepareStudy(ROWS),
			"Empty or full cohort of trees": prepareTrees(ROWS),
			"Small or large sample": prepareSamples(ROWS),
		};
		const rows: Cells[] = [];
		let hasPassed = true;
		for (const [secret, { prepare, preparePadded = prepare, pad }] of Object.entries(secrets)) {
			for (let i = 0; i < WARM_UP_RUNS; i++) await prepare(i % 2)();
			const rehearsedMs = await new Padding().rehearsedMs(secret, async () => prepare(1)());
			const control = await timeClasses(prepare, releases, async (work) => work());
			const hidden = await timeClasses(
				preparePadded,
				releases,
				pad ?? ((work) => padded(rehearsedMs, async () => work())),
			);
			const [controlT, hiddenT] = [findLargestT(control), findLargestT(hidden)];
			hasPassed &&= controlT > MAX_T && hiddenT < MAX_T;
			rows.push({
				Secret: secret,
				"t, unpadded": amount(controlT),
				"t, padded": amount(hiddenT),
				"Median, unpadded": amount(median(control.flat()), "ms"),
				"Median, padded": amount(median(hidden.flat()), "ms"),
			});
		}

		if (!hasPassed) throw new AlthingError("bench.failed", `The timing test failed: ${JSON.stringify(rows)}`);
		const setting = `${releases.toLocaleString("en")} releases for each figure`;
		if (options.record === "yes") await record("timing", { run, setting, rows });
		return [{ title: "Welch's t between the two classes", rows }];
	},
};

/** Returns an exact count of the records that have this value. All have the value 1. */
function prepareCount(privacy: object, value: number) {
	const spec = parseQuerySpec({ kind: "count", where: [{ column: "x", equals: value }], privacy });
	const values = new Float64Array(ROWS).fill(1);
	const dataset = { features: values, labels: values, rows: ROWS, columns: ["x"], labelNames: [] };
	return { spec, plan: planLocally(spec), sum: () => sumRecords({ dataset, label: { kind: "none" } }, spec) };
}

/** The classes are the seeds whose noise is in the smallest and in the largest twentieth. */
function prepareNoise(privacy: object): Prepare {
	const { spec, plan, sum } = prepareCount(privacy, 1);
	const sizeOnly = { ...plan, estimate: ([noised]: Float64Array) => noised! };
	const prepareSeed = (seed: number) => {
		const [cells, words] = [sum(), new RandomWords(seededWordsForTests(seed))];
		return () => unseal(answerCells(cells, spec.privacy, sizeOnly, words)).value;
	};

	const answers = Array.from({ length: SEEDS }, (_, seed) => prepareSeed(seed)());
	const center = median(answers);
	const distance = (seed: number) => Math.abs(answers[seed]! - center);
	const seeds = [...answers.keys()].sort((a, b) => distance(a) - distance(b));
	const classes = [seeds.slice(0, SEEDS / 20), seeds.slice(-SEEDS / 20)];
	return (side) => prepareSeed(classes[side]![randomInt(SEEDS / 20)]!);
}

function prepareCohort(): Prepare {
	const counts = [0, 1].map((value) => prepareCount({ epsilon: 1 }, value));
	return (side) => {
		const { spec, plan, sum } = counts[side]!;
		return () => answerCells(sum(), spec.privacy, plan);
	};
}

/** Returns the durations of each class, in milliseconds. */
async function timeClasses(
	prepare: Prepare,
	releases: number,
	run: (work: () => unknown) => Promise<unknown>,
): Promise<number[][]> {
	const durations: number[][] = [[], []];
	for (let release = 0; release < releases; release++) {
		const side = randomInt(2);
		const work = prepare(side);
		const startedMs = performance.now();
		await run(work);
		const tookMs = performance.now() - startedMs;
		durations[side]!.push(tookMs);
	}
	return durations;
}

function findLargestT(classes: readonly number[][]): number {
	const statistics = CROPS.map((crop) => {
		const limitMs = quantile(classes.flat(), crop);
		const [a, b] = classes.map((durations) => summarize(durations.filter((ms) => ms <= limitMs)));
		return Math.abs(a!.mean - b!.mean) / Math.sqrt(a!.squaredError + b!.squaredError);
	});
	// A crop that holds almost nothing of one class has no t. A wider crop then shows the difference.
	return Math.max(...statistics.filter(Number.isFinite));
}

function summarize(values: readonly number[]) {
	const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
	const variance = values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (values.length - 1);
	return { mean, squaredError: variance / values.length };
}

import { describe, expect, it } from "vitest";
import { deal } from "#src/analysis/simulation/partition.ts";
import type { SimulatedJob } from "#src/analysis/simulation/simulatedJob.ts";
import { syntheticRecords } from "#src/analysis/simulation/syntheticRecords.ts";
import { epsilonOf, type Setting } from "#src/analysis/sweeps/setting.ts";
import type { MeasuredTrial } from "#src/analysis/sweeps/sweep.ts";
import { TrialMeter } from "#src/analysis/sweeps/trialMeter.ts";
import { DESCRIPTION, jobWith, PRIVACY } from "./jobs.ts";

const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const TREES = { model: { kind: "explainable_boosting", pairs: 0 }, training: { rounds: 20 } };
const LOCAL_STEPS = {
	training: { algorithm: "fedavg", rounds: 6, localLearningRate: 2 },
	privacy: { ...PRIVACY, mechanism: "site_gaussian" },
};
const STAYS = {
	set: "stays",
	description: { ...DESCRIPTION, label: { kind: "number", column: "days", bounds: [100, 200] } },
};
const REGRESSION = { data: STAYS, model: { kind: "linear_regression" } };

async function trial(
	job: SimulatedJob,
	setting: Setting,
	more = {},
	records = syntheticRecords(job.data.description, 2400, 0.9),
) {
	return (await new TrialMeter(records).measure({
		job,
		setting,
		who,
		trainingRecords: 800,
		seed: 1,
		...more,
	})) as MeasuredTrial;
}

describe("a trial", () => {
	it("tests on records that no site trains on", () => {
		const { sites, test } = deal(100, 70, 3, 1);
		expect(sites.map(({ train }) => train.length)).toEqual([23, 23, 24]);
		const all = Int32Array.from([...sites.flatMap(({ train }) => [...train]), ...test]);
		expect([...all.sort()]).toEqual([...Array(100).keys()]);
		expect(() => deal(100, 81, 3, 1)).toThrow("Cannot train on 81");
	});

	it.each(Object.entries({ gradients: {}, "local steps": LOCAL_STEPS, trees: TREES }))(
		"learns by %s, at the noise that was asked for",
		{ tags: "slow" },
		async (_, keys) => {
			const { noiseMultiplier, measures } = await trial(jobWith(keys), { noiseMultiplier: 2 });
			expect(noiseMultiplier).toBeCloseTo(2, 2);
			expect(measures.accuracy).toBeGreaterThan(0.75);
		},
	);

	it("is further from the model without privacy at a small epsilon", async () => {
		const distanceAt = async (epsilon: number) =>
			(await trial(jobWith(), { epsilon }, { reference: {} })).measures.outputDistance!;
		expect(await distanceAt(0.01)).toBeGreaterThan(2 * (await distanceAt(8)));
	});

	it("reaches the stated best score of synthetic records, and no more", async () => {
		const classes = await trial(jobWith(), { rounds: 80 });
		const numbers = await trial(jobWith(REGRESSION), { rounds: 80, learningRate: 0.3 });
		expect(Math.abs(classes.measures.accuracy! - 0.9)).toBeLessThan(0.025);
		expect(Math.abs(numbers.measures.r2! - 0.9)).toBeLessThan(0.025);
		// In days: a tenth of the variance of 25² is left.
		expect(numbers.measures.rootMeanSquaredError).toBeCloseTo(7.7, 0);
		expect(() => syntheticRecords(jobWith().data.description, 100, 0.5)).toThrow("guessing");
	});

	it("shows a group whose labels cannot be learned", async () => {
		const records = syntheticRecords(jobWith().data.description, 2400, 0.9);
		const labels = records.labels.map((_, row) => (records.features[4 * row] === 1 ? row % 2 : 0));
		const { measures } = await trial(jobWith(), {}, { groupColumn: 0 }, { ...records, labels });
		expect(measures.groupGap).toBeCloseTo(0.5, 1);
		// The other group has one label, and so no AUC.
		expect(measures.groupAucGap).toBeUndefined();
	});

	it("shows a group in which a rare label is ranked backwards", async () => {
		const records = syntheticRecords(jobWith().data.description, 9000, 0.9);
		const features = records.features.map((code, at) => (at % 4 === 0 ? Number(at % 20 === 0) : code));
		const ages = features.filter((_, at) => at % 4 === 1);
		const [young, old] = [900, 8100].map((rank) => ages.toSorted()[rank]!) as [number, number];
		const labels = ages.map((age, row) => Number(row % 3 === 0 && (row % 5 === 0 ? age < young : age > old)));
		const more = { groupColumn: 0, trainingRecords: 4000 };
		const { measures } = await trial(jobWith(), { rounds: 60 }, more, { ...records, features, labels });
		expect(measures.groupGap).toBeLessThan(0.03);
		expect(measures.groupAucGap).toBeGreaterThan(0.4);
	});

	it("counts a model that diverges as guessing", async () => {
		const training = { algorithm: "fedavg", rounds: 2, localBatch: 4 };
		const { diverged, measures } = await trial(jobWith({ ...LOCAL_STEPS, ...REGRESSION, training }), {
			learningRate: 100,
		});
		expect(diverged).toBe(true);
		expect(measures.r2).toBeCloseTo(0, 1);
	});

	it("refuses what nodes refuse, and what it would simulate wrongly", async () => {
		expect(await trial(jobWith(), { epsilon: 500 })).toEqual({ refusal: expect.stringContaining("epsilon") });
		expect(() => jobWith({ model: { kind: "logistic_regression", start: "0".repeat(64) } })).toThrow(
			"model.start",
		);
		const scheduled = jobWith({ privacy: { ...PRIVACY, noiseSchedule: "linear", noiseRatio: 0.5 } });
		expect(() => epsilonOf(scheduled, { noiseMultiplier: 2 })).toThrow("Sweep epsilon instead");
	});
});

/** Under these options too, a person with several equal rows enters the noise exactly as one record does. */

import { afterEach, expect, it } from "vitest";
import { type Dataset, gather } from "#src/data/dataset.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { setRecorder } from "#src/privacy/mechanisms/recording.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import type { LocalData } from "#src/techniques/training/local/localData.ts";
import { noisedReport } from "#src/techniques/training/local/noisedReport.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { seededWordsForTests } from "../../privacy/seededWordsForTests.ts";
import { digitsJob, digitsSites, type Overrides, WHO } from "./federation.ts";

const [records] = digitsSites(40) as [LocalData];
const persons = { train: repeated(records.train), heldOut: repeated(records.heldOut) };

/** Makes each row a person with 1 to 20 copies of it. */
function repeated(dataset: Dataset): Dataset {
	const rows: number[] = [];
	const starts = [0];
	for (let row = 0; row < dataset.rows; row++)
		starts.push(rows.push(...new Array<number>(1 + (row % 20)).fill(row)));
	return { ...gather(dataset, Int32Array.from(rows)), personStarts: Uint32Array.from(starts) };
}

afterEach(() => setRecorder(undefined));

/** Returns the integers that a first round and a loss report pass to their mechanisms. */
async function beforeNoise(unit: "record" | "person", { privacy, training, ...others }: Overrides) {
	const spec = digitsJob({
		...others,
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon: 8,
			delta: 1e-6,
			samplingRate: 1,
			unit,
			...privacy,
		},
		training: { rounds: 4, ...training },
	});
	const data = unit === "person" ? persons : records;
	const plan = planTraining(spec, WHO);
	const state = initialState(spec, plan, "job", new Uint8Array(32));
	const trainer = await createTrainer({ model: plan.model });
	const site = new LocalTrainer({ spec, plan, data, trainer, roundingWords: seededWordsForTests(1) });
	const inputs: number[] = [];
	setRecorder({
		mechanism: (_, input, draw) => {
			inputs.push(...Array.from(input));
			return draw();
		},
		sample: ({ rows }, _, personStarts) =>
			new Int32Array(personStarts ? personStarts.length - 1 : rows).map((_, i) => i),
	});
	await (spec.training.schedule === "gossip" ? site.ownModel(0, state) : site.contribute(0, state));
	const { lossSum, examples } = await trainer.evaluate(state.parameters, data.heldOut, plan.lossBound);
	noisedReport(lossSum / plan.lossBound, examples, { noiseMultiplier: 1, sigma: 400 }, new Noise());
	await trainer.dispose();
	return inputs;
}

const local = { privacy: { mechanism: "site_gaussian" }, training: { algorithm: "fedavg" } };

it.each<[string, Overrides]>([
	["compression", { compression: {} }],
	["adaptive noise", { privacy: { noiseSchedule: "adaptive", noiseRatio: 0.5 } }],
	["a norm bound", { robustness: { mode: "norm_bound", clientMomentum: 0 } }],
	["personal models", { personalization: { method: "ditto" } }],
	["gossip", { ...local, training: { ...local.training, schedule: "gossip" } }],
])("%s", { tags: ["slow"] }, async (_, overrides) => {
	const expected = await beforeNoise("record", overrides);
	const found = await beforeNoise("person", overrides);
	expect(found).toHaveLength(expected.length);
	expect(Math.max(...expected.slice(0, 300))).toBeGreaterThan(20);
	// Rounding to the grid may fall on either side.
	expect(Math.max(...found.map((value, i) => Math.abs(value - expected[i]!)))).toBeLessThanOrEqual(1);
});

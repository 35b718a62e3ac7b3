/** A trainer's buffers: averaged in each round, beside the update and its norm. */
import { describe, expect, it } from "vitest";
import { parameterViews } from "#src/learning/model.ts";
import { trainingDisclosure } from "#src/techniques/training/disclosure.ts";
import { mix } from "#src/techniques/training/gossip/mixing.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import type { Ask } from "#src/techniques/training/local/trainerMessage.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { numbered, questioning } from "../local/digitsProcess.ts";

const HASH = "ab".repeat(32);
const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const ROWS = [10, 20, 30];
/** What each site's training leaves: a negative mean, a tiny variance and a huge one. */
const LEARNED = [
	[-3, 1e-7, 3e12],
	[-6, 2e-7, 6e12],
	[-12, 6e-7, 9e12],
];
const EQUAL = [-7, 3e-7, 6e12];
const BY_RECORDS = [-8.5, 23e-7 / 6, 7e12];
const TRUSTING = { robustness: { mode: "none" } };

function jobOf(sections: object = {}) {
	const label = { kind: "class", column: "outcome", classes: ["home", "stays"] };
	const description = { name: "held-v1", label, features: { heldBy: "trainer" } };
	const layout = [
		["a.weight", [1]],
		["b.weight", [1]],
	];
	const buffers = [["norm.statistics", [3]]];
	const model = { kind: "trainer", name: "net", code: HASH, base: HASH, start: HASH, layout, buffers };
	const job = { name: "net", data: { set: "held", description }, model, privacy: { mechanism: "none" } };
	return resolveJobSpec(checkJobSpec({ ...job, training: { rounds: 4 }, ...sections }));
}

/** A process whose gradient is 1 for each record. */
function process(learned: readonly number[]): Ask {
	return async ({ facts, arrays }) => {
		const rows = arrays.records!.length;
		if (facts.kind === "evaluate") return { facts: { lossSum: 0, correct: 0, evaluated: rows }, arrays: {} };
		const changes = learned.map((value, i) => value - arrays.parameters![2 + i]!);
		const values = facts.kind === "update" ? [-1, -1, ...changes] : [rows, rows, ...learned];
		return { facts: { steps: 1 }, arrays: { values: Float32Array.from(values) } };
	};
}

function federationOf(sections: object, learned = LEARNED, rows = ROWS) {
	const spec = jobOf(sections);
	const plan = planTraining(spec, WHO);
	const state = initialState(spec, plan, "job", new Uint8Array(32), Float32Array.of(0, 0, 1, 0, 1));
	const sites = rows.map((count, site) => {
		const data = numbered({ train: { rows: count }, heldOut: { rows: 2 } } as never);
		const trainer = new AttachedTrainer(spec, plan, data.train);
		trainer.begin(questioning(process(learned[site]!)));
		return new LocalTrainer({ spec, plan, data, trainer, ownLoop: trainer });
	});
	return { spec, plan, state, sites };
}

/** @param forged is added to each word of the buffers after the weight, as a dishonest member may */
async function afterRound(sections: object, learned = LEARNED, rows = ROWS, forged = 0) {
	const { spec, plan, state, sites } = federationOf(sections, learned, rows);
	const sum = new Uint32Array(plan.length).fill(forged, plan.buffers!.first + plan.buffers!.limbs);
	for (const site of sites) {
		const { vector } = await site.contribute(0, state);
		for (const [i, value] of vector.entries()) sum[i] = (sum[i]! + value) % 2 ** plan.encoding.modulusBits;
	}
	return applyRelease({ spec, plan, state, round: 0, sum, survivors: sites.length }).state.parameters;
}

function expectNear(found: Float32Array, expected: readonly number[]): void {
	expect(Array.from(found, (value, i) => value / expected[i]!)).toEqual(
		expected.map(() => expect.closeTo(1, 4)),
	);
}

const steps = (algorithm: string, more = {}) => ({ training: { rounds: 4, algorithm, ...more } });

it.each<[string, object, number[]]>([
	["fedsgd with Adam", steps("fedsgd", { optimizer: "adam", serverLearningRate: 0.01 }), EQUAL],
	["fedavg with momentum", steps("fedavg", { momentum: 0.9, serverLearningRate: 3 }), EQUAL],
	["fedprox", steps("fedprox"), EQUAL],
	["scaffold", steps("scaffold"), EQUAL],
	["fednova", { ...steps("fednova"), ...TRUSTING }, BY_RECORDS],
	["a bounded weight", { robustness: { mode: "norm_bound", largestWeight: 100 } }, BY_RECORDS],
	["buffered rounds", { training: { rounds: 4, schedule: "buffered", bufferSize: 3 } }, EQUAL],
	["quantization without a bound", { compression: { bits: 8, largestWeight: 30 }, ...TRUSTING }, BY_RECORDS],
	["quantization", { compression: { bits: 8 } }, EQUAL],
	["personal layers", { ...steps("fedavg"), personalization: { method: "fedper" } }, EQUAL],
	["learning rate factors", steps("fedsgd", { learningRateFactors: { "a.weight": 0.5 } }), EQUAL],
])("the buffers are the sites' mean under %s", async (_, sections, mean) => {
	expectNear((await afterRound(sections)).subarray(2), mean);
});

it("huge buffers do not shorten the update", async () => {
	expectNear((await afterRound(steps("fedavg"))).subarray(0, 2), [-1, -1]);
});

it.each([{}, steps("fedavg", { momentum: 0.9 })])(
	"forged buffers stay finite and move no parameter under %j",
	async (sections) => {
		const honest = await afterRound(sections);
		for (const forged of [2 ** 30, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1]) {
			const found = await afterRound(sections, LEARNED, ROWS, forged);
			expect(found.subarray(0, 2)).toEqual(honest.subarray(0, 2));
			expect(found.every(Number.isFinite)).toBe(true);
		}
	},
);

it("a site without records has no part in the mean, and without any the buffers stay", async () => {
	expectNear((await afterRound({}, LEARNED, [0, 0, 5])).subarray(2), LEARNED[2]!);
	expect([...(await afterRound({}, LEARNED, [0, 0, 0]))]).toEqual([0, 0, 1, 0, 1]);
});

it("each cluster has the buffers of those that trained it", async () => {
	const clustered = (jointRounds: number) => ({
		...TRUSTING,
		personalization: { method: "clustered", jointRounds },
	});
	const apart = await afterRound(clustered(0));
	expectNear(apart.subarray(2, 5), BY_RECORDS);
	expect([...apart.subarray(7)]).toEqual([1, 0, 1]);
	expectNear((await afterRound(clustered(2))).subarray(7), BY_RECORDS);
});

it("a personal model has its site's buffers", async () => {
	const { state, sites } = federationOf({ personalization: { method: "ditto" } });
	const { own } = await sites[1]!.contribute(0, state);
	expectNear(own.parameters!.subarray(2), LEARNED[1]!);
});

it("gossip sends a site's buffers, and mixes them without clipping", async () => {
	const { state, sites } = federationOf({ training: { rounds: 4, algorithm: "fedavg", schedule: "gossip" } });
	expectNear((await sites[0]!.ownModel(0, state)).parameters.subarray(2), LEARNED[0]!);

	const mixed = mix(Float32Array.of(0, 0), [{ weight: 0.5, parameters: Float32Array.of(4, 100) }], 2, 1);
	expect(mixed).toEqual({ parameters: Float32Array.of(1, 50), distances: [4] });
});

it("a buffer beyond the sum's range is refused", async () => {
	const withLargest = (value: number) => LEARNED.map(() => [1, 1, value]);
	expectNear((await afterRound({}, withLargest(2 ** 71))).subarray(2), [1, 1, 2 ** 71]);
	await expect(afterRound({}, withLargest(2 ** 72))).rejects.toMatchObject({ code: "learning.not_finite" });
});

describe("a job with buffers", () => {
	it("has them in its model and its disclosure statement", () => {
		const spec = jobOf();
		const views = parameterViews(planTraining(spec, WHO).model, new Float32Array(5));
		expect([...views.keys()]).toEqual(["a.weight", "b.weight", "norm.statistics"]);
		expect(JSON.stringify(trainingDisclosure(spec))).toContain("the model's buffers in each round");
	});

	it.each([
		[{ privacy: { epsilon: 4 } }, "privacy.mechanism none"],
		[{ privacy: { epsilon: 4, unit: "client" } }, "privacy.mechanism none"],
		[{ robustness: { mode: "reputation", attackers: 1 } }, "robustness.mode norm_bound or none"],
	])("cannot have %j", (sections, need) => {
		expect(() => jobOf(sections)).toThrow(`model.buffers needs ${need}`);
	});
});

import { beforeAll, describe, expect, it } from "vitest";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import { gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { decode, fromRing } from "#src/privacy/fixedPoint.ts";
import { decodeOwnPart, encodeOwnPart } from "#src/techniques/vertical/ownPart.ts";
import { purposeOf } from "#src/techniques/vertical/schedule.ts";
import {
	planVertical,
	totalVerticalCharges,
	verticalCharges,
	verticalPlanHash,
} from "#src/techniques/vertical/verticalPlan.ts";
import { verticalJobSchema } from "#src/techniques/vertical/verticalSpec.ts";
import { decodeVerticalState, encodeVerticalState } from "#src/techniques/vertical/verticalState.ts";
import { cleanAccuracy, federationOf, splitByColumns } from "./columns.ts";

const RECORDS = 569;
let datasets: Dataset[];

beforeAll(async () => {
	datasets = await splitByColumns("breast-cancer", 3);
});

function job(changes: Record<string, unknown> = {}) {
	return {
		name: "cancer",
		technique: "vertical_learning",
		data: { set: "breast-cancer", records: RECORDS, classes: ["benign", "malignant"] },
		model: { kind: "split_logistic_regression" },
		training: { epochs: 8, batch: 32, learningRate: 2 },
		privacy: { mechanism: "none" },
		...changes,
	};
}

const PRIVATE = { mechanism: "distributed_gaussian", epsilon: 16, delta: 1e-5, activationNorm: 1 };

/** Every round, to the end. */
function run(
	federation: ReturnType<typeof federationOf>,
	away: (round: number) => readonly number[] = () => [],
) {
	let accuracy = Number.NaN;
	for (let round = 0; round < federation.plan.schedule.rounds; round++)
		accuracy = federation.round(round, away(round)).metrics.accuracy ?? accuracy;
	return accuracy;
}

describe("vertical learning", () => {
	it("gives its metrics intervals", () => {
		const scoreOf = (spec: Record<string, unknown>) => {
			const federation = federationOf(spec, datasets, 1);
			const rounds = Array.from({ length: federation.plan.schedule.rounds }, (_, round) =>
				federation.round(round),
			);
			return rounds.at(-1)!.metrics;
		};
		const signed = verticalJobSchema.parse({
			...job(),
			training: { epochs: 1 },
			privacy: { ...PRIVATE, epsilon: 100 },
		});
		expect(scoreOf(signed)).toHaveProperty("accuracyLow");
	});

	it("learns from columns that three organizations never show each other", () => {
		const federation = federationOf(job(), datasets, 1);
		const accuracy = run(federation);
		expect(accuracy).toBeGreaterThan(0.9);
		// Without the bound on what goes through the cut, which cuts off some large sums.
		expect(Math.abs(cleanAccuracy(federation, datasets) - accuracy)).toBeLessThan(0.05);
		expect(Math.min(...federation.parts.map((part) => Math.hypot(...part!.bottom)))).toBeGreaterThan(0.1);
	});

	it("learns through a split network, of which everybody has a part", () => {
		const model = { kind: "split_network", bottom: [8], cut: 4, top: [8] };
		const training = { epochs: 12, batch: 32, learningRate: 0.5 };
		const federation = federationOf(job({ model, training }), datasets, 2);
		expect(run(federation)).toBeGreaterThan(0.88);
		expect(federation.parts.map((part) => part!.top !== undefined)).toEqual([false, false, true]);
	});

	it("learns something under noise at the cut", () => {
		// Seeds fix batches and starting points, not the noise: 40 runs gave 0.935 with a standard deviation of 0.026,
		// so 0.75 is 7 of them below; always answering the commoner class gives 0.63.
		const training = { epochs: 6, batch: 64, learningRate: 1 };
		const federation = federationOf(job({ training, privacy: { ...PRIVATE, epsilon: 200 } }), datasets, 3);
		run(federation);
		expect(cleanAccuracy(federation, datasets)).toBeGreaterThan(0.75);
	});

	it("goes on while an organization is away, whose part then stays behind", () => {
		const federation = federationOf(job(), datasets, 4);
		const accuracy = run(federation, (round) => (round > 40 && round < 90 ? [0] : []));
		expect(accuracy).toBeGreaterThan(0.85);
	});

	it("ends at once where the order of the records is not the same", () => {
		const [first, second, third] = datasets as [Dataset, Dataset, Dataset];
		const other = { ...second, keys: second.keys!.map((key, i) => (i === 7 ? "somebody else" : key)) };
		const federation = federationOf(job(), [first, other, third], 5);
		expect(() => federation.round(0)).toThrow(expect.objectContaining({ code: "vertical.misaligned" }));
	});

	it("answers for one batch once: asked again, the label holder's part does not move again", () => {
		const model = { kind: "split_network", bottom: [], cut: 2, top: [4] };
		const federation = federationOf(job({ model }), datasets, 7);
		for (let round = 0; round < 2; round++) federation.round(round);
		const state = federation.state;
		federation.round(2);
		const once = federation.parts[2]!;
		const vector = federation.vectors[2];
		federation.state = state;
		federation.round(2);
		expect(federation.parts[2]).toEqual(once);
		expect(federation.vectors[2]).toEqual(vector);
		expect(decodeOwnPart(encodeOwnPart(once))).toEqual(once);
	});

	it("sends through the cut at most the norm for each record", () => {
		const privacy = { mechanism: "none", activationNorm: 0.25, errorNorm: 0.125 };
		const model = { kind: "split_network", bottom: [4], cut: 3, top: [4] };
		const federation = federationOf(job({ model, privacy }), datasets, 8);
		const { plan } = federation;
		for (let round = 0; round < 12; round++) {
			federation.round(round);
			const { kind } = purposeOf(plan.schedule, round);
			if (kind !== "forward" && kind !== "backward") continue;
			for (const vector of federation.vectors) {
				const values = decode(fromRing(vector, 32), plan.encoding);
				for (let row = 0; row < plan.schedule.batch; row++) {
					// In units of the norm, and half an integer unit of rounding for each of three coordinates.
					const length = Math.hypot(...values.subarray(row * 3, row * 3 + 3));
					expect(length).toBeLessThanOrEqual(1 + 1 / plan.encoding.scale);
				}
			}
		}
	});

	it("keeps its state over encoding, and refuses a damaged one", () => {
		const federation = federationOf(job(), datasets, 9);
		for (let round = 0; round < 4; round++) federation.round(round);
		expect(decodeVerticalState(encodeVerticalState(federation.state))).toEqual(federation.state);
		const bytes = encodeVerticalState({ seed: new Uint8Array(5), activations: [] });
		expect(() => decodeVerticalState(bytes)).toThrow(expect.objectContaining({ code: "vertical.bad_state" }));
	});
});

describe("the privacy of vertical learning", () => {
	const who = { participants: 5, corruption: 1, minimumSurvivors: 4 };
	const spec = verticalJobSchema.parse(job({ privacy: PRIVATE }));
	const plan = planVertical(spec, who);
	const facts = { round: 1, level: 0, samplerDistance: 0, newCycles: 2 };

	it("costs each record four Gaussian events an epoch at most, within the job's epsilon", () => {
		const all = selfComposed(gaussian(plan.noiseMultiplier), 4 * spec.training.epochs);
		expect(epsilonBounds(all, 1e-5).upper).toBeLessThanOrEqual(16);
		expect(epsilonBounds(all, 1e-5).upper).toBeGreaterThan(15.5);
		expect(totalVerticalCharges(spec, plan)).toEqual([
			{ partition: "train", event: all },
			{ partition: "heldOut", event: all },
		]);
	});

	it("charges what a contribution shows for the first time in an epoch, to both parts of the data set", () => {
		const event = selfComposed(gaussian(plan.noiseMultiplier), 2);
		for (const [i, charge] of verticalCharges(spec, plan, who, facts).entries())
			expect(charge).toMatchObject({ event, standing: true, partition: ["train", "heldOut"][i] });
		const again = verticalCharges(spec, plan, who, { ...facts, newCycles: 0 });
		expect(again[0]!.event).toEqual(selfComposed(gaussian(plan.noiseMultiplier), 0));
		expect(again[0]!.extraDelta).toBeGreaterThanOrEqual(0);
		const open = verticalJobSchema.parse(job());
		expect(verticalCharges(open, planVertical(open, who), who, facts)).toEqual([]);
	});

	it("names the events of every epoch, twice as many at the label holder", () => {
		const training = { epochs: 2, batch: 256, learningRate: 1 };
		const federation = federationOf(job({ training, privacy: PRIVATE }), datasets, 10);
		const shown = datasets.map(() => new Set<string>());
		for (let round = 0; round < federation.plan.schedule.rounds; round++) {
			federation.round(round);
			federation.participations.forEach((names, party) => {
				for (const name of names) shown[party]!.add(name);
			});
		}
		expect(shown.map((names) => names.size)).toEqual([4, 4, 8]);
	});

	it("names the epoch whose errors move a part, though this organization sent nothing in it", () => {
		const training = { epochs: 2, batch: 256, learningRate: 1 };
		const federation = federationOf(job({ training, privacy: PRIVATE }), datasets, 11);
		const { schedule } = federation.plan;
		const epoch = 2 * schedule.trainChunks + schedule.heldOutChunks + 1;
		for (let round = 0; round <= epoch; round++) federation.round(round, [0]);
		federation.round(epoch + 1);
		expect([...federation.participations[0]!].sort()).toEqual(["activation/1", "gradient/0", "gradient/1"]);
	});

	it("names what a score tells of labels, though the label holder was kept from sending errors", () => {
		const training = { epochs: 1, batch: 256, learningRate: 1 };
		const federation = federationOf(job({ training, privacy: PRIVATE }), datasets, 12);
		const { schedule } = federation.plan;
		for (let round = 0; round < schedule.rounds; round++)
			federation.round(round, purposeOf(schedule, round).kind === "backward" ? [2] : []);
		expect(federation.participations).toEqual([[], [], ["error/0", "topGradient/0"]]);
	});

	it("carries at least the noise that is charged when only the fewest honest shares are in a sum", () => {
		const { sigmaLocal, encoding, noiseMultiplier } = plan;
		const honest = who.minimumSurvivors - who.corruption;
		expect(sigmaLocal * Math.sqrt(honest)).toBeGreaterThanOrEqual(noiseMultiplier * encoding.sensitivity);
		// A record's row in units of its norm, rounded: the encoding's sensitivity covers it.
		expect(encoding.sensitivity).toBeGreaterThanOrEqual(encoding.scale + Math.sqrt(plan.cut));
	});

	it("is planned alike everywhere, and differently for other participants", () => {
		const hash = verticalPlanHash(spec, plan, who);
		expect(verticalPlanHash(spec, planVertical(spec, who), who)).toEqual(hash);
		const more = { ...who, participants: 6 };
		expect(verticalPlanHash(spec, planVertical(spec, more), more)).not.toEqual(hash);
		expect(() => planVertical(spec, { ...who, participants: 128 })).toThrow(
			expect.objectContaining({ code: "job.invalid" }),
		);
	});
});

it.each(["activationNorm", "errorNorm", "gradientNorm"])("refuses %s below 1e-100", (key) => {
	const admit = (norm: number) => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, [key]: norm };
		traitsOf(verticalJobSchema.parse(job({ privacy }))).requireSafe?.(3);
	};
	expect(() => admit(1e-100)).not.toThrow();
	expect(() => admit(0.9e-100)).toThrow(`privacy.${key} must be at least 1e-100`);
});

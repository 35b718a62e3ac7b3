/** Jobs with retired options. retiredJobs.json was written by a version that still ran them. */
import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import {
	checkAnyJob,
	checkSignedJob,
	parseAnyJob,
	resolveSpecification,
	specificationHash,
} from "#src/catalog/specification.ts";
import { disclosureOf, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { emptySite } from "../federation.ts";
import stored from "./retiredJobs.json" with { type: "json" };

const WHO = { participants: 9, corruption: 1, minimumSurvivors: 6 };

const file = (robustness: object, rest: object = {}) => ({
	name: "in-buckets",
	technique: "federated_learning",
	data: { set: "digits-8x8" },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedavg", rounds: 4 },
	privacy: { mechanism: "none" },
	robustness: { mode: "bucketed", attackers: 2, bucketSize: 3, clientMomentum: 0.5, ...robustness },
	...rest,
});

describe("robustness.mode bucketed", () => {
	it.each(["coordinate_median", "trimmed_mean"])("is proposed as %s on shares, and says so", (rule) => {
		const notes: string[] = [];
		const spec = checkAnyJob(file({ rule }), (note) => notes.push(note));
		const robustness = { mode: "secret_sharing", rule, attackers: 2, clientMomentum: 0.5 };
		expect(spec).toMatchObject({ robustness });
		expect(notes).toEqual([expect.stringContaining(`{mode: secret_sharing, rule: ${rule}, attackers: 2}`)]);
		const who = rule === "trimmed_mean" ? { ...WHO, participants: 5 } : WHO;
		expect(planJob(resolveSpecification(spec), who)).toMatchObject({ onShares: { rule } });
	});

	it("is refused with a rule that shares do not have, and with what shares do not go with", () => {
		expect(() => checkAnyJob(file({ rule: "geometric_median" }))).toThrow(
			/mode bucketed.*geometric_median is not available under MPC. Use robustness: \{mode: secret_sharing, rule: multi_krum, attackers: 2\}/,
		);
		const shared = {
			training: { rounds: 4, expectedBatch: 100 },
			privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.1 },
		};
		expect(() => checkAnyJob(file({ rule: "coordinate_median" }, shared))).toThrow(/Use privacy.mechanism/);
	});

	it("stays what it was where it is signed, and does not run", () => {
		const signed = checkSignedJob(file({ rule: "geometric_median" }));
		expect(signed).toMatchObject({ robustness: { mode: "bucketed", rule: "geometric_median" } });
		const { requireSafe } = techniqueOf(signed).traits(resolveSpecification(signed));
		expect(() => requireSafe?.(9)).toThrow(/retired and cannot run. Submit the job again with robustness/);
	});
});

const NONE = { mechanism: "none" };
const OWN_NOISE = { mechanism: "site_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.2 };
const CLIENT_NOISE = { mechanism: "distributed_gaussian", unit: "client", epsilon: 8, delta: 1e-6 };
const job = (more: object) => ({ ...file({}), robustness: undefined, ...more });
const signed = (value: object) =>
	resolveSpecification(checkSignedJob(JSON.parse(JSON.stringify(value)))) as ResolvedJobSpec;

function submitted(value: object, own?: DatasetSchema) {
	const notes: string[] = [];
	const spec = checkAnyJob(
		JSON.parse(JSON.stringify(value)),
		(note) => notes.push(note),
		() => own,
	);
	return { spec: resolveSpecification(spec, own) as ResolvedJobSpec, notes };
}

describe("robustness.mode strict", () => {
	const strict = (attackers = 2) => ({ mode: "strict", attackers, clientMomentum: 0.5 });
	const reputation = { mode: "reputation", attackers: 2, clientMomentum: 0.5 };
	const bound = { mode: "norm_bound", clientMomentum: 0.5 };
	/** The softmax regression of this schema has 2 (features + 1) parameters. */
	const schema = (count: number) =>
		signed(
			job({
				data: {
					set: "tiny",
					description: {
						name: "tiny",
						label: { kind: "class", column: "y", classes: ["a", "b"] },
						features: { count, bounds: [0, 1], scale: "unit" },
					},
				},
			}),
		).data.description;

	it.each([
		{},
		{ privacy: OWN_NOISE },
		{ training: { algorithm: "fedsgd", rounds: 4 } },
		{ training: { algorithm: "fedprox", optimizer: "adam", rounds: 4 } },
		{ selection: { strategy: "uniform", size: 10 } },
		{ personalization: { method: "ditto" } },
	])("runs as reputation with %j, and says so", (more) => {
		const { spec, notes } = submitted(job({ robustness: strict(), ...more }));
		expect(spec.robustness).toEqual(reputation);
		expect(notes).toEqual([expect.stringMatching(/strict is retired.*mode: reputation, attackers: 2/)]);
		traitsOf(spec).requireSafe?.(10);
		expect(planJob(spec, { participants: 10, corruption: 2, minimumSurvivors: 6 }).rounds).toBeGreaterThan(0);
	});

	it("runs with the fewest and most participants, and the most survivors, that it allowed", () => {
		for (const attackers of [1, 2, 3, 10, 25])
			for (const participants of [Math.max(10, 4 * attackers + 1), 101]) {
				const minimumSurvivors = participants - 2 * Math.ceil((3 * attackers) / 4);
				const { spec } = submitted(job({ robustness: strict(attackers) }));
				expect(
					planTraining(spec, { participants, corruption: attackers, minimumSurvivors }).length,
				).toBeGreaterThan(650);
			}
	});

	it("runs as norm_bound where projections could determine an update", () => {
		const tiny = job({ robustness: strict(), data: { set: "tiny" } });
		const { spec, notes } = submitted(tiny, schema(202));
		expect(spec.robustness).toEqual(bound);
		expect(notes).toEqual([expect.stringMatching(/mode: norm_bound.*at least 408 shared parameters/)]);
		traitsOf(spec).requireSafe?.(10);
		expect(disclosureOf(spec).items.map(({ id }) => id)).not.toContain("update_projections");
		expect(submitted(tiny, schema(203)).spec.robustness).toEqual(reputation);
		expect(submitted({ ...tiny, privacy: OWN_NOISE }, schema(3)).spec.robustness).toEqual(reputation);
		// The size of the model is unknown without a schema.
		expect(checkAnyJob(tiny)).toMatchObject({ robustness: bound });
	});

	it("reaches the node as written, because the replacement depends on the node's schema", () => {
		// The node's dataset has two classes. The built-in one of that name has ten, which this model does not fit.
		const written = job({ robustness: strict(), model: { kind: "logistic_regression" } });
		const open = parseOpenJob(JSON.stringify(written), "job.yaml");
		expect(open.robustness).toEqual(strict());
		expect(submitted(open, schema(700)).spec.robustness).toEqual(reputation);
	});

	it("discloses no item that it did not before", () => {
		const ids = (spec: ResolvedJobSpec) => disclosureOf(spec).items.map(({ id }) => id);
		const written = job({ robustness: strict() });
		expect(ids(submitted(written).spec)).toEqual(
			ids(signed(written)).filter((id) => id !== "update_distances"),
		);
	});
});

describe("retired compression", () => {
	const options = [
		{ sketch: { rows: 3, columns: 50, recovered: 10, momentum: 0.9 } },
		{ sketch: { rows: 1, columns: 16, recovered: 1 }, rotation: "none" },
		{ coordinates: "informed", share: 0.25 },
		{ coordinates: "informed", share: 0.25, errorFeedback: true },
	];
	const contexts: [object, object][] = [
		[{ privacy: NONE }, { bits: 8 }],
		[{ privacy: NONE, training: { algorithm: "fedsgd", rounds: 4 } }, {}],
		[
			{ training: { algorithm: "fednova", rounds: 4 }, robustness: { mode: "none" } },
			{ bits: 4, largestWeight: 90 },
		],
		[{ privacy: OWN_NOISE }, { bits: 8 }],
		[{ privacy: CLIENT_NOISE }, {}],
		[{ privacy: { ...CLIENT_NOISE, clipping: "adaptive" }, selection: { strategy: "uniform", size: 9 } }, {}],
	];

	it.each(contexts)(
		"with %j sends the same number of values, at the same cost and disclosure",
		(more, keys) => {
			for (const option of options) {
				const written = job({ ...more, compression: { ...option, ...keys } });
				const { spec, notes } = submitted(written);
				expect(spec.compression).toMatchObject({ ...keys, coordinates: "random" });
				expect(notes).toEqual([expect.stringMatching(/^compression.* is retired.*random/)]);
				traitsOf(spec).requireSafe?.(9);
				const [before, after] = [signed(written), spec].map((one) => planJob(one, WHO) as SumPlan);
				expect([after!.length, after!.modulusBits, after!.total]).toEqual([
					before!.length,
					before!.modulusBits,
					before!.total,
				]);
				expect(disclosureOf(spec)).toEqual(disclosureOf(signed(written)));
			}
		},
	);

	it("keeps a sketch's momentum and error feedback", () => {
		const { spec, notes } = submitted(job({ compression: options[0] }));
		expect(spec.compression).toEqual({
			rotation: "hadamard",
			coordinates: "random",
			count: 150,
			errorFeedback: true,
		});
		expect(spec.training.momentum).toBe(0.9);
		expect(notes.join()).toContain("training.momentum 0.9");
	});
});

describe.each(Object.entries(stored))("a job that was signed with %s", (option, was) => {
	const who = { participants: 10, corruption: 1, minimumSurvivors: 6 };
	const spec = signed(was.job);
	const plan = planTraining(spec, who);
	const bytes = Uint8Array.from(Buffer.from(was.stateAfterOneRound, "base64"));
	const state = decodeGlobalState(bytes, plan.parameterCount);

	it("keeps the hashes of its specification, plan and initial state", () => {
		const planned = planJob(spec, who) as SumPlan;
		expect(toHex(specificationHash(spec))).toBe(was.jobHash);
		expect(toHex(planned.hash)).toBe(was.planHash);
		expect(hash("sha256", planned.initialState("job", new Uint8Array(32)))).toBe(was.initialStateSha256);
	});

	it("has a model that can be read", () => {
		expect(state.parameters[0]).toBe(was.firstParameter);
		expect(encodeGlobalState(state)).toEqual(bytes);
	});

	it("is refused, and neither trains nor applies a round", async () => {
		const refusal = new RegExp(`${option} is retired and cannot run. Submit the job again with`);
		expect(() => traitsOf(spec).requireSafe?.(10)).toThrow(refusal);
		const sum = new Uint32Array(plan.length);
		expect(() => applyRelease({ spec, plan, state, round: 1, sum, survivors: 10 })).toThrow(refusal);
		const local = new LocalTrainer({ spec, plan, data: emptySite(), trainer: {} as never });
		await expect(local.contribute(1, state)).rejects.toThrow(refusal);
	});
});

describe("robustness.mode plaintext", () => {
	const parsed = (mode: string) =>
		parseAnyJob(JSON.stringify(job({ robustness: { mode, rule: "krum", attackers: 1 } })), "job.yaml");

	it.each(["plaintext", "Plaintext"])("written as %s is the same job as clear", (mode) => {
		expect(parsed(mode)).toEqual(parsed("clear"));
		expect(parsed(mode)).toMatchObject({ robustness: { mode: "clear" } });
	});

	it("is named among the allowed modes", () => expect(() => parsed("plain")).toThrow(/plaintext/));
});

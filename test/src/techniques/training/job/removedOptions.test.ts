/** Jobs with removed options. retiredJobs.json was written by a version that still ran them. */
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import {
	checkAnyJob,
	checkSignedJob,
	parseAnyJob,
	resolveSpecification,
	specificationHash,
} from "#src/catalog/specification.ts";
import { asProposed, traitsOf } from "#src/catalog/techniques.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import stored from "./retiredJobs.json" with { type: "json" };

const WHO = { participants: 10, corruption: 1, minimumSurvivors: 6, largestSize: 100 };
const EXACT = {
	name: "job",
	data: { set: "digits-8x8" },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedavg", rounds: 4 },
	privacy: { mechanism: "none" },
};
const TREE = { correlation: "tree", minimumSeparation: 2 };

const buildPrivateJob = (privacy: object, model: object = EXACT.model) => ({
	...EXACT,
	model,
	training: { rounds: 50, ...("correlation" in privacy && { expectedBatch: 100 }) },
	privacy: { epsilon: 2, ...privacy },
});
const readSigned = (job: object) => resolveSpecification(checkSignedJob(job)) as ResolvedJobSpec;
const planNew = (job: object) =>
	planTraining(resolveSpecification(asProposed(checkAnyJob(job))) as ResolvedJobSpec, WHO);

it.each([
	[
		"robustness.mode bucketed",
		{ ...EXACT, robustness: { mode: "bucketed", rule: "trimmed_mean", attackers: 2, bucketSize: 3 } },
	],
	["robustness.mode strict", { ...EXACT, robustness: { mode: "strict", attackers: 2 } }],
	["compression.sketch", { ...EXACT, compression: { sketch: { columns: 50, recovered: 10 } } }],
	["privacy.clippingNorm below", buildPrivateJob({ clippingNorm: 1e-10 })],
	["privacy.tightNoise false", buildPrivateJob({ tightNoise: false })],
	["privacy.fillVoidRounds false", buildPrivateJob({ ...TREE, fillVoidRounds: false })],
	["model.neutralGaps false", buildPrivateJob({}, { kind: "additive", neutralGaps: false })],
])("refuses %s in a file, over RPC and from a peer", (option, job) => {
	const refusal = new RegExp(`${option}.* is no longer supported`);
	expect(() => parseAnyJob(JSON.stringify(job), "job.yaml")).toThrow(refusal);
	expect(() => checkAnyJob(job)).toThrow(refusal);
	const { requireSafe } = traitsOf(readSigned(job));
	expect(() => requireSafe?.(10)).toThrow(refusal);
});

it("refuses a removed option at a single organization too", () => {
	const job = { ...buildPrivateJob({ tightNoise: false }), technique: "differential_privacy" };
	expect(() => checkAnyJob(job)).toThrow("privacy.tightNoise false");
});

it.each([
	["tightNoise: true", buildPrivateJob({ tightNoise: true }), buildPrivateJob({})],
	["fillVoidRounds: true", buildPrivateJob({ ...TREE, fillVoidRounds: true }), buildPrivateJob(TREE)],
	["fillVoidRounds: false without a tree", buildPrivateJob({ fillVoidRounds: false }), buildPrivateJob({})],
	[
		"neutralGaps: true",
		buildPrivateJob({}, { kind: "additive", neutralGaps: true }),
		buildPrivateJob({}, { kind: "additive" }),
	],
	[
		"coordinates: informed",
		{ ...EXACT, compression: { coordinates: "informed", share: 0.25 } },
		{ ...EXACT, compression: { coordinates: "random", share: 0.25 } },
	],
])("plans a job with %s as any other", (_, written, plain) => {
	expect(planNew(written)).toEqual(planNew(plain));
});

it.each(Object.entries(stored))("keeps the hash and the model of a job that was signed with %s", (_, was) => {
	const spec = readSigned(was.job);
	expect(toHex(specificationHash(spec))).toBe(was.jobHash);

	const bytes = Uint8Array.from(Buffer.from(was.stateAfterOneRound, "base64"));
	const state = decodeGlobalState(bytes, planTraining(spec, WHO).parameterCount);
	expect(state.parameters[0]).toBe(was.firstParameter);
	expect(encodeGlobalState(state)).toEqual(bytes);
});

describe("robustness.mode plaintext", () => {
	const parsed = (mode: string) =>
		parseAnyJob(JSON.stringify({ ...EXACT, robustness: { mode, rule: "krum", attackers: 1 } }), "job.yaml");

	it.each(["plaintext", "Plaintext"])("written as %s is the same job as clear", (mode) => {
		expect(parsed(mode)).toEqual(parsed("clear"));
		expect(parsed(mode)).toMatchObject({ robustness: { mode: "clear" } });
	});

	it("is named among the allowed modes", () => expect(() => parsed("plain")).toThrow(/plaintext/));
});

/** Makes the stored model of a generated study, and applies it in passes as a node does. */
import { runMapTask } from "#node/data/streaming/mapTasks.ts";
import type { RegisteredStream } from "#node/data/streaming/streamTasks.ts";
import { describeStoredModel } from "#src/analysis/validation/modelOutputs.ts";
import { packModel, type StoredModel } from "#src/analysis/validation/packedModel.ts";
import type { StreamedPart } from "#src/jobs/passes.ts";
import { buildFitSetting } from "#src/techniques/boostedSplines/job/setting.ts";
import { encodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { encodeJobState } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { applyModelAt, type Known, type StudyPasses } from "#src/techniques/study/passes/question.ts";
import { progressAfter } from "#src/techniques/study/passes/studyPass.ts";
import { resolveJob } from "../../src/techniques/boostedSplines/jobs.ts";
import { PEERS } from "../generator/admission.ts";
import type { GeneratedJob, StoredModelChoice } from "../generator/jobs.ts";
import { nameOf, schemaAt, type Table } from "../generator/tables.ts";
import { NEVER_ABORTED } from "./sites.ts";

const SURVIVAL = { time: "days", event: "died", horizons: [365, 1825] };
const BASELINE = { times: [1000, 3650], cumulative: [0.2, 1.5] };

/** Returns boosted splines with one straight line for the age. */
function buildModel(table: Table, { isSurvival, effect }: StoredModelChoice): StoredModel {
	const spec = resolveJob({ features: ["age"], ...(isSurvival && SURVIVAL) }, schemaAt(table, 0));
	const { task, outputs, columns } = buildFitSetting(spec);
	const zeros = Array<number>(outputs).fill(0);
	const range = [0, 120] as const;
	const scores = [-effect / 2, effect / 2].flatMap((score) => zeros.with(0, score));
	const final = encodeModel({
		task,
		columns: columns.length,
		intercept: zeros,
		curves: [{ column: 0, knots: range, range, scores, missing: zeros, shares: [0.5, 0.5, 0] }],
		tables: [],
		inputs: [],
		bins: [],
		trees: [],
		...(isSurvival && { baseline: BASELINE }),
	});
	const state = encodeJobState({ phase: "done", length: 1, tested: final, final, answer: "" });
	return { trained: { family: "boosted_splines", spec, state } };
}

/** Returns the job with its key `predictions`, and the model's bytes. Any other job stays as it is. */
export async function attachStoredModel(
	job: GeneratedJob,
): Promise<{ job: GeneratedJob; packed?: Uint8Array }> {
	const { table, storedModel, file } = job;
	if (storedModel === undefined) return { job };

	const model = buildModel(table, storedModel);
	const packed = packModel(model);
	const { schema: _, ...described } = await describeStoredModel(model, undefined, "final");
	const { trainers } = storedModel;
	const predictions = {
		...described,
		job: "ab".repeat(16),
		model: "stored",
		digest: "cd".repeat(32),
		sizeBytes: packed.length,
		trainedOn: trainers === 0 ? "earlier" : nameOf(table),
		...(trainers > 0 && { testSetsOf: PEERS.slice(0, trainers) }),
	};
	return { job: { ...job, file: { ...file, predictions } }, packed };
}

/** Returns the function that computes one participant's values for the round that starts from a state. */
export function buildModelPasses(
	{ spec, plan }: StudyPasses,
	set: RegisteredStream,
	peer: string,
	packed: Uint8Array,
): (state: Uint8Array) => Promise<StreamedPart> {
	const model = applyModelAt(peer, spec.predictions!, packed);
	let known: Known = new Map();
	return async (state) => {
		for (;;) {
			const question = { spec, plan, peer, state, model, known };
			const result = await runMapTask({ kind: "study", set, question }, NEVER_ABORTED);
			if (result.kind !== "studyTallies") throw new Error(`A study's pass returns ${result.kind}`);
			const progress = progressAfter(question, result.tallies);
			known = progress.known;
			if (progress.values !== undefined) return { kind: "sums", sums: progress.values };
		}
	};
}

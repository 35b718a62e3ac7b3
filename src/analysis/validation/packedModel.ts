/** The form in which a model travels to the members that validate it. Equal models have equal bytes. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { checkSignedJob, resolveSpecification } from "../../catalog/specification.ts";
import { traitsOf } from "../../catalog/techniques.ts";
import { boundsSchema } from "../../data/features/featureColumns.ts";
import { float32FromBytes, float32ToBytes } from "../../learning/littleEndian.ts";
import { encodeJobState, readModels } from "../../techniques/boostedSplines/rounds/jobState.ts";
import type { EncodedModel, PortableModel } from "../../techniques/evaluation/predictor.ts";
import type { StudyFit } from "../../techniques/study/models/fitModel.ts";
import type { Weights } from "./measureRecords.ts";
import { hasShapeOfJob } from "./modelShape.ts";

export type StoredModel = { readonly trained: PortableModel } | { readonly fit: StudyFit };

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const numbers = z.array(z.number()).max(2 ** 16);
const hazard = z.looseObject({ times: numbers, cumulative: numbers });
/** A stratum's hazard is read only if a record is in it, so damage there would make an error depend on the records. */
const fitResult = z.looseObject({ baselineHazard: z.looseObject({ strata: z.array(hazard) }).optional() });
const form = z.strictObject({
	time: z.string(),
	event: z.string(),
	baseline: hazard,
	horizons: numbers.optional(),
});
const clampedTo = boundsSchema.optional();
const packedSchema = z.union([
	z.strictObject({ spec: z.unknown(), parameters: bytes, form: form.optional(), clampedTo }),
	z.strictObject({
		spec: z.unknown(),
		state: bytes,
		family: z.enum(["trees", "boosted_splines"]),
		clampedTo,
	}),
	z.strictObject({ spec: z.unknown(), index: z.int().min(0), result: fitResult }),
]);

/** A fit with the term `site()` cannot be packed, because it is another model at each organization. */
export function packModel(model: StoredModel): Uint8Array {
	const toPlain = (value: object) => JSON.parse(JSON.stringify(value));
	if ("fit" in model) {
		const { job, index, result } = model.fit;
		return encodeCanonical(toPlain({ spec: job, index, result }));
	}
	const { trained } = model;
	const job = toPlain({ spec: trained.spec, clampedTo: trained.clampedTo });
	if ("state" in trained)
		return encodeCanonical({ ...job, family: trained.family, state: omitAnswer(trained) });
	const parameters = float32ToBytes(trained.parameters);
	return encodeCanonical({ ...job, parameters, form: trained.form && toPlain(trained.form) });
}

/** The last state of boosted splines also holds the job's answer, which is only for its participants. */
function omitAnswer({ family, state }: EncodedModel): Uint8Array {
	if (family !== "boosted_splines") return state;
	const { tested, final } = readModels(state);
	return encodeJobState({ phase: "done", length: 0, tested, final, answer: "" });
}

/**
 * Checks the job in the bytes of another member. Opening a scorer checks the rest.
 * @throws AlthingError `evaluation.bad_model`, `job.invalid`, `encoding.*`
 */
export function unpackModel(packed: Uint8Array): StoredModel {
	const parsed = packedSchema.safeParse(decodeCanonical(packed)).data;
	if (parsed === undefined) throw refusePackedModel("is malformed");
	const spec = resolveSpecification(checkSignedJob(parsed.spec));
	if ("result" in parsed) {
		const { index, result } = parsed;
		return { fit: { job: spec, index, result, members: [], organization: "" } as unknown as StudyFit };
	}
	if ("state" in parsed) {
		const trained = { ...parsed, spec } as EncodedModel;
		if (!hasShapeOfJob(trained)) throw refusePackedModel("does not fit its own job");
		return { trained };
	}

	// The job decides how much memory the network takes, so it must not be larger than what was sent.
	const parameters = float32FromBytes(parsed.parameters);
	if (traitsOf(spec).model?.parameters() !== parameters.length)
		throw refusePackedModel("has the wrong number of parameters");
	return { trained: { ...parsed, spec, parameters } as unknown as PortableModel };
}

/** Returns the number that the policy limited when the model was trained, or 0 for a study's fit. */
export function countParameters(model: StoredModel): number {
	return "fit" in model ? 0 : (traitsOf(model.trained.spec).model?.parameters() ?? 0);
}

/** Returns what counted equally in a model's fit, and so does in its metrics. Only noise needs to bound a person's weight. */
export function findFittedWeights(
	model: { fit: StudyFit } | { trained: Pick<PortableModel, "spec"> },
): Weights {
	const { privacy } = "fit" in model ? model.fit.job : model.trained.spec;
	return privacy.mechanism === "none" ? "rows" : "persons";
}

export function refusePackedModel(problem: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"evaluation.bad_model",
		`The model that came with the job ${problem}. Ask its submitter to run \`althing model evaluate\` again.`,
		{},
		{ cause },
	);
}

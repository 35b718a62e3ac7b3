/** A study as a technique: several analyses of one cohort, computed together from rounds of secure aggregation. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { registeredSchemaOf } from "../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import type { Unfit } from "../../jobs/ownRecords.ts";
import { hashedParticipation, type Participation } from "../../jobs/participation.ts";
import { type SumPlan, sumBytes } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import { guaranteeOf, type JobTraits, PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { exp } from "../../statistics/elementary.ts";
import type { StudyAnswer } from "./contract/answer.ts";
import { hasModelColumns, OUTCOME_COLUMN } from "./contract/predictions.ts";
import { studyDisclosure } from "./disclosure.ts";
import { explainOversize, kindOf, requireConsistentStudy, studyOf } from "./job/analyses.ts";
import { analysisTitle } from "./job/analysisText.ts";
import { translateMarked } from "./job/markedExpressions.ts";
import { boundsOf, REVISION, type ResolvedStudyJob, type StudyJob, studyJobSchema } from "./job/studyJob.ts";
import { BLOCK_ROWS, type StudyPasses } from "./passes/question.ts";
import { requireFileValidation } from "./performance/validationStudy.ts";
import type { Comparisons } from "./results/comparisons.ts";
import { presentStudy } from "./results/presentStudy.ts";
import { showStudyAnswer } from "./results/shownAnswer.ts";
import { NOISE_TAIL } from "./rounds/noisePlan.ts";
import { maxRounds, planStudy, roundCharges, type StudyPlan, totalCharges } from "./rounds/studyPlan.ts";
import { answerIn, runningState } from "./rounds/studyState.ts";

export const studies: Technique<StudyJob, ResolvedStudyJob, StudyPlan> = {
	name: "study",
	schema: studyJobSchema,
	validated: (spec, where) => {
		requireConsistentStudy(spec, where);
		return spec;
	},
	refuseRemovedOptions: requireCurrentRevision,
	resolved: resolveStudy,
	hash: studyHash,
	traits: traitsOf,
	proposed,
	disclosure: studyDisclosure,
	showAnswer: (spec, answer, comparisons) =>
		showStudyAnswer(spec, answer as StudyAnswer, comparisons as Comparisons),
	present: presentStudy,
	reporting: async () => (await import("./results/reporting.ts")).loadReporting(),
	plan: planStudy,
	jobPlan: studyJobPlan,
	foresee,
	unfit: (spec, own) => findInvalid(spec) ?? schemaMismatch(spec, own),
	workerTasks: async (cache) => (await import("./workerTasks.ts")).studyWorkerTasks(cache),
};

/** A job file's revision is a minimum, and the manual of 0.5.0 advised this one. */
const MIN_REVISION = 4;

function requireCurrentRevision({ revision = REVISION }: StudyJob, where: string): void {
	if (revision >= MIN_REVISION) return;
	throw new AlthingError(
		"job.invalid",
		`${where}: revision ${revision} of studies no longer exists. Remove \`revision\` to use the current computations.`,
		{ where, key: "revision" },
	);
}

function resolveStudy(spec: StudyJob, own: DatasetSchema | undefined): ResolvedStudyJob {
	const job = described(translateMarked(spec, own), own, "statistics");
	requireFreeNames(job);
	requireFileValidation(job);
	// Building the analyses refuses a bad formula or column before anyone is asked to approve.
	const study = studyOf(job);

	// A stored study, which has its schema, must open whatever its sums would take today. findInvalid checks a signed one.
	const oversize = spec.data.description === undefined ? explainOversize(study) : undefined;
	if (oversize !== undefined) throw new AlthingError("job.invalid", oversize, { key: "analyses" });

	return { ...job, analyses: job.analyses.map((one) => kindOf(one).resolved?.(one, study.setting) ?? one) };
}

/** A result without the revision would be shown and applied as that of an earlier version. */
function findInvalid(job: ResolvedStudyJob): Unfit | undefined {
	if (job.revision !== REVISION)
		return {
			code: "job.invalid",
			reason: `the submitter's node did not mark the study as using the current computations (revision ${REVISION}). Submit it again`,
		};
	const oversize = explainOversize(studyOf(job));
	return oversize === undefined ? undefined : { code: "job.invalid", reason: oversize };
}

function requireFreeNames({ predictions, data: { description } }: ResolvedStudyJob): void {
	if (predictions !== undefined && [description, registeredSchemaOf(description)].some(hasModelColumns))
		throw new AlthingError(
			"job.invalid",
			`The column name "${OUTCOME_COLUMN}" is reserved for the model's outcome. Rename that column.`,
			{ key: "predictions" },
		);
}

function proposed(written: StudyJob, smallestCell?: number): StudyJob {
	const takesCell = smallestCell !== undefined && written.privacy.mechanism === "none";
	const spec = takesCell ? { ...written, smallestCell: written.smallestCell ?? smallestCell } : written;
	return {
		...spec,
		revision: REVISION,
		// An exact study declares no sizes to plan by, so it always has 64 bits.
		...(spec.privacy.mechanism === "none" && { aggregation: { ...spec.aggregation, sumBits: WIDE_BITS } }),
	};
}

function studyHash(spec: ResolvedStudyJob): Uint8Array {
	return hashFields("althing/study-job/1", encodeCanonical(spec as never));
}

/** The node asks for a job's traits often, and they require parsing every formula. */
const knownTraits = new WeakMap<ResolvedStudyJob, JobTraits>();

function traitsOf(spec: ResolvedStudyJob): JobTraits {
	return knownTraits.getOrInsertComputed(spec, () => deriveTraits(spec));
}

function deriveTraits(spec: ResolvedStudyJob): JobTraits {
	const { privacy, analyses, data, predictions } = spec;
	const study = studyOf(spec);
	const names = [...study.columns.map(({ name }) => name), ...(predictions?.columns ?? [])];
	// The local trial sees only the model's outputs, so it cannot tell how finely the model uses a marked column.
	const identifying = Object.keys(registeredSchemaOf(data.description).identifying ?? {}).filter(
		(name) => privacy.mechanism === "none" && predictions?.columns.includes(name),
	);
	return {
		...PLAIN_ROUNDS,
		...(identifying.length > 0 && { identifying }),
		rounds: maxRounds(study),
		finishesEarly: true,
		fixedSet: true,
		readsClusters: true,
		validates: predictions,
		analyses: analyses.length,
		...(privacy.mechanism === "none"
			? { promise: undefined, smallestCell: study.setting.smallestCell }
			: { isQuery: true, promise: guaranteeOf(privacy, boundsOf(spec)) }),
		// The names of positional columns match no file's header.
		columns: () => ("count" in data.description.features ? undefined : names),
		recorded: {
			privacy,
			mechanism: privacy.mechanism,
			model: { kind: "study", analyses, ...(predictions && { applies: predictions.model }) },
		},
	};
}

/** An estimate for the packed model, its copy in the reading thread, and its decoded forms. */
const MODEL_BYTES_PER_PACKED_BYTE = 8;

function studyJobPlan(spec: ResolvedStudyJob, who: Participation, plan: StudyPlan): SumPlan {
	const { rounds, length, pending, noise, stateBytes, valuesPerRow, modulusBits } = plan;
	const ring = { length, modulusBits };
	const passes: StudyPasses = { kind: "study", spec, plan };
	// The noise comes from a rounded multiplier by square roots and fractions, so it is identical on every processor.
	const agreed = { ...hashedParticipation(who), rounds, length, pending, noise: noise ?? null };
	return {
		...ring,
		rounds,
		wrapProbability: noise === undefined ? 0 : 2 * length * exp(-(NOISE_TAIL ** 2) / 2),
		hash: hashFields("althing/study-plan/1", studyHash(spec), encodeCanonical(agreed as never)),
		planned: plan,
		initialState: () => runningState({ totals: [], pending }),
		answer: answerIn,
		charges: (facts) => roundCharges(spec, plan, facts),
		total: totalCharges(spec, plan),
		footprintBytes: ({ participants, rows, columns }) =>
			sumBytes(ring, participants) +
			2 * stateBytes +
			MODEL_BYTES_PER_PACKED_BYTE * (spec.predictions?.sizeBytes ?? 0) +
			Math.max(rows, BLOCK_ROWS) * (columns + 1 + valuesPerRow) * Float64Array.BYTES_PER_ELEMENT,
		messageBytes: stateBytes,
		passes,
		sumWidth: sumWidthOf(plan),
		mechanism: (round) =>
			spec.privacy.mechanism === "none"
				? {}
				: { noiseMultiplier: noise!.roundMultipliers[round], privacyUnit: spec.privacy.unit ?? "record" },
	};
}

/** Sums count as coarse if their rounding raises the noise by more than this factor. */
const MAX_ROUNDING_COST = 1.1;

function sumWidthOf({ modulusBits, noise }: StudyPlan): SumPlan["sumWidth"] {
	if (modulusBits === WIDE_BITS) return "wide";
	return noise?.analyses.some(({ scale, sensitivity }) => sensitivity > MAX_ROUNDING_COST * scale)
		? "coarse"
		: undefined;
}

function foresee(job: ResolvedStudyJob, { noise, organizations }: StudyPlan, units: number): string[] {
	if (noise === undefined) return [];
	const { setting } = studyOf(job, organizations);
	return job.analyses.flatMap((spec, index) => {
		const warnings = kindOf(spec).foresee?.(spec, setting, { mu: noise.analyses[index]!.mu, units }) ?? [];
		return warnings.map(({ message }) => `${analysisTitle(spec, index)}: ${message}`);
	});
}

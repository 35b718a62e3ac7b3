/**
 * Options that earlier versions ran: `robustness.mode` `bucketed` and `strict`, `compression.sketch`,
 * `compression.coordinates: informed`, and tiny clipping norms. A new job that asks for one gets the nearest option that reveals no more, with
 * a notice. A signed job keeps its keys and its hash, so it can be loaded and shown, but it never runs another round.
 */

import { MIN_PROJECTED_COORDINATES } from "#crypto/aggregation/leakageBound.ts";
import { AlthingError } from "#crypto/error.ts";
import { catalog } from "#src/data/catalog.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Replaced } from "#src/jobs/technique.ts";
import type { BucketedChoice, RobustnessChoice, StrictChoice } from "../robustness/robustnessChoice.ts";
import type { CompressionChoice } from "./compressionChoice.ts";
import { type ModelChoice, modelFor } from "./modelChoice.ts";
import type { Personalization } from "./personalizationChoice.ts";
import { clipsExamples, MIN_CLIPPING_NORM, type PrivacyChoice } from "./privacyChoice.ts";
import { sharedParametersOf } from "./sharedParameters.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** The keys of a job that decide what replaces a retired option. */
interface JobKeys {
	readonly data: { readonly set: string; readonly description?: DatasetSchema | undefined };
	readonly model: ModelChoice;
	readonly training: TrainingChoice;
	readonly privacy: PrivacyChoice;
	readonly personalization?: Personalization;
	readonly compression?: CompressionChoice | undefined;
	readonly robustness?: RobustnessChoice | undefined;
}

interface Replacement {
	readonly retired: string;
	/** The keys that change; undefined if no current option is equivalent. */
	readonly keys: Partial<JobKeys> | undefined;
	/** The replacement, in job file syntax. */
	readonly written: string;
	/** The difference that the submitter will notice. */
	readonly effect: string;
}

const TINY_NORM: Replacement = {
	retired: `privacy.clippingNorm below ${MIN_CLIPPING_NORM}`,
	keys: undefined,
	written: "a larger norm, and a lower learning rate for smaller steps",
	effect: "Float32 rounding could exceed such a bound, and epsilon would not hold.",
};

/**
 * Returns the job with its retired option replaced, and a notice for the submitter; undefined if it has none.
 * A valid job has at most one, because compression excludes both robustness modes.
 * @param where names the job in errors
 * @param own this organization's schema of the dataset, for a job that states none
 * @throws AlthingError `job.invalid` if no current option is equivalent, `job.model_mismatch`
 */
export function withoutRetiredOptions<Spec extends JobKeys>(
	spec: Spec,
	where: string,
	own?: DatasetSchema,
): Replaced<Spec> | undefined {
	const replacement = replacementOf(spec, own);
	if (replacement === undefined) return undefined;
	const { retired, keys, written, effect } = replacement;
	if (keys === undefined)
		throw new AlthingError("job.invalid", `${where}: ${retired} is retired. ${effect} Use ${written}.`, {
			where,
		});
	return {
		spec: { ...spec, ...keys },
		note: `${retired} is retired, so this job uses ${written}. ${effect}`,
	};
}

/** Refuses to run a job that was signed with a retired option. @throws AlthingError `job.invalid` */
export function requireNoRetiredOptions(spec: JobKeys): void {
	const replacement = replacementOf(spec);
	if (replacement === undefined) return;
	throw new AlthingError(
		"job.invalid",
		`${replacement.retired} is retired and cannot run. Submit the job again with ${replacement.written}.`,
	);
}

function replacementOf(spec: JobKeys, own?: DatasetSchema): Replacement | undefined {
	const { robustness, compression, privacy } = spec;
	if (privacy.mechanism !== "none" && clipsExamples(privacy) && privacy.clippingNorm < MIN_CLIPPING_NORM)
		return TINY_NORM;
	if (robustness?.mode === "bucketed") return forBucketed(robustness);
	if (robustness?.mode === "strict") return forStrict(robustness, spec, own);
	if (compression?.coordinates === "informed") return forInformed(compression);
	return compression === undefined ? undefined : forSketch(compression, spec);
}

function forBucketed({ rule, attackers, clientMomentum }: BucketedChoice): Replacement {
	const retired = "robustness.mode bucketed";
	if (rule === "geometric_median")
		return {
			retired,
			keys: undefined,
			written: `robustness: {mode: secret_sharing, rule: multi_krum, attackers: ${attackers}}, or {mode: norm_bound} for large models`,
			effect: "Its rule geometric_median is not available under MPC.",
		};
	return {
		retired,
		keys: { robustness: { mode: "secret_sharing", rule, attackers, clientMomentum } },
		written: `robustness: {mode: secret_sharing, rule: ${rule}, attackers: ${attackers}}`,
		effect: "The same rule is computed under MPC, and no sums of small buckets are revealed.",
	};
}

/**
 * `reputation` accepts every number of participants, attackers and survivors that `strict` did. Its projections could
 * determine a short update without noise, so such a job gets `norm_bound`, which reveals none.
 */
function forStrict(
	{ attackers, clientMomentum }: StrictChoice,
	spec: JobKeys,
	own?: DatasetSchema,
): Replacement {
	const retired = "robustness.mode strict";
	const isSafe = spec.privacy.mechanism !== "none" || isLongEnough(spec, own);
	if (isSafe)
		return {
			retired,
			keys: { robustness: { mode: "reputation", attackers, clientMomentum } },
			written: `robustness: {mode: reputation, attackers: ${attackers}}`,
			effect:
				"Reputation mode reveals each update's projection onto the last aggregate, instead of the update's angle to every other update. It excludes outliers over several rounds, and members cannot join the running job.",
		};
	return {
		retired,
		keys: { robustness: { mode: "norm_bound", clientMomentum } },
		written: "robustness: {mode: norm_bound}",
		effect: `This mode bounds each update and excludes no outliers. Without differential privacy, reputation mode could reveal an update unless the model is known to have at least ${MIN_PROJECTED_COORDINATES} shared parameters.`,
	};
}

/** False if the dataset's schema, and so the size of the model, is unknown. */
function isLongEnough({ data, model, personalization }: JobKeys, own?: DatasetSchema): boolean {
	const schema = data.description ?? own ?? catalog.get(data.set)?.description;
	if (schema === undefined) return false;
	const { count } = sharedParametersOf(modelFor(model, schema, data.set), personalization);
	return count >= MIN_PROJECTED_COORDINATES;
}

function forInformed(compression: CompressionChoice): Replacement {
	return {
		retired: "compression.coordinates informed",
		keys: { compression: { ...compression, coordinates: "random" } },
		written: "compression.coordinates random",
		effect: "It sends the same number of coordinates.",
	};
}

/**
 * One coordinate for each cell, so a round reveals a sum of the same length. A sketch carried its error and momentum
 * from round to round, and the replacement does too. Error feedback would break record-level distributed differential
 * privacy, which never allowed a sketch either; validation refuses that combination.
 */
function forSketch({ sketch, ...rest }: CompressionChoice, { training }: JobKeys): Replacement | undefined {
	if (sketch === undefined) return undefined;
	const count = sketch.rows * sketch.columns;
	const momentum = sketch.momentum > 0 ? sketch.momentum : training.momentum;
	return {
		retired: "compression.sketch",
		keys: {
			compression: { ...rest, coordinates: "random", count, errorFeedback: true },
			training: { ...training, momentum },
		},
		written: `compression: {coordinates: random, count: ${count}, errorFeedback: true}${sketch.momentum > 0 ? ` and training.momentum ${momentum}` : ""}`,
		effect: "This sends as many coordinates as the sketch has cells.",
	};
}

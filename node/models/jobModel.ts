/** The interface to a job's model, implemented by each model family (families.ts). */

import { AlthingError } from "../../crypto/error.ts";
import type { Figure } from "../../src/charts/figure.ts";
import type { CategoryName } from "../../src/data/features/codeNames.ts";
import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { ResolvedSplineJob } from "../../src/techniques/boostedSplines/job/splineJob.ts";
import type { PortableModel } from "../../src/techniques/evaluation/predictor.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { PersonalEvaluation } from "../../src/techniques/training/local/localState.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import type { ModelArtifact, ModelFormat, PredictedRow, Predictions } from "../api/jobs/models.ts";
import type { Usage } from "./records.ts";
import type { ModelDescription } from "./report/description.ts";

/** The model id suffix that selects the personal model. */
export const PERSONAL_SUFFIX = "-personal";

/** A job that produces a model. */
export type ModelSpec = ResolvedJobSpec | ResolvedTreeJob | ResolvedSplineJob;

export interface ModelSource<Spec extends ModelSpec> {
	readonly jobId: string;
	readonly spec: Spec;
	readonly usage?: Usage | undefined;
	/** Whether other organizations have the model too. */
	readonly isShared?: boolean;
	/**
	 * Returns the encoded global state, in a buffer that the caller owns.
	 * @throws AlthingError `model.missing_state`
	 */
	state(): Promise<Uint8Array>;
}

export interface HeaderOptions {
	/**
	 * Returns the feature column names in this organization's file, or none if the dataset is not registered
	 * anymore.
	 */
	readonly header: (data: ModelSpec["data"]) => readonly string[];
}

export interface ModelIdentity {
	/** The parameter hash shown on the model card. */
	readonly hash: Uint8Array;
	readonly parameterCount: number;
}

/**
 * Methods with a `personal` argument use this organization's personal model, and throw `model.no_personal` if
 * there is none. Without it, they throw `model.clustered` if the job has several global models. `names` are those of the
 * categories that the model knows by their buckets. They appear in the card and the figures, and never in a signed file.
 */
export interface JobModel {
	readonly formats: readonly ModelFormat[];
	/** Whether all participants end with the same state. */
	readonly isCommon: boolean;
	/** Whether it is a survival model. Only then do {@link artifacts} and {@link predict} get horizons. */
	readonly hasHorizons?: boolean;
	/** Returns the model's identity. @param hash if it is known, which saves reading and hashing a large model */
	identity(hash?: Uint8Array): Promise<ModelIdentity>;
	/** Completes the facts with those that only the fitted model knows. */
	describe(facts: ModelCardFacts, names?: readonly CategoryName[]): Promise<ModelDescription>;
	/** Draws each column's effect. */
	figures(names?: readonly CategoryName[]): Promise<Figure[]>;
	/** Returns the personal model's evaluation, or undefined if there is no personal model. */
	personalEvaluation(): Promise<Partial<PersonalEvaluation> | undefined>;
	/**
	 * Exports the model, with the main file first.
	 * @throws AlthingError `model.wrong_format`, `learning.not_finite`, `model.bad_horizon`
	 */
	artifacts(
		format: ModelFormat,
		facts: ModelCardFacts,
		personal: boolean,
		showsOwnMetrics: boolean,
		horizons?: readonly number[],
		names?: readonly CategoryName[],
	): Promise<ModelArtifact[]>;
	/**
	 * Returns the hex SHA-256 of the files of all formats, at the default horizons, which the federation signs. Undefined if the job has
	 * several models.
	 */
	fileHashes(): Promise<Record<string, string> | undefined>;
	/** Returns the model to evaluate on a test set, in a form that can be sent to a worker thread. */
	portable(personal: boolean): Promise<PortableModel>;
	/** Returns, for each feature column, the buckets that have a score of their own. Undefined if the model cannot tell. */
	listLearnedBuckets?(): Promise<number[][] | undefined>;
	/** @throws AlthingError `model.bad_input`, `model.not_finite`, `model.bad_horizon` */
	predict(
		rows: readonly PredictedRow[],
		personal: boolean,
		horizons?: readonly number[],
	): Promise<Predictions>;
}

export function noPersonalModel(jobId: string, why: string): AlthingError {
	return new AlthingError("model.no_personal", `Job ${jobId} has no personal model on this node: ${why}.`, {
		job: jobId,
	});
}

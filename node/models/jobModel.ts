/** The interface to a job's model, implemented by each model family (networks/ and trees/). */

import { AlthingError } from "../../crypto/error.ts";
import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { PortableModel } from "../../src/techniques/evaluation/predictor.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { PersonalEvaluation } from "../../src/techniques/training/local/localState.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import type { ModelArtifact, ModelFormat, PredictedRow, Predictions } from "../api/jobs/models.ts";

/** A job that leaves one model. */
export type ModelSpec = ResolvedJobSpec | ResolvedTreeJob;

export interface ModelSource<Spec extends ModelSpec> {
	readonly jobId: string;
	readonly spec: Spec;
	/** The encoded common state, in bytes of the caller's own. @throws AlthingError `model.missing_state` */
	state(): Promise<Uint8Array>;
}

export interface ModelIdentity {
	/** As on the card. */
	readonly hash: Uint8Array;
	readonly parameterCount: number;
}

/**
 * `personal` asks for this organization's own model: `model.no_personal` where there is none. Without it,
 * `model.clustered` where there is no one common model.
 */
export interface JobModel {
	readonly formats: readonly ModelFormat[];
	/** Whether all participants end with the same state. */
	readonly isCommon: boolean;
	/** Cheap enough for every round. */
	identity(): Promise<ModelIdentity>;
	/** Markdown. */
	card(facts: ModelCardFacts): Promise<string>;
	/** How this organization's own model does; undefined where it has none. */
	personalEvaluation(): Promise<Partial<PersonalEvaluation> | undefined>;
	/** The main file first. @throws AlthingError `model.wrong_format`, `learning.not_finite` */
	artifacts(
		format: ModelFormat,
		facts: ModelCardFacts,
		personal: boolean,
		showsOwnFigures: boolean,
	): Promise<ModelArtifact[]>;
	/** What the federation signs: SHA-256 in hex of the files of all formats. Undefined where there are several models. */
	fileHashes(): Promise<Record<string, string> | undefined>;
	/** For a thread that reads records. */
	portable(personal: boolean): Promise<PortableModel>;
	/** @throws AlthingError `model.bad_input`, `model.not_finite` */
	predict(rows: readonly PredictedRow[], personal: boolean): Promise<Predictions>;
}

export function noPersonalModel(jobId: string, why: string): AlthingError {
	return new AlthingError("model.no_personal", `Job ${jobId} has no personal model on this node: ${why}.`, {
		job: jobId,
	});
}

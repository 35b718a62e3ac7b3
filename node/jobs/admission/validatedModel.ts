/** Checks a validation against this organization's own training of its model. No record decides a refusal. */

import { toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { packModel } from "#src/analysis/validation/packedModel.ts";
import type { ValidatedModel } from "#src/jobs/traits.ts";
import type { Registration } from "#src/privacy/budget/tree.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { mayHaveTrainedOn } from "../../data/trainingSplit.ts";
import { findFamily } from "../../models/families.ts";
import type { LoadedModel } from "../../models/recordedModels.ts";
import { type Acceptance, refuse } from "./judgement.ts";

interface OwnTraining {
	readonly self: PeerId;
	/** The job's dataset. */
	readonly dataset: RegisteredDataset;
	/** Undefined unless this organization took part in the training. */
	readonly trained: LoadedModel | undefined;
	readonly charged: Registration | undefined;
}

/** Model cards list the validations that name their job, so a job must not name ours for another model. */
export async function refusalByOwnModel(
	{ digest }: ValidatedModel,
	trained: LoadedModel | undefined,
): Promise<Acceptance | undefined> {
	const model = await trained?.model.portable(false).catch((error: unknown) => {
		// A model that was removed cannot be compared, and has no card.
		if (hasCode(error, "model.missing_state")) return undefined;
		throw error;
	});
	if (model === undefined || toHex(sha256(packModel({ trained: model }))) === digest) return undefined;
	return refuse(
		"evaluation.bad_model",
		"the job's model differs from the one that we have from the same training",
	);
}

export function refusalByOwnTraining(
	{ testSetsOf = [], isSecondFit = false }: ValidatedModel,
	{ self, dataset, trained, charged }: OwnTraining,
): Acceptance | undefined {
	if (trained?.spec.data.set !== dataset.name) return undefined;
	const remedy = "Validate the model on a dataset of other records, with --data";
	if (!testSetsOf.includes(self))
		return refuse(
			"evaluation.other_split",
			`we trained the model on dataset ${dataset.name}, and the job would read our training set. ${remedy}`,
		);
	if (!isSecondFit && findFamily(trained.spec).hasTestedFit)
		return refuse(
			"evaluation.other_split",
			"the final model was also trained on our test set, and the job would report it as tested on unseen records. Submit the job with `althing model evaluate JOB --federation` and --exact or --epsilon. That command tests the model that was trained without that set",
		);
	if (!mayHaveTrainedOn(dataset, { charged, dataset, finishedAt: trained.record.createdAt }))
		return undefined;
	return refuse(
		"evaluation.other_split",
		`our dataset ${dataset.name} was replaced since the training, so the model may have seen its test set. ${remedy}`,
	);
}

/** Returns the commands with which a member that lacks a validation's dataset takes part in the next one. */
export function adviseRegistration(
	set: string,
	{ trainedOn }: ValidatedModel,
	hasTrainingSet: boolean,
): string {
	const add = `althing data add ${set} FILE`;
	const commands = hasTrainingSet
		? `run \`${add} --schema ${trainedOn}\``
		: `ask the submitter to run \`althing data publish ${set}\` (with --accept for a measured schema), and run \`${add} --schema-from SUBMITTER\``;
	return `To take part when it is submitted again, ${commands}`;
}

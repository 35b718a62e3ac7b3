/** Keeps a validation from reading the records that its model was trained on. Only registrations decide, and no record does. */
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { ValidatedModel } from "../../../src/jobs/traits.ts";
import type { Registration } from "../../../src/privacy/budget/tree.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { mayHaveTrainedOn } from "../../data/trainingSplit.ts";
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

export function refusalByOwnTraining(
	{ testSetsOf = [] }: ValidatedModel,
	{ self, dataset, trained, charged }: OwnTraining,
): Acceptance | undefined {
	if (trained?.spec.data.set !== dataset.name) return undefined;
	const remedy = "Validate the model on a dataset of other records, with --data";
	if (!testSetsOf.includes(self))
		return refuse(
			"evaluation.other_split",
			`we trained the model on dataset ${dataset.name}, and the job would read our training set. ${remedy}`,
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
		? `run \`${add} --schema ${trainedOn} --budget-of ${trainedOn} --reason TEXT\``
		: `ask the submitter to run \`althing data publish ${set}\`, and run \`${add} --schema-from SUBMITTER\``;
	return `To take part when it is submitted again, ${commands}`;
}

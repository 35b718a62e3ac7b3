/** The form's questions about training. By default, the node plans the job, as it does for `althing train`. */

import { type Form, optionsOf } from "../forms/fields.ts";
import type { Column, Dataset } from "./columns.ts";
import { askBudget, askRowsPerPerson } from "./privacy.ts";
import type { Surroundings } from "./surroundings.ts";
import { askTask, SURVIVAL } from "./trainingTask.ts";

const TREES = ["boosted_trees", "explainable_boosting"];
/** Leaves `model` out of the file. */
const AUTOMATIC = "automatic";
const EXACT = "exact";
const PROTECTIONS = new Map([
	["private", "Differential privacy"],
	[EXACT, "No noise"],
]);
const BY_SITE = "sites";
const VALIDATIONS = new Map([
	["test", "On held-out records"],
	[BY_SITE, "Also by leaving out each site"],
]);
const PRIVATE_HINT = "Noise limits what anyone can learn about a single record, and costs some accuracy.";
const EXACT_HINTS = {
	together:
		"There is no differential privacy. Every participant sees exact sums over all members’ records, and a sum that covers a single record reveals its label and approximate values.",
	alone: "There is no differential privacy. The model can reveal individual records to anyone who gets it.",
};

export function askTraining(form: Form, { dataset, exactRefusals }: Surroundings, isAlone: boolean): void {
	const { features, person } = dataset.schema;
	const scope = isAlone ? "alone" : "together";
	const refusal = exactRefusals[scope];
	// The node cannot read the records of a trainer, so it has no default model for them.
	const offersExact = refusal === undefined && !("heldBy" in features);
	const isExact = offersExact && form.typed.protection === EXACT;

	form.group("Training");
	const target = askTask(form, dataset);
	const kind = isExact ? AUTOMATIC : askModel(form, dataset, target);

	form.group("Privacy", {
		description: refusal && `Training without noise is not offered, because ${refusal}.`,
	});
	if (offersExact) askProtection(form, isAlone);
	if (isExact) {
		form.values.set("privacy.mechanism", "none");
		if (isAlone) form.values.set("technique", "local_training");
		else askSiteValidation(form);
		return;
	}

	askBudget(form, "privacy", dataset);
	if (person !== undefined)
		askRowsPerPerson(
			form,
			"privacy",
			TREES.includes(kind) ? 32 : 8,
			"The maximum number of a person’s rows that are averaged in each round. A higher limit takes more time, but uses no more privacy budget.",
		);
}

/** Returns whether the training has no noise. */
export function askProtection(form: Form, isAlone: boolean): boolean {
	const exactHint = EXACT_HINTS[isAlone ? "alone" : "together"];
	const hint = form.typed.protection === EXACT ? exactHint : PRIVATE_HINT;
	// A key of its own, so that the choice of an exact study never carries over to a training.
	const question = {
		key: "protection",
		partOf: "privacy.mechanism",
		label: "Protection",
		hint,
		isWide: true,
	};
	return form.choose(question, PROTECTIONS) === EXACT;
}

/** Only for a federated training without noise. */
export function askSiteValidation(form: Form): void {
	const hint =
		"Validating by leaving out each site repeats the training without each organization in turn, and tests the model on that organization’s records. It takes longer and reveals each organization’s own totals to the participants.";
	const question = {
		key: "siteValidation",
		partOf: "leaveSitesOut",
		label: "Validation",
		hint,
		isWide: true,
	};
	if (form.choose(question, VALIDATIONS) === BY_SITE) form.values.set("leaveSitesOut", true);
}

/** Asks for the model of a private training and its settings, and returns its kind. */
function askModel(form: Form, { schema }: Dataset, target: ReturnType<typeof askTask>): string {
	const models = "heldBy" in schema.features ? ["trainer"] : [AUTOMATIC, ...modelsFor(target)];
	const hint =
		models[0] === AUTOMATIC ? "If you select Automatic, the node chooses the model and its settings." : "";
	const kind = form.choose({ key: "model.kind", label: "Model", hint }, optionsOf(models));
	if (kind === AUTOMATIC) form.values.delete("model.kind");
	if (kind === "trainer")
		form.ask("text", {
			key: "model.name",
			label: "Trainer",
			hint: "The name under which the trainer is registered on this node.",
		});
	if (kind === "multilayer_perceptron")
		form.ask(
			"numbers",
			{
				key: "model.hidden",
				label: "Hidden layers",
				hint: "The number of units in each layer, separated by commas.",
			},
			32,
		);
	form.ask("number", {
		key: "training.rounds",
		label: "Rounds",
		hint: "Leave this empty to use the default. All rounds share the job's epsilon.",
	});
	return kind;
}

/** Returns the models that can predict the label. */
function modelsFor(label: Column | typeof SURVIVAL | undefined): string[] {
	if (label === SURVIVAL) return [];
	const isBinary = label?.kind === "yes-no" || (label?.kind === "category" && label.levels.length === 2);
	const linear = label?.kind === "number" ? "linear_regression" : "softmax_regression";
	return [
		"additive",
		linear,
		...(isBinary ? ["logistic_regression"] : []),
		"multilayer_perceptron",
		...TREES,
	];
}

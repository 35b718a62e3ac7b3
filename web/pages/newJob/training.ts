/** The form's questions about training. The optimizer, clipping and sampling are those of an untuned job. */
import { MAX_POSITIONAL_COLUMNS } from "../../../src/data/derivation/effectiveSchema.ts";
import { curvedAmong, MAX_CURVES } from "../../../src/techniques/training/job/additiveChoice.ts";
import { type Column, columnOptions, columnsOf, type Dataset, oneColumnOf } from "./columns.ts";
import { type Form, optionsOf } from "./fields.ts";
import { askBudget, askRowsPerPerson } from "./privacy.ts";
import { type Member, tooOldFor } from "./surroundings.ts";

const TREES = ["boosted_trees", "explainable_boosting"];

interface Task {
	readonly label: Column | undefined;
	readonly features: readonly Column[];
}

/** @param members those who train, or none if this organization trains alone */
export function askTraining(form: Form, dataset: Dataset, members: readonly Member[]): void {
	const { features, person } = dataset.schema;
	form.group("Training");
	const task = askTask(form, dataset);
	const { models, hint } =
		"heldBy" in features ? { models: ["trainer"], hint: "" } : modelsFor(task, members, "count" in features);
	const kind = form.choose({ key: "model.kind", label: "Model", hint }, optionsOf(models));
	if (kind === "trainer")
		form.ask("text", {
			key: "model.name",
			label: "Trainer",
			hint: "The name it is registered under on this node.",
		});
	if (kind === "multilayer_perceptron")
		form.ask(
			"numbers",
			{ key: "model.hidden", label: "Hidden layers", hint: "Units per layer, separated by commas." },
			32,
		);
	form.ask("number", {
		key: "training.rounds",
		label: "Rounds",
		hint: "Empty for the default. All rounds share the job's epsilon.",
	});

	form.group("Privacy");
	askBudget(form, "privacy", dataset);
	if (person !== undefined)
		askRowsPerPerson(
			form,
			"privacy",
			TREES.includes(kind) ? 32 : 8,
			"At most this many are averaged in a round. More cost time, not privacy.",
		);
}

function askTask(form: Form, dataset: Dataset): Task {
	const { schema } = dataset;
	const columns = columnsOf(dataset);
	const own = schema.label.kind === "none" ? undefined : columns[0];
	const others = columns.filter((column) => column !== own);
	if (others.length === 0 || ("count" in schema.features && schema.features.count > MAX_POSITIONAL_COLUMNS))
		return { label: own, features: others };

	const labels = columns.filter(
		(one) =>
			one.kind === "number" || one.kind === "yes-no" || (one.kind === "category" && one.levels.length > 1),
	);
	const name = form.choose(
		{ key: "data.label", label: "Label", hint: "The column to predict.", isWide: true },
		own ? columnOptions(labels) : oneColumnOf(labels),
	);
	const usual = others.map((one) => one.name).filter((one) => one !== name);
	const picked = form.pick(
		{
			key: "data.features",
			label: "Features",
			hint: "Leave out columns that are only known after the label.",
		},
		columnOptions(columns.filter((one) => one.name !== name)),
		usual,
	);
	const features = columns.filter((one) => picked.includes(one.name));

	// The file states only what differs from the schema, whose order the features keep.
	form.values.set(
		"data.features",
		features.map((one) => one.name),
	);
	if (picked.length === usual.length && usual.every((one) => picked.includes(one)))
		form.values.delete("data.features");
	form.values.set("data.label", name);
	if (name === own?.name) form.values.delete("data.label");
	return { label: columns.find((one) => one.name === name), features };
}

/** Returns the models that can predict the label. The first is the one that `althing train` chooses. */
function modelsFor({ label, features }: Task, members: readonly Member[], isPositional: boolean) {
	const isBinary = label?.kind === "yes-no" || (label?.kind === "category" && label.levels.length === 2);
	const linear = label?.kind === "number" ? "linear_regression" : "softmax_regression";
	const others = [linear, ...(isBinary ? ["logistic_regression"] : []), "multilayer_perceptron", ...TREES];

	if ((isPositional ? features : curvedAmong(features)).length > MAX_CURVES)
		return { models: others, hint: `An additive model takes at most ${MAX_CURVES} numbers and dates.` };
	const outdated = tooOldFor("additive-model", members);
	if (outdated)
		return { models: [...others, "additive"], hint: `${outdated} must upgrade to train an additive model.` };
	return { models: ["additive", ...others], hint: "The default, additive, needs no tuning." };
}

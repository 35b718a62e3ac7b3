/** The form's questions about training. By default, the node plans the job, as it does for `althing train`. */
import { MAX_POSITIONAL_COLUMNS } from "../../../src/data/derivation/effectiveSchema.ts";
import { type Column, columnOptions, columnsOf, type Dataset, oneColumnOf } from "./columns.ts";
import { type Form, optionsOf } from "./fields.ts";
import { askBudget, askRowsPerPerson } from "./privacy.ts";

const TREES = ["boosted_trees", "explainable_boosting"];
/** Leaves `model` out of the file. */
const AUTOMATIC = "automatic";

export function askTraining(form: Form, dataset: Dataset): void {
	const { features, person } = dataset.schema;
	form.group("Training");
	const label = askTask(form, dataset);
	const models = "heldBy" in features ? ["trainer"] : [AUTOMATIC, ...modelsFor(label)];
	const hint = models[0] === AUTOMATIC ? "With automatic, the node chooses the model and its settings." : "";
	const kind = form.choose({ key: "model.kind", label: "Model", hint }, optionsOf(models));
	if (kind === AUTOMATIC) form.values.delete("model.kind");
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

/** Asks for the label and the features, and returns the label. */
function askTask(form: Form, dataset: Dataset): Column | undefined {
	const { schema } = dataset;
	const columns = columnsOf(dataset);
	const own = schema.label.kind === "none" ? undefined : columns[0];
	const others = columns.filter((column) => column !== own);
	if (others.length === 0 || ("count" in schema.features && schema.features.count > MAX_POSITIONAL_COLUMNS))
		return own;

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
	return columns.find((one) => one.name === name);
}

/** Returns the models that can predict the label. */
function modelsFor(label: Column | undefined): string[] {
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

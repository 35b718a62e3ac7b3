/**
 * The job form's fields for a dataset and the input so far. Defaults come from the dataset's public schema.
 */
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { roundedExact } from "../../../src/jobs/results/digits.ts";
import { formatWords } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type FormField, jobFile } from "./jobFile.ts";

export interface Surroundings {
	readonly dataset: Pick<ResultOf<"data.show">, "name" | "columns" | "records">;
	/** The names of all registered datasets. */
	readonly datasets: readonly string[];
	/** The number of federation members; 1 without a federation. */
	readonly members: number;
}

/** The text entered in each field, by dotted key. */
export type Typed = Readonly<Record<string, string>>;

interface QueriedColumn {
	readonly name: string;
	readonly bounds?: readonly number[] | undefined;
	readonly categories?: readonly string[];
}

const TREES = ["boosted_trees", "explainable_boosting"];
const TECHNIQUES: Typed = {
	federated_learning: "Federated learning",
	query: "Federated query",
	differential_privacy: "Local training (central DP)",
};
/** The queries that count each person once. */
const ONCE_PER_PERSON = ["persons", "rowsPerPerson"];
const BINS = 10;

class Form {
	readonly groups: { readonly title: string; readonly fields: FormField[] }[] = [];
	readonly fixed: Record<string, string | readonly string[]> = {};
	readonly #typed: Typed;

	constructor(typed: Typed) {
		this.#typed = typed;
	}

	group(title: string): void {
		this.groups.push({ title, fields: [] });
	}

	ask(
		type: NonNullable<FormField["type"]>,
		key: string,
		label: string,
		suggested: string | number,
		hint: string,
	): string {
		return this.#add({ type, key, label, hint, text: this.#typed[key] ?? String(suggested) });
	}

	/** Adds a select field. It defaults to the first value, unless another available one was chosen. */
	choose(key: string, label: string, values: readonly string[], labelOf = formatWords): string {
		const text = values.find((value) => value === this.#typed[key]) ?? values[0] ?? "";
		return this.#add({ key, label, text, options: new Map(values.map((value) => [value, labelOf(value)])) });
	}

	#add(field: FormField): string {
		this.groups.at(-1)!.fields.push(field);
		return field.text;
	}
}

export function formOf({ dataset, datasets, members }: Surroundings, typed: Typed) {
	const form = new Form({ ...typed, "data.set": dataset.name });
	form.group("Job");
	form.ask(
		"text",
		"name",
		"Name",
		dataset.name.replace(/[._]/g, "-"),
		"Lowercase letters, digits and hyphens.",
	);
	form.ask("text", "description", "Purpose", "", "Shown to approvers.");
	form.choose("data.set", "Dataset", datasets, String);
	// Expressions need named columns that the node can read.
	if ("columns" in (dataset.records as DatasetSchema).features)
		form.ask("text", "data.where", "Cohort", "", "An SQL condition, such as age > 50. Empty for all rows.");
	const techniques = members > 1 ? Object.keys(TECHNIQUES) : ["differential_privacy"];
	const technique = form.choose("technique", "Technique", techniques, (name) => TECHNIQUES[name]!);
	if (technique === "query") askQuery(form, dataset);
	else askTraining(form, dataset);
	const fields = form.groups.flatMap((group) => group.fields);
	return { groups: form.groups, fields, file: jobFile(fields, form.fixed) };
}

/** Updates a field. Changing the dataset or column clears what was entered for the old one. */
export function withTyped(typed: Typed, key: string, text: string): Typed {
	const { "query.bounds": _bounds, "query.by.edges": _edges, ...others } = typed;
	if (key === "data.set") return { ...others, "data.where": "", [key]: text };
	return { ...(key.endsWith(".column") ? others : typed), [key]: text };
}

/** Leaves the optimizer, clipping and sampling to the defaults of an untuned job. */
function askTraining(form: Form, dataset: Surroundings["dataset"]): void {
	const { label, features, person } = dataset.records as DatasetSchema;
	const classes = label.kind === "class" ? label.classes.length : 0;
	const linear = `${classes === 0 ? "linear" : classes === 2 ? "logistic" : "softmax"}_regression`;
	form.group("Training");
	const kind = form.choose(
		"model.kind",
		"Model",
		"heldBy" in features ? ["trainer"] : ["additive", linear, "multilayer_perceptron", ...TREES],
	);
	const isTrees = TREES.includes(kind);
	if (kind === "trainer")
		form.ask("text", "model.name", "Trainer", "", "The name it is registered under on this node.");
	if (kind === "multilayer_perceptron")
		form.ask("numbers", "model.hidden", "Hidden layers", 32, "Units per layer, separated by commas.");
	form.ask(
		"number",
		"training.rounds",
		"Rounds",
		"",
		"Empty for the default. All rounds share the job's epsilon.",
	);
	askPrivacy(form, "privacy", person !== undefined);
	if (person !== undefined)
		form.ask(
			"number",
			"privacy.rowsPerPerson",
			"Rows per person",
			isTrees ? 32 : 8,
			"At most this many are averaged in a round. More cost time, not privacy.",
		);
}

function askPrivacy(form: Form, under: string, hasPerson: boolean): void {
	const unit = hasPerson ? "person" : "record";
	form.group("Privacy");
	form.ask("number", `${under}.epsilon`, "Epsilon", 1, `Per ${unit}, for the whole job.`);
	form.ask("number", `${under}.delta`, "Delta", "1e-6", `Well below 1 / number of ${unit}s.`);
	if (!hasPerson) return;
	form.fixed[`${under}.unit`] = unit;
	form.ask(
		"number",
		`${under}.sitesPerPerson`,
		"Organizations per person",
		1,
		"The most that hold rows of one person.",
	);
}

function askQuery(form: Form, dataset: Surroundings["dataset"]): void {
	form.group("Query");
	const hasPerson = (dataset.records as DatasetSchema).person !== undefined;
	const kind = form.choose(
		"query.kind",
		"Statistic",
		["count", "histogram", "mean", "sum", "variance", "quantiles", ...(hasPerson ? ONCE_PER_PERSON : [])],
		(name) => (name === "rowsPerPerson" ? "Rows per person" : formatWords(name)),
	);
	if (kind !== "count" && !ONCE_PER_PERSON.includes(kind)) {
		const isHistogram = kind === "histogram";
		const columns = columnsOf(dataset).filter(({ bounds }) => isHistogram || bounds !== undefined);
		const name = form.choose(
			isHistogram ? "query.by.column" : "query.column",
			"Column",
			columns.map((one) => one.name),
			String,
		);
		const { bounds: [least = 0, most = 1] = [], categories } = columns.find((one) => one.name === name) ?? {};
		const edges = Array.from({ length: BINS + 1 }, (_, at) =>
			roundedExact(least + (at * (most - least)) / BINS),
		);
		if (categories !== undefined) form.fixed["query.by.categories"] = categories;
		else if (isHistogram)
			form.ask("numbers", "query.by.edges", "Edges", edges.join(", "), "Bin edges in ascending order.");
		else
			form.ask(
				"numbers",
				"query.bounds",
				"Bounds",
				`${least}, ${most}`,
				"Values outside the bounds are clamped.",
			);
	}
	askPrivacy(form, "query.privacy", hasPerson);
	if (hasPerson && !ONCE_PER_PERSON.includes(kind))
		form.ask(
			"number",
			"query.privacy.rowsPerPerson",
			"Rows per person",
			1,
			"At most this many count. The noise grows with it.",
		);
}

/** Returns the columns that the form can query, label first. Date columns require editing the file. */
function columnsOf({ records, columns }: Surroundings["dataset"]): QueriedColumn[] {
	const { label, features } = records as DatasetSchema;
	const found: QueriedColumn[] = [];
	if (label.kind === "class") found.push({ name: label.column, categories: label.classes });
	if (label.kind === "number") found.push({ name: label.column, bounds: label.bounds });
	if ("count" in features) {
		const bounds = features.bounds.flat();
		for (const [place, { name }] of columns.slice(0, features.count).entries())
			found.push({ name, bounds: bounds.length === 2 ? bounds : bounds.slice(2 * place, 2 * place + 2) });
	}
	for (const column of "columns" in features ? features.columns : []) {
		if (column.kind === "number") found.push(column);
		else if (column.kind !== "date")
			found.push({
				name: column.name,
				categories: column.kind === "category" ? column.values : ["no", "yes"],
			});
	}
	return found;
}

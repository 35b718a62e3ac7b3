/** The job form's fields and file, for a dataset and the input so far. Defaults come from the dataset's public schema. */
import { Form, optionsOf, type Typed } from "../forms/fields.ts";
import { jobFile } from "./jobFile.ts";
import { askQuery } from "./query.ts";
import { askStart } from "./start.ts";
import { askStudy } from "./study.ts";
import type { Surroundings } from "./surroundings.ts";
import { askTraining } from "./training.ts";

const LOCAL = "differential_privacy";
const TECHNIQUES: Readonly<Record<string, string>> = {
	federated_learning: "Federated learning",
	study: "Study",
	query: "Federated query",
	[LOCAL]: "Local training",
};

export function formOf(around: Surroundings, typed: Typed) {
	const { dataset, datasets, members } = around;
	const form = new Form({ ...typed, "data.set": dataset.name });
	form.group("Job");
	const suggested = dataset.name.replace(/[._]/g, "-");
	form.ask(
		"text",
		{ key: "name", label: "Name", hint: "Use lowercase letters, digits and hyphens." },
		suggested,
	);
	const technique = form.choose(
		{ key: "technique", label: "Technique" },
		optionsOf(techniquesFor(around), (name) => TECHNIQUES[name]!),
	);
	const hint = "Explain why you need the result. Approvers read this first.";
	form.ask("text", { key: "description", label: "Purpose", hint, isWide: true });
	form.choose({ key: "data.set", label: "Dataset" }, datasets);
	// Expressions need named columns that the node can read.
	if ("columns" in dataset.schema.features) {
		const hint = `An SQL condition, such as "body mass" < 30. Leave this empty to use all rows.`;
		form.ask("text", { key: "data.where", label: "Cohort", hint });
	}

	if (technique === "study") askStudy(form, dataset);
	else if (technique === "query") askQuery(form, dataset);
	else askTraining(form, around, technique === LOCAL);
	if (technique !== LOCAL) askStart(form, members);

	const fields = form.groups.flatMap((group) => group.fields);
	return { groups: form.groups, fields, file: jobFile(form.values) };
}

function techniquesFor({ dataset, members }: Surroundings): string[] {
	if (members.length < 2) return [LOCAL];
	return Object.keys(TECHNIQUES).filter((name) => {
		if (name === "study") return !("heldBy" in dataset.schema.features);
		return name !== LOCAL || dataset.header !== undefined;
	});
}

/** Updates a field. Changing the dataset, an event's or a query's column clears what was entered for the old one. */
export function withTyped(typed: Typed, key: string, value: Typed[string]): Typed {
	const isOutdated = (entered: string) =>
		(key === "data.set" && /^(data\.|analyses|protection)/.test(entered)) ||
		(key === "data.eventColumn" && entered === "data.eventValue") ||
		((key === "data.set" || key.endsWith(".column")) && /^query\.(bounds|by\.edges)$/.test(entered));
	return {
		...Object.fromEntries(Object.entries(typed).filter(([entered]) => !isOutdated(entered))),
		[key]: value,
	};
}

/** The form's questions about a query. */
import { roundedExact } from "#src/statistics/presentation/digits.ts";
import { formatWords } from "../../format.ts";
import { type Form, optionsOf } from "../forms/fields.ts";
import { columnsOf, type Dataset, isPlain } from "./columns.ts";
import { askBudget, askRowsPerPerson } from "./privacy.ts";

const KINDS = ["count", "histogram", "mean", "sum", "variance", "quantiles"];
/** The queries that count each person once. */
const ONCE_PER_PERSON = ["persons", "rowsPerPerson"];
const BINS = 10;

export function askQuery(form: Form, dataset: Dataset): void {
	const hasPerson = dataset.schema.person !== undefined;
	form.group("Query");
	const kind = form.choose(
		{ key: "query.kind", label: "Statistic" },
		optionsOf([...KINDS, ...(hasPerson ? ONCE_PER_PERSON : [])], (name) =>
			name === "rowsPerPerson" ? "Rows per person" : formatWords(name),
		),
	);
	if (kind !== "count" && !ONCE_PER_PERSON.includes(kind)) askColumn(form, dataset, kind === "histogram");

	form.group("Privacy");
	askBudget(form, "query.privacy", dataset);
	if (hasPerson && !ONCE_PER_PERSON.includes(kind))
		askRowsPerPerson(
			form,
			"query.privacy",
			1,
			"The maximum number of rows that are used from each person. A higher limit adds more noise.",
		);
}

/** A query of a date column requires editing the file. */
function askColumn(form: Form, dataset: Dataset, isHistogram: boolean): void {
	const fitting = columnsOf(dataset)
		.filter(isPlain)
		.filter((column) => column.kind !== "category" || column.levels.length > 0)
		.filter(({ kind }) => (isHistogram ? kind !== "date" : kind === "number"));
	const columns = new Map(fitting.map((one) => [one.heading ?? one.name, one]));
	const key = isHistogram ? "query.by.column" : "query.column";
	const column = columns.get(form.choose({ key, label: "Column" }, optionsOf([...columns.keys()], String)));
	if (column === undefined) return;

	if (column.kind === "category" || column.kind === "yes-no") {
		form.values.set("query.by.categories", column.kind === "category" ? column.levels : ["no", "yes"]);
		return;
	}
	const [least, most] = column.bounds;
	const edges = Array.from({ length: BINS + 1 }, (_, at) =>
		roundedExact(least + (at * (most - least)) / BINS),
	);
	if (isHistogram)
		form.ask(
			"numbers",
			{ key: "query.by.edges", label: "Edges", hint: "Bin edges in ascending order." },
			edges.join(", "),
		);
	else
		form.ask(
			"numbers",
			{ key: "query.bounds", label: "Bounds", hint: "Values outside the bounds are clamped." },
			`${least}, ${most}`,
		);
}

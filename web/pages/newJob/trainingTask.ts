/** The form's questions about what a model predicts, and from which columns. */
import { MAX_POSITIONAL_COLUMNS } from "#src/data/derivation/effectiveSchema.ts";
import { recognizeEvent } from "#src/data/derivation/eventClass.ts";
import { type Form, optionsOf } from "../forms/fields.ts";
import { type Column, columnOptions, columnsOf, type Dataset, isLabel, oneColumnOf } from "./columns.ts";

export const SURVIVAL = "survival";

export const EVENT_HINT = "The outcome whose risk you want to predict, such as “died”.";

export const OUTCOMES = new Map([
	["label", "A column’s value"],
	[SURVIVAL, "The time to an event"],
]);
/** Leaves the coding of the event to the node, which refuses one that it would have to guess. */
const USUAL_CODING = "usual";

/** Asks for the outcome and the features. Returns the label's column, if the model predicts one. */
export function askTask(form: Form, dataset: Dataset): Column | typeof SURVIVAL | undefined {
	const { label, features } = dataset.schema;
	const columns = columnsOf(dataset);
	const own = label.kind === "none" ? undefined : columns[0];
	const others = columns.filter((column) => column !== own);
	if (others.length === 0 || ("count" in features && features.count > MAX_POSITIONAL_COLUMNS)) return own;

	const mayHaveTime = "columns" in features && columns.some(({ kind }) => kind === "number");
	const question = { key: "outcome", partOf: "outcome", label: "Predict" };
	if (mayHaveTime && form.choose(question, OUTCOMES) === SURVIVAL) {
		askFeatures(form, columns, others, askFollowUp(form, columns));
		return SURVIVAL;
	}

	const labels = columns.filter(isLabel);
	const name = form.choose(
		{ key: "data.label", label: "Label", hint: "The column to predict." },
		own ? columnOptions(labels) : oneColumnOf(labels),
	);
	const chosen = columns.find((one) => one.name === name);
	if (chosen?.kind === "category" && chosen.levels.length === 2) askEventClass(form, chosen.levels);
	askFeatures(form, columns, others, [name]);
	form.values.set("data.label", name);
	if (name === own?.name) form.values.delete("data.label");
	return chosen;
}

/** The file states the event only if it is not the second class. */
function askEventClass(form: Form, classes: readonly string[]): void {
	const suggested = recognizeEvent(classes) ?? classes[1]!;
	const event = form.choose(
		{ key: "data.eventClass", partOf: "data.event", label: "Event", hint: EVENT_HINT },
		optionsOf([suggested, ...classes.filter((one) => one !== suggested)], String),
	);
	if (event !== classes[1]) form.values.set("data.event", event);
}

/** Returns the names of the time and the event column. */
function askFollowUp(form: Form, columns: readonly Column[]): string[] {
	const time = form.choose(
		{
			key: "data.time",
			label: "Time",
			hint: "The column with the time until the event or the end of follow-up.",
		},
		oneColumnOf(columns.filter(({ kind }) => kind === "number")),
	);
	const events = columns.filter((one) => isLabel(one) && one.name !== time);
	const name = form.choose(
		{
			key: "data.eventColumn",
			partOf: "data.event",
			label: "Event",
			hint: "The column that indicates whether the event occurred.",
		},
		oneColumnOf(events),
	);
	const event = events.find((one) => one.name === name);
	const value = event === undefined ? "" : askEventValue(form, event);
	// Empty keys make the node ask for the columns. Without them, it would train on the schema's label.
	form.values.set("data.time", time).set("data.event", name + value);

	const hint =
		"The times at which to predict the risk, such as 365, 1825. Leave this empty to use the default.";
	form.ask("numbers", { key: "data.horizons", label: "Horizons", hint });
	return [time, name];
}

/** Returns what follows the column's name in `data.event`, such as `=2`. */
function askEventValue(form: Form, event: Column): string {
	if (event.kind === "yes-no") return "";
	const question = { key: "data.eventValue", partOf: "data.event", label: "Value of the event" };
	const hint = "If you specify a value, all other values count as censored.";
	if (event.kind !== "category") {
		const value = form
			.ask("text", {
				...question,
				hint: `Leave this empty if 1 marks an event and 0 marks censoring. ${hint}`,
			})
			.trim();
		return value && `=${value}`;
	}
	const levels = event.levels.map((level) => [`=${level}`, level] as const);
	const value = form.choose(
		{ ...question, hint },
		new Map([[USUAL_CODING, "Detect (yes, 1 or dead)"], ...levels]),
	);
	return value === USUAL_CODING ? "" : value;
}

/** @param ofSchema the schema's own features */
function askFeatures(
	form: Form,
	columns: readonly Column[],
	ofSchema: readonly Column[],
	predicted: readonly string[],
): void {
	const isOffered = ({ name }: Column) => !predicted.includes(name);
	const usual = ofSchema.filter(isOffered).map(({ name }) => name);
	const hint = "Leave out any columns whose values will not be known at prediction time.";
	const picked = form.pick(
		{ key: "data.features", label: "Features", hint },
		columnOptions(columns.filter(isOffered)),
		usual,
	);

	// The file states only what differs from the schema, whose order the features keep.
	const features = columns.map(({ name }) => name).filter((name) => picked.includes(name));
	form.values.set("data.features", features);
	if (picked.length === usual.length && usual.every((one) => picked.includes(one)))
		form.values.delete("data.features");
}

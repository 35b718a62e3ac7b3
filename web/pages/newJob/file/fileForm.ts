/** The questions of a training on a file, and the request of `train.start` that their answers make. */
import type { ParamsOf, ResultOf } from "#web/rpc/types.ts";
import { type Answers, listDeclarations } from "../../files/declarations.ts";
import { askGrounds, askPerson, type GivenFile } from "../../files/fileQuestions.ts";
import { Form, optionsOf, type Typed } from "../../forms/fields.ts";
import { askStart } from "../start.ts";
import type { Member } from "../surroundings.ts";
import { askProtection, askSiteValidation } from "../training.ts";
import { EVENT_HINT, OUTCOMES, SURVIVAL } from "../trainingTask.ts";

interface Entered {
	readonly file: GivenFile;
	readonly draft: Pick<ResultOf<"data.draft">, "columns" | "likelyPerson">;
	readonly members: readonly Member[];
	readonly typed: Typed;
	readonly answers: Answers;
}

const PARTICIPANTS = new Map([
	["federation", "The federation’s members"],
	["alone", "This organization alone"],
]);

/** `request` is undefined until the outcome's columns are chosen. Only the node validates it. */
export function buildFileForm({ file, draft, members, typed, answers }: Entered) {
	const names = draft.columns.map(({ name }) => name);
	const form = new Form(typed);
	form.group("Training");
	const targets = askTargets(form, names);
	const person = askPerson(form, names, draft.likelyPerson);

	form.group("Participants and privacy");
	const question = { key: "participants", partOf: "federation", label: "Train with" };
	const federation = members.length > 1 && form.choose(question, PARTICIPANTS) === "federation";
	if (federation) {
		const hint =
			"The name of the job and of each member’s dataset. Leave this empty to derive it from the outcome.";
		form.ask("text", { key: "name", label: "Name", hint });
	}
	const exact = askProtection(form, !federation);
	if (exact && federation) askSiteValidation(form);
	if (!exact) {
		const hint = `The total per ${person ? "person" : "record"}, which covers both estimating the schema and training the model.`;
		form.ask("number", { key: "epsilon", label: "Epsilon", hint }, 1);
		form.ask("number", {
			key: "rounds",
			label: "Rounds",
			hint: "Leave this empty to use the default (`--rounds`).",
		});
	}
	if (federation) askStart(form, members, false);
	form.group("Record of processing");
	const statement = askGrounds(form);

	const columns = names.flatMap((name) => (name === person ? [] : { name, kind: "automatic" as const }));
	const { bounds, categories, ignore } = listDeclarations(columns, answers);
	const request = {
		...Object.fromEntries(form.values),
		...(federation && { federation }),
		...(exact && { exact }),
		file: { ...file, person, bounds, categories, ignore, statement },
	} as ParamsOf<"train.start">;
	return { groups: form.groups, columns, targets, request: targets.has("") ? undefined : request };
}

/** Returns the roles of the outcome's columns by name. The name is empty while a column is not chosen. */
function askTargets(form: Form, names: readonly string[]): Map<string, string> {
	const options = new Map([["", "Choose a column"], ...optionsOf(names, String)]);
	if (form.choose({ key: "outcome", partOf: "outcome", label: "Predict" }, OUTCOMES) !== SURVIVAL) {
		const hint = "The column to predict, which can be categorical or numeric.";
		const label = form.choose({ key: "label", label: "Label", hint }, options);
		const question = { key: "eventClass", partOf: "event", label: "Event" };
		const usual =
			"Type it as in your file. Leave this empty if it is “yes”, “1” or “dead”, or if you predict a number.";
		const event = form.ask("text", { ...question, hint: `${EVENT_HINT} ${usual}` }).trim();
		if (event) form.values.set("event", event);
		return new Map([[label, "label"]]);
	}

	const time = form.choose(
		{ key: "time", label: "Time", hint: "The column with the time until the event or the end of follow-up." },
		options,
	);
	const event = form.choose(
		{ key: "event", label: "Event", hint: "The column that indicates whether the event occurred." },
		options,
	);
	const value = form
		.ask("text", {
			key: "eventValue",
			partOf: "event",
			label: "Value of the event",
			hint: "Leave this empty if the column uses 0/1, no/yes or alive/dead. If you enter a value, all other values count as censored.",
		})
		.trim();
	if (event && value) form.values.set("event", `${event}=${value}`);
	const hint =
		"The times at which to predict the risk, such as 365, 1825. Leave this empty to use the default.";
	form.ask("numbers", { key: "horizons", label: "Horizons", hint });
	return new Map([
		[time, "time"],
		[event, "event"],
	]);
}

/** The form's questions about differential privacy. */

import type { Form } from "../forms/fields.ts";
import type { Dataset } from "./columns.ts";

/** @param under the dotted key of the job's privacy settings */
export function askBudget(form: Form, under: string, { schema }: Dataset): void {
	const unit = schema.person === undefined ? "record" : "person";
	form.ask(
		"number",
		{ key: `${under}.epsilon`, label: "Epsilon", hint: `The privacy budget per ${unit} for the whole job.` },
		1,
	);
	form.ask(
		"number",
		{
			key: `${under}.delta`,
			label: "Delta",
			hint: `This should be well below 1 divided by the number of ${unit}s.`,
		},
		"1e-6",
	);
	if (unit === "record") return;

	form.values.set(`${under}.unit`, unit);
	const hint = "The maximum number of organizations that hold rows about the same person.";
	form.ask("number", { key: `${under}.sitesPerPerson`, label: "Organizations per person", hint }, 1);
}

export function askRowsPerPerson(form: Form, under: string, suggested: number, hint: string): void {
	form.ask("number", { key: `${under}.rowsPerPerson`, label: "Rows per person", hint }, suggested);
}

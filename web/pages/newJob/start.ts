/** The form's questions about whom a job waits for, and for how long. */
import { distinctName } from "#src/audit/memberNames.ts";
import { type Form, optionsOf } from "../forms/fields.ts";
import type { Member } from "./surroundings.ts";

const NAMED = "named";
const CHOICES = new Map([
	["all", "All members"],
	[NAMED, "Named members"],
	["quorum", "As few as the job needs"],
]);
const HINTS: Readonly<Record<string, string>> = {
	all: "The job starts once every member has approved or refused it.",
	[NAMED]: "The job starts only if all of the selected members take part.",
	quorum:
		"The job starts with a quorum, or with the charter’s minimum number of members if that is higher. Members that respond later are left out.",
};

/** @param asksExpiry false for a request that takes no expiry */
export function askStart(form: Form, members: readonly Member[], asksExpiry = true): void {
	form.group("Start");
	const hint = HINTS[String(form.typed.waitFor ?? "all")]!;
	const choice = form.choose({ key: "waitFor", label: "Wait for", hint }, CHOICES);
	if (asksExpiry)
		form.ask(
			"text",
			{
				key: "expires",
				label: "Expires",
				hint: "The job expires if it has not started by then. Enter a duration, such as 14d, or a date.",
			},
			"14d",
		);
	if (choice !== NAMED) return;

	const peers = optionsOf(
		members.map(({ peer }) => peer),
		(peer) => distinctName(members, peer),
	);
	form.values.set("waitFor", form.pick({ key: "members", partOf: "waitFor", label: "Members" }, peers));
}

/** Formats published schemas and their differences for a terminal. */
import type { FederationDatasets, SchemaFit } from "../../api/data/offers.ts";
import type { Output } from "../common/output.ts";
import { fields, printable, table } from "../common/text.ts";

type Holder = FederationDatasets["datasets"][number]["holders"][number];

/** Other members choose these texts, and must not flood the terminal. */
const MAX_DIFFERENCES = 20;
const MAX_CHARACTERS = 300;

export function federationDatasetsText({ members, datasets }: FederationDatasets, out: Output): string {
	const listing = table(
		["NAME", "ORGANIZATION", "UNIT", "PUBLISHED", "SCHEMA"],
		datasets.flatMap(({ name, reference, holders }) =>
			holders.map((holder) => [
				name,
				nameOf(holder),
				holder.unit,
				holder.published ? "yes" : "no",
				holder.peer === reference.peer ? "reference" : holder.differences.length === 0 ? "same" : "differs",
			]),
		),
		"No datasets. Members publish theirs with althing data publish.",
		out.colors.bold,
	);
	const differences = datasets.flatMap(({ name, reference, holders }) =>
		holders.flatMap((holder) => differencesText(name, reference.organization, holder)),
	);
	const offering = new Set(datasets.flatMap(({ holders }) => holders.map(({ peer }) => peer)));
	const others = members.filter(({ self }) => !self);
	const notes = Object.entries({
		"Published nothing": others.filter(({ known, peer }) => known && !offering.has(peer)),
		"Offline, so possibly out of date": others.filter(({ known, connected }) => known && !connected),
		"No valid list received": others.filter(({ known }) => !known),
	}).flatMap(([note, who]) => (who.length === 0 ? [] : printable(`${note}: ${who.map(nameOf).join(", ")}`)));
	if (members.length === 0) notes.push("This node is not a member of a federation.");
	return [listing, ...differences, ...(notes.length === 0 ? [] : [notes.join("\n")])].join("\n\n");
}

/** Renders how a job fits each member's schema, as blocks of text. */
export function schemaFitBlocks({ members, summary }: SchemaFit): string[] {
	return [
		fields([
			...members.map((one) => [printable(nameOf(one)), shortened(one.message)] as const),
			["Schemas", summary],
		]),
		...members.flatMap(({ organization, differences = [] }) =>
			differencesText("The schema", "the job", { organization, differences }),
		),
	];
}

/** Returns a problem if so many members' published schemas differ that the job cannot start. */
export function schemaProblems(schemas: SchemaFit | undefined): { code: string; message: string }[] {
	if (schemas?.enough !== "no" || !schemas.members.some(({ self, fit }) => !self && fit === "differs"))
		return [];
	const message =
		"According to their published schemas, some members that the job needs would refuse it. Change the job, or agree on one schema. You can still submit it.";
	return [{ code: "job.schemas_differ", message }];
}

function differencesText(
	subject: string,
	reference: string,
	{ organization, differences }: Pick<Holder, "organization" | "differences">,
): string[] {
	if (differences.length === 0) return [];
	const more = differences.length - MAX_DIFFERENCES;
	const lines = [
		`${subject} at ${organization} differs:`,
		...differences
			.slice(0, MAX_DIFFERENCES)
			.flatMap(({ part, expected = "absent", found = "absent" }) => [
				`  ${shortened(part)}`,
				`    ${reference}: ${shortened(expected)}`,
				`    ${organization}: ${shortened(found)}`,
			]),
		...(more > 0 ? [`  and ${more} more (see --json)`] : []),
	];
	return [lines.map(printable).join("\n")];
}

function shortened(text: string): string {
	return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS)}… (see --json)`;
}

function nameOf({ organization, self }: Pick<Holder, "organization" | "self">): string {
	return self ? `${organization} (this node)` : organization;
}

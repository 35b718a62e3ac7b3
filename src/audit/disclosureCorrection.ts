/** Compares the disclosure statement that a job was approved under with the one that this version would give it. */
import type { z } from "zod";
import { fullText, type StatedDisclosure, type StatedItem } from "./statedDisclosure.ts";
import type { disclosureCorrectionSchema } from "./statedDisclosureSchema.ts";

export type DisclosureCorrection = z.infer<typeof disclosureCorrectionSchema>;

const MESSAGE =
	"This version of Althing describes the job differently than the statement on record. Nobody approved the differences. Some may be only wording, or concern a feature that did not exist when the job ran.";

/** Returns undefined if both statements say the same. */
export function correctionOf(
	approved: StatedDisclosure,
	current: StatedDisclosure,
): DisclosureCorrection | undefined {
	const changes = [...itemChanges(approved.items, current.items), ...otherChanges(approved, current)];
	return changes.length === 0 ? undefined : { message: MESSAGE, changes, disclosure: current };
}

/** Several items can share an id, so a changed item is paired with one whose text is gone. Additions come first. */
function itemChanges(approved: readonly StatedItem[], current: readonly StatedItem[]): string[] {
	const lackedBy = (others: readonly StatedItem[]) => (item: StatedItem) =>
		!others.some((other) => itemText(other) === itemText(item));
	const gone = approved.filter(lackedBy(current));

	const changes = current.filter(lackedBy(approved)).map((item) => {
		const at = gone.findIndex(({ id }) => id === item.id);
		const [before] = at < 0 ? [] : gone.splice(at, 1);
		return before === undefined ? `Added. ${itemText(item)}` : changeText(before, item);
	});
	const isAdded = (change: string) => Number(change.startsWith("Added."));
	changes.sort((a, b) => isAdded(b) - isAdded(a));
	return [...changes, ...gone.map((item) => `No longer listed. ${itemText(item)}`)];
}

function changeText(before: StatedItem, now: StatedItem): string {
	const parts = [
		fullText(before) !== fullText(now) && `it is now "${fullText(now)}"`,
		before.to !== now.to && `it now goes to ${now.to}`,
		before.protectionText !== now.protectionText && `its protection is now "${now.protectionText}"`,
		assumedText(before) !== assumedText(now) && `it now assumes ${assumedText(now) || "nothing"}`,
	];
	return `Changed. For "${before.what}", ${parts.filter(Boolean).join(", and ")}.`;
}

function otherChanges(approved: StatedDisclosure, current: StatedDisclosure): string[] {
	const statusText = ({ status, statusReason }: StatedDisclosure) =>
		`The status is ${status}.${statusReason === undefined ? "" : ` ${statusReason}`}`;
	const keysText = ({ keysQueriedText }: StatedDisclosure) =>
		keysQueriedText ?? "Other organizations can test no keys against your records.";

	return [keysText, statusText].flatMap((text) =>
		text(approved) === text(current) ? [] : `Changed. ${text(current)}`,
	);
}

function assumedText({ assumes }: StatedItem): string {
	return assumes.join("; ");
}

function itemText(item: StatedItem): string {
	const assumed = item.assumes.length === 0 ? "" : ` This assumes ${assumedText(item)}.`;
	return `Revealed to ${item.to} (${item.protectionText}): ${fullText(item)}.${assumed}`;
}

/** The correction as one passage of a report. */
export function correctionText({ message, changes }: DisclosureCorrection): string {
	return ["Correction:", message, ...changes].join(" ");
}

/** Restates a statement on record for the methods of a report, followed by its correction. */
export function approvedParagraph(
	{ items, keysQueriedText, statusReason }: StatedDisclosure,
	correction: DisclosureCorrection | undefined,
): string {
	const revealed = items.map(({ what, to, protectionText }) => ({
		lead: `The following was revealed to ${to} (${protectionText})`,
		what,
	}));
	const assumptions = [...new Set(items.flatMap(({ assumes }) => assumes))];
	return [
		"The job was approved under this disclosure statement.",
		...[...Map.groupBy(revealed, ({ lead }) => lead)].map(
			([lead, group]) => `${lead}: ${group.map(({ what }) => what).join("; ")}.`,
		),
		assumptions.length > 0 && `This assumes ${assumptions.join("; ")}.`,
		keysQueriedText,
		statusReason,
		correction && correctionText(correction),
	]
		.filter(Boolean)
		.join(" ");
}
